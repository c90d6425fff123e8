/**
 * Adds, moves and removes the rows of a list in the theme editor, and suggests products. Without JavaScript,
 * each list has a few empty rows instead.
 */

/** @param {Element} row */
const listControls = (row) => /** @type {NodeListOf<HTMLInputElement>} */ (row.querySelectorAll('[name]'))

/**
 * Renumbers the rows' controls to match the visible order. The server orders the rows by the index at the end
 * of each control's name.
 * @param {HTMLElement} list
 */
function renumber(list) {
  for (const [index, row] of [...list.children].entries())
    for (const control of listControls(row)) control.name = control.name.replace(/\d+$/, `${index}`)
}

/** @param {Element} row */
function clear(row) {
  row.querySelector('.error')?.remove()
  for (const control of listControls(row)) {
    control.removeAttribute('aria-describedby')
    if (control.type === 'checkbox') control.checked = false
    else control.value = ''
  }
  return row
}

/** @type {Record<string, (list: HTMLElement, row: HTMLElement) => void>} */
const actions = {
  up: (_, row) => row.previousElementSibling?.before(row),
  down: (_, row) => row.nextElementSibling?.after(row),
  remove: (list, row) => (list.children.length > 1 ? row.remove() : clear(row)),
  add: (list) => {
    if (list.children.length < Number(list.dataset.max))
      list.append(clear(/** @type {Element} */ (list.lastElementChild).cloneNode(true)))
    list.lastElementChild?.querySelector('[name]')?.focus()
  },
}

document.addEventListener('click', ({ target }) => {
  const action = target.dataset.row
  if (action === undefined) return
  const list = /** @type {HTMLElement} */ (target.closest('.rows') ?? target.previousElementSibling)
  actions[action]?.(list, /** @type {HTMLElement} */ (target.closest('li')))
  renumber(list)
  list.dispatchEvent(new Event('input', { bubbles: true }))
  if (action !== 'add')
    (target.isConnected ? target : /** @type {HTMLElement} */ (list.nextElementSibling)).focus()
})

/** @param {HTMLInputElement} input */
async function suggestProducts({ value, list }) {
  const response = await fetch(`/api/products?limit=10&nearest=true&q=${encodeURIComponent(value)}`)
  if (!response.ok) return
  /** @type {{ items: { handle: string, title: string }[] }} */
  const { items } = await response.json()
  list?.replaceChildren(...items.map(({ handle, title }) => new Option(title, handle)))
}

let timer = 0
document.addEventListener('input', (event) => {
  const target = /** @type {HTMLInputElement} */ (event.target)
  if (target.list?.id === 'found-products') {
    clearTimeout(timer)
    // Ignore a failure to load suggestions. They are optional, because the server also finds a product by its
    // title.
    timer = setTimeout(() => void suggestProducts(target).catch(() => {}), 200)
  }
  // When staff choose a page as a link's target and the link's label is empty, fill the label with the page's
  // title.
  const label = target.closest('.rows li')?.querySelector('input[name*=".label."]')
  const options = [...(target.list?.options ?? [])]
  const chosen = options.find(({ value, dataset }) => [value, dataset.href].includes(target.value))
  if (label?.value === '' && chosen !== undefined) label.value = chosen.dataset.title ?? ''
})

// The preview opens at the section that is being edited.
const frame = /** @type {HTMLIFrameElement & WithData<'anchor'>} */ (document.querySelector('.screen iframe'))
function showAnchor() {
  const section = frame.contentDocument?.getElementById(frame.dataset.anchor)
  if (section?.previousElementSibling) frame.contentWindow?.scrollTo(0, section.offsetTop - 40)
}
frame.addEventListener('load', showAnchor, { once: true })
showAnchor()

// Pass the preview's width to CSS as a plain number, for scaling. CSS alone could divide two lengths only
// with `tan(atan2())`, which WebKit computes incorrectly.
const previewScreen = /** @type {HTMLElement} */ (document.querySelector('.screen'))
new ResizeObserver(() =>
  previewScreen.style.setProperty('--screen-width', `${Math.max(1, previewScreen.clientWidth)}`),
).observe(previewScreen)
