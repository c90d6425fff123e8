/** Progressive enhancement for the stock form: it marks edited rows. */
const stockForm = document.querySelector('.stock-form')

/** @param {HTMLInputElement} input */
function isEdited(input) {
  return input.type === 'checkbox'
    ? input.checked !== input.defaultChecked
    : input.value !== input.defaultValue
}

stockForm?.addEventListener('input', (event) => {
  const target = /** @type {HTMLInputElement} */ (event.target)
  const row = /** @type {HTMLElement} */ (target.closest('tr'))
  /** @param {string} column */
  const findInput = (column) => /** @type {HTMLInputElement} */ (row.querySelector(`[name^="${column}."]`))
  // A scan that is taken out of the field again must not leave the variant tracked.
  if (target.name.startsWith('quantity.') && (target.value !== '' || target.defaultValue === ''))
    findInput('tracked').checked = target.value !== ''
  // When "Track" is unchecked, reset the quantity too. For an untracked variant, the server treats any
  // entered quantity as a request to start tracking, even without the checkbox.
  if (target.name.startsWith('tracked.') && !target.checked) {
    const quantity = findInput('quantity')
    quantity.value = quantity.defaultValue
  }
  row.classList.toggle('edited', [...row.querySelectorAll('input:not([type=hidden])')].some(isEdited))
})
