/** Progressive enhancement for the country picker: a search box, and an EU checkbox that follows its member states. */

const picker = document.querySelector('.country-picker')
const search = picker.querySelector('[type=search]')
const boxes = [...picker.querySelectorAll('[type=checkbox]')]
const members = [...picker.querySelectorAll('.eu [type=checkbox]')]
const eu = document.querySelector('[name=eu]')

const getName = (box) => box.closest('label').textContent.trim()
const fold = (text) => text.normalize('NFD').replace(/\p{M}/gu, '').toLowerCase()

function showCountries() {
  const count = members.filter(({ checked }) => checked).length
  eu.checked = count === members.length
  eu.indeterminate = count > 0 && !eu.checked
  const single = boxes.filter((box) => box.checked && !(eu.checked && members.includes(box)))
  document.querySelector('.chosen-countries').textContent = single.map(getName).join(', ')
}

eu.addEventListener('change', () => {
  for (const box of members) box.checked = eu.checked
  showCountries()
})
picker.addEventListener('change', showCountries)
// After Back, the browser restores checkboxes only after this script has run.
addEventListener('pageshow', showCountries)
showCountries()

search.hidden = false
search.addEventListener('input', () => {
  const wanted = fold(search.value.trim())
  for (const box of boxes) box.closest('label').hidden = !fold(getName(box)).includes(wanted)
})
// Enter would submit the form.
search.addEventListener('keydown', (event) => {
  if (event.key === 'Enter') event.preventDefault()
})
