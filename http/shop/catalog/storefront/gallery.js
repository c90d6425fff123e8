/**
 * Progressive enhancement for a product's photos: thumbnails that follow the row, arrow keys, and the zoom
 * dialog. The browser does the swiping (scroll snap), the pinching, and Escape.
 */
const dialog = /** @type {HTMLDialogElement} */ (document.querySelector('.zoom'))
const zoomRow = /** @type {HTMLElement} */ (dialog.querySelector('.zoom-photos'))
const output = /** @type {HTMLOutputElement} */ (dialog.querySelector('output'))
/** @typedef {Record<'previous' | 'next' | 'magnify' | 'close', HTMLButtonElement>} Buttons */
const { previous, next, magnify, close } = /** @type {Buttons} */ (
  Object.fromEntries(Array.from(dialog.querySelectorAll('button'), (button) => [button.name, button]))
)
// The gallery is looked up each time, because htmx may replace it when the variant changes.
const findRow = () => /** @type {HTMLElement} */ (document.querySelector('.product-images'))
const findPhotos = () => [...document.querySelectorAll('.product-images a')]
const findThumbnails = () => [...document.querySelectorAll('.thumbnails a')]

/** @param {HTMLElement} row */
const readIndex = (row) => Math.round(Math.abs(row.scrollLeft) / row.clientWidth) || 0

/**
 * Scrolls a row to a photo, and returns its index. The row wraps around at both ends.
 * @param {HTMLElement} row
 * @param {number} wanted
 */
function scrollRow(row, wanted) {
  const index = (wanted + row.children.length) % row.children.length
  const photo = /** @type {Element} */ (row.children[index])
  row.scrollLeft += photo.getBoundingClientRect().left - row.getBoundingClientRect().left
  return index
}

/**
 * Marks the current photo and its thumbnail, and makes them the gallery's only tab stops. So a keyboard user
 * passes even sixty photos with two presses of Tab.
 */
function markCurrent() {
  const current = readIndex(findRow())
  const thumbnails = findThumbnails()
  for (const links of [findPhotos(), thumbnails])
    for (const [index, link] of links.entries()) link.tabIndex = index === current ? 0 : -1
  for (const [index, link] of thumbnails.entries()) link.ariaCurrent = index === current ? 'true' : null
  const link = thumbnails[current]
  const strip = link?.parentElement
  if (strip) strip.scrollLeft = link.offsetLeft - (strip.clientWidth - link.offsetWidth) / 2
}

/** @param {number} wanted */
function show(wanted) {
  const index = scrollRow(findRow(), wanted)
  markCurrent()
  return index
}

const isMagnified = () => magnify.ariaPressed === 'true'

/**
 * Magnifies the dialog's photo around a point, given as fractions of its frame, or shows it whole again.
 * @param {boolean} isOn
 */
function setMagnified(isOn, x = 0.5, y = 0.5) {
  magnify.ariaPressed = String(isOn)
  const current = zoomRow.children[readIndex(zoomRow)]
  for (const frame of zoomRow.children) frame.classList.toggle('magnified', isOn && frame === current)
  if (isOn)
    current?.scrollTo(
      x * (current.scrollWidth - current.clientWidth),
      y * (current.scrollHeight - current.clientHeight),
    )
}

function showPosition() {
  const position = `${readIndex(zoomRow) + 1} / ${zoomRow.children.length}`
  if (output.value === position) return
  output.value = position
  setMagnified(false)
}

/** @param {number} step */
function stepZoom(step) {
  scrollRow(zoomRow, readIndex(zoomRow) + step)
  showPosition()
}

/** @param {number} index */
function openZoom(index) {
  const frames = findPhotos().map((link) => {
    const { alt, dataset, src } = /** @type {HTMLImageElement} */ (link.querySelector('img'))
    const image = Object.assign(new Image(), { loading: 'lazy', alt })
    // Show the full-size photo, unless the page's smaller version failed to load. In that case its
    // `data-placeholder` attribute is gone and its `src` is already the placeholder image, which is then
    // shown here too.
    image.src = dataset.placeholder === undefined ? src : link.href
    const frame = document.createElement('div')
    frame.append(image)
    return frame
  })
  zoomRow.replaceChildren(...frames)
  for (const button of [previous, next]) button.hidden = frames.length === 1
  dialog.showModal()
  scrollRow(zoomRow, index)
  setMagnified(false)
  showPosition()
}

previous.addEventListener('click', () => stepZoom(-1))
next.addEventListener('click', () => stepZoom(1))
magnify.addEventListener('click', () => setMagnified(!isMagnified()))
close.addEventListener('click', () => dialog.close())
zoomRow.addEventListener('scroll', () => dialog.open && showPosition())
zoomRow.addEventListener('click', ({ clientX, clientY }) => {
  const { left, top, width, height } = zoomRow.getBoundingClientRect()
  setMagnified(!isMagnified(), (clientX - left) / width, (clientY - top) / height)
})
// When the zoom dialog closes, scroll the page's gallery to the photo that was shown last. Read its index
// from the "2 / 5" counter, because a closed dialog has no scroll position.
dialog.addEventListener('close', () => {
  const index = Number.parseInt(output.value, 10) - 1
  findPhotos()[show(index)]?.focus({ preventScroll: true })
})

/** @param {KeyboardEvent | MouseEvent} event */
const hasModifier = (event) => event.ctrlKey || event.metaKey || event.shiftKey || event.altKey

// Handle clicks on gallery links in the capture phase. `preventDefault` then runs before the click listener
// in choices.js, which would otherwise treat the click as a page navigation.
addEventListener(
  'click',
  (event) => {
    const link = event.target.closest?.('.gallery a')
    if (!link || hasModifier(event)) return
    event.preventDefault()
    if (link.matches('.thumbnails a')) show(findThumbnails().indexOf(link))
    else openZoom(findPhotos().indexOf(link))
  },
  true,
)

/** @type {Record<string, [x: number, y: number]>} */
const arrows = { ArrowLeft: [-1, 0], ArrowRight: [1, 0], ArrowUp: [0, -1], ArrowDown: [0, 1] }
/** How far an arrow key moves a magnified photo. */
const panPixels = 120

addEventListener('keydown', (event) => {
  const arrow = arrows[event.key]
  if (!arrow || hasModifier(event)) return
  const [x, y] = arrow
  /** @type {HTMLElement[] | undefined} */
  const links = [findPhotos(), findThumbnails()].find((all) => all.some((link) => link === event.target))
  if (dialog.open && isMagnified())
    zoomRow.querySelector('.magnified')?.scrollBy(x * panPixels, y * panPixels)
  else if (dialog.open) stepZoom(x)
  else if (links !== undefined && x !== 0)
    links[show(links.indexOf(event.target) + x)]?.focus({ preventScroll: true })
  else return
  event.preventDefault()
})

// Listen in the capture phase, because scroll events do not bubble.
addEventListener('scroll', ({ target }) => target === findRow() && markCurrent(), true)

let firstPhoto = findPhotos()[0]?.href
document.addEventListener('htmx:finally:request', () => {
  const before = firstPhoto
  firstPhoto = findPhotos()[0]?.href
  if (firstPhoto === before) markCurrent()
  else show(0)
})
markCurrent()

for (const section of document.querySelectorAll('.related-products'))
  new IntersectionObserver((entries) => {
    if (entries.some(({ isIntersecting }) => isIntersecting)) section.classList.add('seen')
  }).observe(section)
