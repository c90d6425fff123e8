/** Progressive enhancement for the product form: live previews of images and of the search engine listing. */

/**
 * @typedef {FormWith<'title' | 'description' | 'seoTitle' | 'seoDescription'>} Fields
 * @typedef {Fields & WithData<'useImage' | 'imageName'>} ProductForm
 */

const form = /** @type {ProductForm} */ (document.querySelector('.product-edit'))
const imageInputs = 'select[name^="image."]'
const placeholderUrl = '/drawings/placeholder.svg'

/**
 * Finds the product's image for a choice of an image input.
 * @param {string} value
 */
const findImage = (value) => form.elements[`picture.${value}.src`]?.closest('li')?.querySelector('img')

/**
 * Shows the chosen image beside a variant's name, or else the product's first image, as the storefront does.
 * @param {HTMLSelectElement} select
 */
function showImage(select) {
  const preview = select.closest('.variant-row')?.querySelector('img')
  if (!preview) return
  preview.dataset.own ??= preview.src
  const chosen = findImage(select.value)?.src
  const first = form.querySelector('.images ol')?.querySelector('img')?.src
  preview.removeAttribute('srcset')
  preview.src = chosen ?? (select.value === '' ? (first ?? placeholderUrl) : preview.dataset.own)
}

/**
 * Adds a row of clickable thumbnails to a variant's details, for choosing its image. A click sets the
 * `<select>`, which remains the input that is submitted.
 * @param {HTMLElement} details
 */
function showImagePicker(details) {
  const select = details.querySelector(imageInputs)
  if (select === null || !details.matches('#variants details')) return
  details.querySelector('.image-picker')?.remove()
  const picker = document.createElement('div')
  picker.className = 'image-picker'
  for (const { value, text } of select.options) {
    const image = findImage(value)
    if (!image) continue
    const button = document.createElement('button')
    button.type = 'button'
    button.value = value
    button.ariaLabel = form.dataset.useImage.replace('{name}', () => text)
    button.ariaPressed = String(value === select.value)
    button.append(image.cloneNode())
    button.addEventListener('click', () => {
      select.value = value
      select.dispatchEvent(new Event('input', { bubbles: true }))
    })
    picker.append(button)
  }
  details.querySelector('textarea')?.parentElement?.before(picker)
}

form.addEventListener(
  'toggle',
  ({ target }) => target instanceof HTMLDetailsElement && target.open && showImagePicker(target),
  true,
)

form.addEventListener('image-added', ({ detail: index }) => {
  for (const select of /** @type {NodeListOf<HTMLSelectElement>} */ (
    form.querySelectorAll(`${imageInputs}, [name="all.image"]`)
  ))
    select.add(new Option(form.dataset.imageName.replace('{number}', `${index + 1}`), `${index}`))
  for (const details of form.querySelectorAll('details[open]')) showImagePicker(details)
})

function showSearchResult() {
  const { title, description, seoTitle, seoDescription, handle } = form.elements
  /**
   * @param {string} name
   * @param {string} text
   */
  const show = (name, text) => form.querySelector(`[data-shows=${name}]`)?.replaceChildren(text)
  const spaced = description.value.slice(0, 2000).replace(/<\/(p|li|h\d|t[dh]|div)>|<br/gi, ' $&')
  // Strip `<style>` elements and all attributes before parsing the description. Parsing inline styles would
  // trigger Content Security Policy violation reports.
  const bare = spaced.replace(/<style[^]*?(<\/style>|$)/gi, '').replace(/<(\w+)\s[^>]*>/g, '<$1>')
  const { body } = new DOMParser().parseFromString(bare, 'text/html')
  show('title', seoTitle.value.trim() || title.value)
  show('description', seoDescription.value.trim() || body.textContent)
  /** @type {Record<string, string>} */
  const spellings = JSON.parse(
    /** @type {WithData<'spellings'>} */ (form.querySelector('#seo')).dataset.spellings,
  )
  const slug = title.value
    .normalize('NFKC')
    .toLowerCase()
    .replace(/./g, (letter) => spellings[letter] ?? letter)
    .normalize('NFKD')
    .replace(/\p{M}/gu, '')
    .match(/[\p{L}\p{N}]+/gu)
  if (handle !== undefined) show('handle', handle.value.trim() || (slug ?? []).join('-'))
}

form.addEventListener('input', ({ target }) => {
  if (target.closest('#variant-editor') === null) showSearchResult()
  if (!target.matches(imageInputs)) return
  const select = /** @type {HTMLSelectElement} */ (target)
  showImage(select)
  for (const button of target.closest('details')?.querySelectorAll('.image-picker button') ?? [])
    button.ariaPressed = String(button.value === select.value)
})
