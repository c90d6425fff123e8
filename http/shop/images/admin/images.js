/**
 * Progressive enhancement for images in the product form: drag-and-drop upload, and reordering by mouse or
 * keyboard.
 */
const section = /** @type {WithData<'texts' | 'next'>} */ (document.querySelector('.images'))
/**
 * @type {Record<'offline' | 'expired' | 'failed' | 'busy' | 'moved' | `uploaded${'One' | 'Many'}`, string>}
 */
const texts = JSON.parse(section.dataset.texts)
const list = /** @type {HTMLElement} */ (section.querySelector('ol'))
const uploads = /** @type {HTMLElement} */ (section.querySelector('.uploads'))
const chooser = /** @type {HTMLInputElement} */ (section.querySelector('input[type=file]'))
/** Two uploads at a time, so that one is transferred while the server processes the other. */
const concurrentUploadsMax = 2
const triesMax = 4
/** Statuses that are worth a retry. 0 is a network error. */
const retryableStatuses = new Set([0, 502, 503, 504])
let nextIndex = Number(section.dataset.next)
let running = 0
let uploaded = 0
/** @type {File[]} */
const waiting = []

const listRows = () => /** @type {HTMLElement[]} */ ([...list.children])

section.classList.add('live')
section.querySelector('.upload')?.remove()

/** @param {string} text */
function announce(text) {
  section.querySelector('.upload-status')?.replaceChildren(text)
}

/**
 * @param {File} file
 * @param {number} index
 * @param {HTMLProgressElement} progress
 * @returns {Promise<XMLHttpRequest>}
 */
function send(file, index, progress) {
  return new Promise((resolve) => {
    const request = new XMLHttpRequest()
    request.open('POST', `/admin/pictures?index=${index}`)
    request.setRequestHeader('Content-Type', file.type || 'application/octet-stream')
    request.upload.addEventListener('progress', ({ loaded, total }) => {
      progress.value = loaded / total
      // Show indeterminate progress while the server resizes the image.
      if (loaded === total) progress.removeAttribute('value')
    })
    request.addEventListener('loadend', () => resolve(request))
    request.send(file)
  })
}

/** @param {XMLHttpRequest} request */
function describeFailure({ status, responseText, responseURL }) {
  if (status === 0) return texts.offline
  if (responseURL.includes('/admin/login')) return texts.expired
  try {
    return `${JSON.parse(responseText).detail}.`
  } catch {
    return texts.failed
  }
}

/** @param {File} file */
async function upload(file) {
  const row = document.createElement('li')
  const progress = document.createElement('progress')
  progress.value = 0
  progress.ariaLabel = file.name
  row.append(file.name, progress)
  uploads.append(row)
  const index = nextIndex++
  let request = await send(file, index, progress)
  for (let tries = 1; retryableStatuses.has(request.status) && tries < triesMax; tries += 1) {
    await new Promise((resolve) => setTimeout(resolve, tries * 1000))
    request = await send(file, index, progress)
  }
  if (request.status !== 201) {
    row.className = 'error'
    row.replaceChildren(`${file.name}: ${describeFailure(request)}`)
    return
  }
  row.remove()
  insert(request.responseText, index)
  renumber()
  section.dispatchEvent(new CustomEvent('image-added', { bubbles: true, detail: index }))
  uploaded += 1
}

/**
 * Inserts an uploaded image's row at `index`, so that rows follow the order in which the files were chosen.
 * @param {string} html
 * @param {number} index
 */
function insert(html, index) {
  const later = listRows().find(({ dataset }) => Number(dataset.index) > index)
  const rows = document.createRange().createContextualFragment(html)
  rows.firstElementChild?.setAttribute('data-index', `${index}`)
  list.insertBefore(rows, later ?? null)
}

async function work() {
  running += 1
  for (let file = waiting.shift(); file !== undefined; file = waiting.shift()) await upload(file)
  running -= 1
  if (running > 0 || uploaded === 0) return
  announce(uploaded === 1 ? texts.uploadedOne : texts.uploadedMany.replace('{count}', `${uploaded}`))
  uploaded = 0
}

/** @param {Iterable<File>} files */
function enqueue(files) {
  waiting.push(...files)
  while (running < concurrentUploadsMax && waiting.length > 0) void work()
}

chooser.addEventListener('change', () => {
  enqueue(chooser.files ?? [])
  chooser.value = ''
})
addEventListener('files-dropped', ({ detail: files }) => enqueue(files))

// Block saving while uploads are running, because the product would be saved without those images.
section.closest('form')?.addEventListener('submit', (event) => {
  if (running === 0) return
  event.preventDefault()
  announce(texts.busy)
})

/** Updates each row's position field to match the visible order. */
function renumber() {
  for (const [index, row] of listRows().entries()) {
    row.draggable = true
    const place = /** @type {HTMLInputElement} */ (row.querySelector('[name$=".place"]'))
    place.value = `${index + 1}`
  }
}

list.addEventListener('click', ({ target }) => {
  const button = /** @type {HTMLButtonElement | null} */ (target.closest('.move'))
  if (button === null) return
  const row = /** @type {HTMLElement} */ (button.closest('li'))
  const other = button.value === '1' ? row.nextElementSibling : row.previousElementSibling
  if (other === null) return
  if (button.value === '1') other.after(row)
  else other.before(row)
  renumber()
  button.focus()
  const position = listRows().indexOf(row) + 1
  announce(texts.moved.replace('{position}', `${position}`).replace('{total}', `${list.children.length}`))
})

/** @type {HTMLElement | null} */
let dragged = null
list.addEventListener('dragstart', (event) => {
  // A drag that starts in an input moves text, not the image's row, so leave it to the browser.
  if (event.target.tagName === 'INPUT') return
  dragged = event.target.closest('li')
  if (event.dataTransfer) event.dataTransfer.effectAllowed = 'move'
})
list.addEventListener('dragover', (event) => {
  const row = event.target.closest('li')
  if (dragged === null || row === null) return
  event.preventDefault()
  if (row === dragged) return
  const { left, width } = row.getBoundingClientRect()
  if (event.clientX < left + width / 2) row.before(dragged)
  else row.after(dragged)
})
list.addEventListener('dragend', () => {
  dragged = null
  renumber()
})
renumber()
