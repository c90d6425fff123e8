/**
 * Asks before unsaved input is lost, in every form of the admin that is sent with POST. A form needs no code
 * for it. See README.md.
 */
{
  /** @typedef {HTMLInputElement | HTMLSelectElement | HTMLTextAreaElement} Control */

  // Login pages have no admin bar. They have nothing to save either, so `listForms` is empty there.
  const bar = /** @type {WithData<'unsavedPrompt'> | null} */ (document.querySelector('.admin-bar'))
  /**
   * If the session was last checked longer ago than this, a form with unsaved input is submitted only after a
   * new check. An expired session would otherwise lose the input of a form whose submission bypasses the
   * service worker.
   */
  const sessionCheckAgeMs = 60_000
  const sessionCheckTimeoutMs = 3_000
  /**
   * Selects the controls whose changes count as unsaved input. Filters and selections don't count.
   * Hidden fields are skipped, because they change only along with a visible field.
   */
  const inputSelector =
    '[name]:is(input, select, textarea):not([type=hidden], [type=search], [name^="pick."], .bulk *, .filters *)'

  const listForms = () => (bar === null ? [] : [...document.querySelectorAll('form[method=post]')])
  /** @param {HTMLFormElement} form */
  const listControls = (form) => /** @type {Control[]} */ ([...form.querySelectorAll(inputSelector)])

  /** @param {HTMLFormElement} form */
  const readInput = (form) =>
    JSON.stringify(
      listControls(form).map((control) => {
        if (control.matches('select'))
          return [control.name, ...[...control.selectedOptions].map(({ value }) => value)]
        const { name, value, checked } = /** @type {HTMLInputElement} */ (control)
        return [name, value, checked]
      }),
    )

  /**
   * Returns the form's input as the server rendered it, even if the browser has since restored other values.
   * @param {HTMLFormElement} form
   */
  const readRendered = (form) => {
    const copy = form.cloneNode(true)
    HTMLFormElement.prototype.reset.call(copy)
    return readInput(copy)
  }

  /**
   * The last saved input of each form. It is read when the page loads, because scripts may later add, move
   * and remove controls.
   */
  const saved = new WeakMap(listForms().map((form) => [form, readRendered(form)]))
  const refused = new Set(bar?.dataset.refused?.split(' '))
  /**
   * The forms that the server has sent back with rejected input. They count as unsaved even without an edit.
   */
  const rejectedForms = new Set(
    listForms().filter((form) => {
      const { pathname } = new URL(form.getAttribute('action') ?? '', location.href)
      const hasRefused = listControls(form).some(({ name }) => refused.has(name) || refused.has('*'))
      return hasRefused && pathname === location.pathname
    }),
  )
  let isLeaving = false
  let isChecking = false
  let sessionCheckedAtMs = Date.now()

  /** @param {HTMLFormElement} form */
  const isEdited = (form) => readInput(form) !== (saved.get(form) ?? readRendered(form))
  /** @param {HTMLFormElement} form */
  const wasSentBack = (form) => rejectedForms.has(form) || form.dataset.unsaved === 'true'
  /** @param {HTMLFormElement} form */
  const isUnsaved = (form) => wasSentBack(form) || isEdited(form)

  const showState = () => {
    document.querySelector('.unsaved-note')?.toggleAttribute('hidden', !listForms().some(isUnsaved))
  }

  /** @param {Event} event */
  const cancel = (event) => {
    event.preventDefault()
    event.stopImmediatePropagation()
  }

  const showSessionEnded = () => {
    const template = /** @type {HTMLTemplateElement} */ (document.getElementById('session-ended'))
    const notice = /** @type {HTMLElement} */ (template.content.cloneNode(true).firstElementChild)
    document.getElementById(notice.id)?.remove()
    document.querySelector('main')?.prepend(notice)
    notice.scrollIntoView({ block: 'center' })
  }

  /**
   * Resolves to true if the server reports that the session has ended. A network error resolves to false, and
   * is left for the submission itself to report.
   */
  const hasSessionEnded = () =>
    fetch('/admin/counts', { redirect: 'manual', signal: AbortSignal.timeout(sessionCheckTimeoutMs) }).then(
      ({ type, status }) => type === 'opaqueredirect' || status === 403,
      () => false,
    )

  /** @param {SubmitEvent} event */
  const submitIfLoggedIn = async ({ target, submitter }) => {
    if (isChecking) return
    isChecking = true
    const hasEnded = await hasSessionEnded()
    isChecking = false
    if (hasEnded) return showSessionEnded()
    sessionCheckedAtMs = Date.now()
    // Submit unless htmx has replaced the clicked button during the check. Without that button, the form
    // could trigger a different action.
    if (submitter?.isConnected !== false) target.requestSubmit(submitter)
  }

  /** @param {SubmitEvent} event */
  const opensTab = ({ target, submitter }) =>
    (submitter?.getAttribute('formtarget') ?? target.getAttribute('target')) === '_blank'

  document.addEventListener(
    'submit',
    (event) => {
      const { target: form } = event
      if (opensTab(event)) return
      // Never delay a passkey form for a session check, because a browser asks for a passkey only in direct
      // response to a click.
      const canWait = form.dataset.passkey === undefined && listForms().includes(form)
      if (canWait && isUnsaved(form) && Date.now() - sessionCheckedAtMs > sessionCheckAgeMs) {
        cancel(event)
        return void submitIfLoggedIn(event)
      }
      // Ask before this submission discards unsaved input in other forms of the page. If the server had
      // rejected this form, other forms that post to the same URL may be wrongly marked as rejected too. So
      // in that case, only actual edits in the other forms count.
      const isLost = wasSentBack(form) ? isEdited : isUnsaved
      const losesOthers = listForms().some((other) => other !== form && isLost(other))
      if (losesOthers && !confirm(bar?.dataset.unsavedPrompt)) cancel(event)
    },
    true,
  )
  // Record whether the submission leaves the page, so that `beforeunload` doesn't ask a second time. A
  // passkey form leaves the page even though its event is canceled, because passkeys.js submits it later.
  addEventListener('submit', (event) => {
    isLeaving = !opensTab(event) && (!event.defaultPrevented || event.target.dataset.passkey !== undefined)
  })

  // Ask before a link discards unsaved input. `beforeunload` is not enough, because Safari on iOS lacks it.
  addEventListener('click', (event) => {
    const link = event.target.closest?.('a[href]:not([target=_blank], [download], [href^="#"], .editor a)')
    const isElsewhere = event.ctrlKey || event.metaKey || event.shiftKey
    if (!link || isElsewhere || event.defaultPrevented || !listForms().some(isUnsaved)) return
    isLeaving = confirm(bar?.dataset.unsavedPrompt)
    if (!isLeaving) event.preventDefault()
  })
  addEventListener('beforeunload', (event) => {
    if (!isLeaving && listForms().some(isUnsaved)) event.preventDefault()
    // Reset the flag, because the page may stay open, as it does after a download.
    isLeaving = false
  })

  document.addEventListener('htmx:before:swap', (event) => {
    const { sourceElement, target, response } = event.detail.ctx
    const isLoggedOut = response?.raw.redirected === true && response.raw.url.includes('/admin/login')
    if (isLoggedOut && bar !== null) showSessionEnded()
    const isReplaced = (/** @type {HTMLFormElement} */ form) =>
      target?.contains(form) && !form.contains(sourceElement) && isUnsaved(form)
    if (isLoggedOut || listForms().some(isReplaced)) event.preventDefault()
  })

  addEventListener('session-ended', showSessionEnded)
  addEventListener('form-saved', ({ detail: form }) => {
    saved.set(form, readInput(form))
    rejectedForms.delete(form)
    delete form.dataset.unsaved
    showState()
  })
  for (const type of ['input', 'change', 'click', 'dragend', 'pageshow']) addEventListener(type, showState)
}
