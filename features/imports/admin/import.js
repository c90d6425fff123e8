/** Progressive enhancement for the import page: dropping a file anywhere on it starts the preview. */

const form = /** @type {FormWith<'file'> & WithData<'oneFile'>} */ (document.querySelector('.import-form'))
const input = form.elements.file

addEventListener('files-dropped', ({ detail: files }) => {
  if (files.length === 1) {
    input.setCustomValidity('')
    input.files = files
  } else input.setCustomValidity(form.dataset.oneFile)
  form.requestSubmit()
})
input.addEventListener('change', () => input.setCustomValidity(''))
