/**
 * Progressive enhancement for the product form's editing steps, such as adding a size or turning the page. The
 * server performs a step as it does without scripts, and only `#variant-editor` is replaced with its response.
 */
{
  const productForm = /** @type {HTMLFormElement} */ (document.querySelector('.product-edit'))
  const region = /** @type {HTMLElement} */ (document.getElementById('variant-editor'))
  const stepTimeoutMs = 30_000
  /**
   * The step that is waiting for the server.
   * @type {Promise<void> | null}
   */
  let runningStep = null
  /** Whether the pointer is down on a button or the like. `onRelease` is called after its click. */
  let isPressing = false
  /** @type {(value?: unknown) => void} */
  let onRelease = () => {}

  /** @param {ParentNode} page */
  const listPictures = (page) => [...page.querySelectorAll('input[name^="picture."][name$=".src"]')]

  /**
   * Returns the inputs that a step reads. Images are sent without their edits, which only "Save" applies.
   * @param {string} step
   */
  const readStep = (step) => {
    const own = new Set([...region.querySelectorAll('[name]')].map((control) => control.getAttribute('name')))
    const entries = [...new FormData(productForm)].filter(
      ([name]) => own.has(name) || /^(key|baseVersion|from|picture\.\d+\.src)$/.test(name),
    )
    return new URLSearchParams([.../** @type {string[][]} */ (entries), ['step', step]])
  }

  /**
   * Gives the image choices of a response the numbers that those images have on this page. The response numbers them
   * without the gaps that failed uploads leave.
   * @param {Document} page
   */
  const renumberImages = (page) => {
    const numbers = listPictures(productForm)
      .map(({ name }) => Number(name.split('.')[1]))
      .sort((one, other) => one - other)
    for (const select of page.querySelectorAll('select[name^="image."], select[name="all.image"]'))
      for (const option of select.querySelectorAll('option'))
        if (/^\d+$/.test(option.value)) option.value = String(numbers[Number(option.value)])
  }

  /** @param {Element} details */
  const nameDetails = ({ firstElementChild: summary }) =>
    summary?.getAttribute('aria-label') ?? summary?.textContent

  /**
   * Returns the control that takes the place of the focused one. A button that is gone, such as the one that has
   * removed a value, passes the focus to the first control of its section.
   * @param {Element} focused
   * @param {string} [sectionId]
   */
  const findSuccessor = (focused, sectionId) => {
    const isSame = (/** @type {Element} */ other) =>
      other.tagName === focused.tagName &&
      (focused.id
        ? other.id === focused.id
        : (other.ariaLabel ?? other.textContent) === (focused.ariaLabel ?? focused.textContent))
    const controls = [
      ...region.querySelectorAll('input:not([type=hidden]), select, textarea, button, summary, a'),
    ]
    return controls.find(isSame) ?? controls.find((control) => control.closest('section')?.id === sectionId)
  }

  /**
   * Returns the field that continues a variant's field after its row has moved. A new option lengthens the row's
   * name, as from "M" to "M / Red".
   * @param {HTMLInputElement} focused
   */
  const findInMovedRow = (focused) => {
    const name = focused.closest('.variant-row')?.ariaLabel
    const rows = name && focused.name ? [...region.querySelectorAll('.variant-row')] : []
    const row = rows.find(({ ariaLabel }) => `${ariaLabel} / `.startsWith(`${name} / `))
    return row?.querySelector(`[name^="${focused.name.split('.')[0]}."]`)
  }

  /**
   * Shows the options and variants of a response. Open rows stay open, and the focus stays where it is.
   * @param {Document} page
   * @param {HTMLElement} next
   */
  const replaceRegion = (page, next) => {
    const focused = /** @type {HTMLInputElement} */ (document.activeElement)
    const sectionId = region.contains(focused) ? focused.closest('section')?.id : undefined
    const { selectionStart, selectionEnd } = focused
    const opened = new Set([...region.querySelectorAll('details[open]:not(#options *)')].map(nameDetails))
    renumberImages(page)
    region.replaceChildren(...next.childNodes)
    for (const details of region.querySelectorAll('details'))
      details.open ||= opened.has(nameDetails(details))
    if (sectionId !== undefined) {
      const successor = findInMovedRow(focused) ?? findSuccessor(focused, sectionId)
      if (!successor?.matches('summary')) successor?.closest('details')?.setAttribute('open', '')
      successor?.focus({ preventScroll: true })
      if (
        successor instanceof HTMLInputElement &&
        successor.selectionStart !== null &&
        typeof selectionStart === 'number'
      )
        successor.setSelectionRange(selectionStart, selectionEnd)
    }
    // Set the message again, because screen readers announce only the changes of a status that is on the page.
    const status = region.querySelector('[role=status]')
    setTimeout(() => status?.replaceChildren(status.textContent))
    productForm.dataset.unsaved = 'true'
    productForm.dispatchEvent(new Event('change', { bubbles: true }))
  }

  /**
   * Says why a step has failed, next to the inputs, which stay as they are.
   * @param {HTMLElement} button
   * @param {string | undefined} text
   */
  const showFailure = (button, text = document.body.dataset.lost) => {
    const notice = Object.assign(document.createElement('p'), {
      className: 'notice step-failure',
      role: 'alert',
    })
    notice.append(text ?? '')
    button.closest('section')?.querySelector('h2')?.after(notice)
    notice.scrollIntoView({ block: 'nearest' })
  }

  /** Returns whether the focus is in a variant's field. After a step, that field may belong to another variant. */
  const isInVariant = () => document.activeElement?.matches('#variants :is(input, select, textarea)') === true

  /**
   * Performs the step of a button. A step stores nothing, so if staff type while it runs, it is simply sent again
   * with what they have typed. A step that nobody has asked for gives way if they turn to a variant meanwhile.
   * @param {HTMLButtonElement} button
   * @param {boolean} isAsked
   * @returns {Promise<void>}
   */
  const performStep = async (button, isAsked) => {
    const body = readStep(button.value)
    const signal = AbortSignal.timeout(stepTimeoutMs)
    const response = await fetch(button.formAction, {
      method: 'POST',
      body,
      signal,
      headers: { Accept: 'text/html' },
    })
    if (response.url.includes('/admin/login')) return void dispatchEvent(new Event('session-ended'))
    const page = new DOMParser().parseFromString(await response.text(), 'text/html')
    const next = page.getElementById(region.id)
    if (next === null) return showFailure(button, page.querySelector('.problem > p')?.textContent)
    // Wait for the end of a click, which would be lost if its button were replaced.
    if (isPressing) await new Promise((resolve) => (onRelease = resolve))
    if (!isAsked && isInVariant()) return
    if (String(readStep(button.value)) !== String(body)) return await performStep(button, isAsked)
    replaceRegion(page, next)
    if (isAsked) region.querySelector('[aria-invalid=true]')?.focus()
    if (button.value.startsWith('page.')) document.getElementById('variants')?.scrollIntoView()
  }

  /**
   * Starts a step, unless one is running.
   * @param {HTMLButtonElement | null | undefined} button
   */
  const startStep = (button, isAsked = true) => {
    if (!button || runningStep !== null || !region.hasAttribute('data-editable')) return
    region.querySelector('.step-failure')?.remove()
    region.ariaBusy = 'true'
    runningStep = performStep(button, isAsked)
      .catch(() => showFailure(button))
      .finally(() => {
        runningStep = null
        region.removeAttribute('aria-busy')
      })
  }

  addEventListener(
    'pointerdown',
    ({ target }) => (isPressing = target.closest('button, summary, a, .check') !== null),
  )
  for (const type of ['pointerup', 'pointercancel', 'contextmenu', 'blur'])
    addEventListener(type, () => {
      isPressing = false
      setTimeout(onRelease)
    })

  /** @param {Element | null} group */
  const findUpdateButton = (group) => group?.querySelector('button[value=update]')

  /** Applies the edits of options once staff have left them. A new option waits for its values. */
  const applyOptionEdits = () => {
    const isEdited = [...region.querySelectorAll('#options input')].some(
      (input) =>
        input.value !== input.defaultValue &&
        !(input.name.startsWith('option.') && input.defaultValue === '') &&
        !document.activeElement?.closest('.option-edit')?.contains(input),
    )
    if (isEdited && !isInVariant()) startStep(findUpdateButton(document.getElementById('options')), false)
  }

  addEventListener('keyup', ({ key }) => key === 'Tab' && applyOptionEdits())
  addEventListener('click', (event) => {
    const button = event.target.closest('button')
    if (button?.name !== 'step' || !region.contains(button)) {
      if (button === null) applyOptionEdits()
      return
    }
    event.preventDefault()
    // The second click of a double click starts nothing, because it may hit another value's button.
    if (event.detail > 1 && button.matches('.icon-button')) return
    if (runningStep === null) return startStep(button)
    if (event.detail > 1) return
    // The running step replaces the button, so press the one that has its label then.
    void runningStep.then(() => findSuccessor(button)?.click())
  })

  // In the inputs of options and of the variants' tools, Enter presses their own button instead of "Save".
  region.addEventListener('keydown', (event) => {
    const group = event.target.closest('#options, .variant-tools')
    if (event.key !== 'Enter' || event.isComposing || event.target.tagName !== 'INPUT' || group === null)
      return
    event.preventDefault()
    startStep(findUpdateButton(group))
  })

  // Save only after a running step, so that its change is saved too.
  productForm.addEventListener('submit', (event) => {
    const { submitter } = event
    if (runningStep === null || submitter?.hasAttribute('formtarget')) return
    event.preventDefault()
    void runningStep.then(() => productForm.requestSubmit(submitter))
  })
}
