/** Progressive enhancement for the address book: shows the fields of a country as soon as it is chosen. */
const form = document.querySelector('.address').closest('form')
const otherFields = '.address > .field:not(.field-country)'
/** The request in flight. A newer one aborts it, so that responses can't arrive out of order. */
let request = null

/** Shows the fields of `fresh`. What the shopper or the browser has entered since the values were `sent` stays. */
function show(fresh, sent) {
  const now = new FormData(form)
  const { id } = document.activeElement
  form.elements.fieldsCountry.value = fresh.elements.fieldsCountry.value
  for (const field of form.querySelectorAll(otherFields)) field.remove()
  form.querySelector('.address').append(...fresh.querySelectorAll(otherFields))
  for (const [name, value] of now)
    if (value !== sent.get(name) && form.elements[name]?.matches('input, textarea'))
      form.elements[name].value = value
  document.getElementById(id)?.focus()
}

async function update() {
  request?.abort()
  request = new AbortController()
  const sent = new FormData(form)
  const body = new URLSearchParams([...sent, ['step', 'update']])
  try {
    const headers = { Accept: 'text/html' }
    const response = await fetch(form.action, { method: 'POST', body, headers, signal: request.signal })
    const page = new DOMParser().parseFromString(await response.text(), 'text/html')
    const fresh = page.querySelector('.address')?.closest('form')
    if (fresh !== undefined) show(fresh, sent)
  } catch {
    // The form still works: saving it checks the address by the chosen country, and shows that country's fields.
  }
}

form.elements.country.addEventListener('change', update)
// The country may have been chosen, or restored by the browser, before this script ran.
if (form.elements.country.value !== form.elements.fieldsCountry.value) void update()
