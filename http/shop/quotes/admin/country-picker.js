/**
 * Progressive enhancement for the country picker. It adds a search box, and keeps the "European Union"
 * checkbox in sync with the checkboxes of the member states.
 */

const picker = /** @type {HTMLElement} */ (document.querySelector('.country-picker'))
const search = /** @type {HTMLInputElement} */ (picker.querySelector('[type=search]'))
const boxes = [...picker.querySelectorAll('input[type=checkbox]')]
const members = [...picker.querySelectorAll('.eu input[type=checkbox]')]
const eu = /** @type {HTMLInputElement} */ (document.querySelector('[name=eu]'))

/** @param {HTMLInputElement} box */
const getLabel = (box) => /** @type {HTMLElement} */ (box.closest('label'))
/** @param {HTMLInputElement} box */
const getName = (box) => getLabel(box).textContent.trim()
/** @param {string} text */
const fold = (text) => text.normalize('NFD').replace(/\p{M}/gu, '').toLowerCase()

function showCountries() {
  const count = members.filter(({ checked }) => checked).length
  eu.checked = count === members.length
  eu.indeterminate = count > 0 && !eu.checked
  const single = boxes.filter((box) => box.checked && !(eu.checked && members.includes(box)))
  document.querySelector('.chosen-countries')?.replaceChildren(single.map(getName).join(', '))
}

eu.addEventListener('change', () => {
  for (const box of members) box.checked = eu.checked
  showCountries()
})
picker.addEventListener('change', showCountries)
// Update again on `pageshow`. After the Back button, the browser restores the checkboxes only after this
// script has run.
addEventListener('pageshow', showCountries)
showCountries()

search.hidden = false
search.addEventListener('input', () => {
  const wanted = fold(search.value.trim())
  for (const box of boxes) getLabel(box).hidden = !fold(getName(box)).includes(wanted)
})
// Keep Enter in the search box from submitting the form.
search.addEventListener('keydown', (event) => {
  if (event.key === 'Enter') event.preventDefault()
})
