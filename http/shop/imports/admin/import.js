/** Progressive enhancement for the import page: dropping a file anywhere on it starts the preview. */

const form = document.querySelector('.import-form')
const hasFiles = (event) => event.dataTransfer?.types.includes('Files') === true

addEventListener('dragover', (event) => {
  if (!hasFiles(event)) return
  event.preventDefault()
  form.classList.add('over')
})
addEventListener('dragleave', ({ relatedTarget }) => {
  if (relatedTarget === null) form.classList.remove('over')
})
addEventListener('drop', (event) => {
  if (!hasFiles(event)) return
  event.preventDefault()
  form.classList.remove('over')
  const input = form.elements.file
  if (event.dataTransfer.files.length === 1) {
    input.setCustomValidity('')
    input.files = event.dataTransfer.files
  } else input.setCustomValidity('Import one file at a time.')
  form.requestSubmit()
})
form.elements.file.addEventListener('change', ({ target }) => target.setCustomValidity(''))
