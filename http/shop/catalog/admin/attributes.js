/** Progressive enhancement for the inputs of attributes: they suggest the values of the typed name. */

for (const row of document.querySelectorAll('.attribute-edit')) {
  const name = /** @type {HTMLInputElement} */ (row.querySelector('[name$=name]'))
  const values = /** @type {HTMLTextAreaElement} */ (row.querySelector('textarea'))
  const added = /** @type {HTMLInputElement} */ (row.querySelector('[name$=added]'))
  name.addEventListener('change', () => {
    const typed = name.value.trim().toLowerCase()
    const known = [...(name.list?.options ?? [])].findIndex(({ value }) => value.toLowerCase() === typed)
    added.setAttribute('list', `attribute-values-${known + 1}`)
  })
  // Move an added value into the list of values, so that staff can pick the next value.
  added.addEventListener('change', () => {
    // Don't move the value while staff press Save. The longer list would push the button away from the pointer,
    // and the click would be lost. The form submits this input too.
    if (document.querySelector('button:hover')) return
    values.value = `${values.value.trim()}\n${added.value}`.trim()
    added.value = ''
  })
}
