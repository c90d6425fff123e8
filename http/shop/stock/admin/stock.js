/** Progressive enhancement for the stock form: it marks edited rows, and warns before their edits are lost. */
const stockForm = document.querySelector('.stock-form')
let isSaving = false

function isEdited(input) {
  return input.type === 'checkbox'
    ? input.checked !== input.defaultChecked
    : input.value !== input.defaultValue
}

stockForm?.addEventListener('input', ({ target }) => {
  const row = target.closest('tr')
  if (target.name.startsWith('quantity.') && target.value !== '')
    row.querySelector('[name^="tracked."]').checked = true
  // The server starts tracking for any quantity that was entered.
  if (target.name.startsWith('tracked.') && !target.checked) {
    const quantity = row.querySelector('[name^="quantity."]')
    quantity.value = quantity.defaultValue
  }
  row.classList.toggle('edited', [...row.querySelectorAll('input')].some(isEdited))
})
stockForm?.addEventListener('submit', () => (isSaving = true))

addEventListener('beforeunload', (event) => {
  if (!isSaving && stockForm?.querySelector('.edited')) event.preventDefault()
})
