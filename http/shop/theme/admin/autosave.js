/** Saves the theme's form into the draft while staff edit it, and shows the draft in the preview. */
{
  const form = /** @type {FormWith<'revision'> | null} */ (document.querySelector('form#theme-form'))
  const publish = document.querySelector('button[name=publish]')
  const pauseMs = 600
  const timeoutMs = 20_000
  let pause = 0
  let edits = 0
  let sentEdits = 0
  let running = 0
  /** The saves run in order, because each needs the revision of the one before it. */
  let saves = Promise.resolve()

  /**
   * Updates this page from the `page` that a save returned: the form's revision and URL, the draft's state,
   * the warnings and the preview.
   * @param {FormWith<'revision'>} form
   * @param {Document} page
   */
  const showSaved = (form, page) => {
    const fresh = /** @type {FormWith<'revision'>} */ (page.querySelector('form#theme-form'))
    form.elements.revision?.remove()
    form.prepend(fresh.elements.revision)
    // Adopt the form action from the saved page, and show it in the address bar. It changes when a new
    // section is saved for the first time, from the "add" URL to the section's own.
    form.setAttribute('action', fresh.getAttribute('action') ?? '')
    history.replaceState(null, '', new URL(form.action).pathname)
    publish?.setAttribute('value', page.querySelector('button[name=publish]')?.value ?? '')
    document.querySelector('.draft-state')?.replaceWith(page.querySelector('.draft-state') ?? '')
    const settings = '.theme-editor > .settings'
    for (const notice of document.querySelectorAll(`${settings} > .notice`)) notice.remove()
    document.querySelector(settings)?.prepend(...page.querySelectorAll(`${settings} > .warning`))
    for (const { value, ariaPressed } of page.querySelectorAll('.presets button'))
      document.querySelector(`.presets [value=${value}]`)?.setAttribute('aria-pressed', `${ariaPressed}`)
    document.querySelector('.screen iframe')?.contentWindow?.location.reload()
  }

  /**
   * Saves the form if it has new edits and is valid. A failure shows no error here: the form just stays
   * unsaved, and staff see the reason when they submit it with a button.
   * @param {FormWith<'revision'>} form
   */
  const save = async (form) => {
    if (sentEdits === edits || !form.checkValidity()) return
    sentEdits = edits
    const data = new FormData(form)
    const isMultipart = form.enctype === 'multipart/form-data'
    const body = isMultipart ? data : new URLSearchParams(/** @type {string[][]} */ ([...data]))
    const options = { method: 'POST', body, signal: AbortSignal.timeout(timeoutMs) }
    const text = await fetch(form.action, options)
      .then((response) => (response.ok && response.redirected ? response.text() : ''))
      .catch(() => '')
    const page = new DOMParser().parseFromString(text, 'text/html')
    if (page.querySelector('form#theme-form') === null) return
    showSaved(form, page)
    if (sentEdits === edits) dispatchEvent(new CustomEvent('form-saved', { detail: form }))
  }

  // Autosave only if the page has the "Publish" button, which only roles that may save the form get.
  if (form !== null && publish !== null) {
    const queueSave = () => {
      clearTimeout(pause)
      pause = 0
      running += 1
      saves = saves.then(() => save(form)).finally(() => (running -= 1))
    }

    form.addEventListener('input', ({ target }) => {
      // Submit the whole form when staff choose a file or remove an item, because the server must then render
      // different controls.
      if (target.matches('[type=file], [name^="remove."]')) return form.requestSubmit()
      edits += 1
      clearTimeout(pause)
      pause = setTimeout(queueSave, pauseMs)
    })

    // Delay a submission until the pending autosaves have finished. The submission must carry the revisions
    // that the last save returns, or it would be rejected as a conflict.
    addEventListener(
      'submit',
      (event) => {
        const { target, submitter } = event
        if (target.closest('.theme-editor') === null) return
        if (target === form) {
          clearTimeout(pause)
          pause = 0
        } else if (pause !== 0) queueSave()
        if (running === 0) return
        event.preventDefault()
        event.stopPropagation()
        void saves.then(() => target.requestSubmit(submitter))
      },
      true,
    )
  }
}
