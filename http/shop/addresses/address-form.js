/** Progressive enhancement for the address book: shows the fields of a country as soon as it is chosen. */

/** @typedef {FormWith<'country' | 'fieldsCountry'>} AddressForm */

const form = /** @type {AddressForm} */ (document.querySelector('.address')?.closest('form'))
const otherFields = '.address > .field:not(.field-country)'
/**
 * The request in flight. A newer one aborts it, so that responses can't arrive out of order.
 * @type {AbortController | null}
 */
let request = null

/**
 * Replaces the address fields with those of `fresh`, the form that the server has just rendered. Keeps any
 * value that the shopper or the browser's autofill has changed since the request was sent.
 * @param {AddressForm} fresh
 * @param {FormData} sent The form's values at the time of the request.
 */
function show(fresh, sent) {
  const now = new FormData(form)
  const { id } = /** @type {Element} */ (document.activeElement)
  form.elements.fieldsCountry.value = fresh.elements.fieldsCountry.value
  for (const field of form.querySelectorAll(otherFields)) field.remove()
  form.querySelector('.address')?.append(...fresh.querySelectorAll(otherFields))
  for (const [name, value] of now) {
    const control = form.elements[name]
    if (value !== sent.get(name) && control?.matches('input, textarea'))
      control.value = /** @type {string} */ (value)
  }
  document.getElementById(id)?.focus()
}

async function update() {
  request?.abort()
  request = new AbortController()
  const sent = new FormData(form)
  const body = new URLSearchParams(/** @type {string[][]} */ ([...sent, ['step', 'update']]))
  try {
    const headers = { Accept: 'text/html' }
    const response = await fetch(form.action, { method: 'POST', body, headers, signal: request.signal })
    const page = new DOMParser().parseFromString(await response.text(), 'text/html')
    const fresh = page.querySelector('.address')?.closest('form')
    if (fresh) show(/** @type {AddressForm} */ (fresh), sent)
  } catch {
    // Ignore a failed or aborted request. The form still works: on saving, the server validates the address
    // for the chosen country, and shows that country's fields.
  }
}

form.elements.country.addEventListener('change', () => void update())
// Update the fields at once if they were rendered for another country. The shopper may have chosen the
// country, or the browser may have restored it, before this script ran.
if (form.elements.country.value !== form.elements.fieldsCountry.value) void update()
