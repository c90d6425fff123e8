/** Progressive enhancement for the import page: dropping a file anywhere on it starts the preview. */

const form = document.querySelector('.import-form')

addEventListener('files-dropped', ({ detail: files }) => {
  const input = form.elements.file
  if (files.length === 1) {
    input.setCustomValidity('')
    input.files = files
  } else input.setCustomValidity(form.dataset.oneFile)
  form.requestSubmit()
})
form.elements.file.addEventListener('change', ({ target }) => target.setCustomValidity(''))
