/**
 * Progressive enhancement for the checkout: it keeps a draft of the input, and lets the server render the
 * address fields, shipping methods and total again while the shopper fills in the form.
 */

/**
 * @typedef {Record<string, string | undefined>} Values
 * @typedef {Record<string, string | boolean>} Draft
 */

/**
 * The checkout form, or null if the page has none. In that case, the `if` at the end of this file starts
 * nothing.
 */
const form = /** @type {FormWith<never> & WithData<'live' | 'user' | 'guest'>} */ (
  document.querySelector('form.checkout')
)
/**
 * The names of the "live" controls, such as the country. A change to one of them makes the script ask the
 * server to render the form again.
 */
const liveNames = form?.dataset.live.split(' ').filter(Boolean) ?? []
const typingPauseMs = 400
const pressMsMax = 1000
/**
 * The sessionStorage key for the draft of the shopper's input. cart.js removes the draft after an order or a
 * logout.
 */
const draftKey = 'souk.checkout'

/** @param {HTMLFormElement} from */
const readValues = (from = form) => /** @type {Values} */ (Object.fromEntries(new FormData(from)))
/** @param {Values} values */
const describeLive = (values) => JSON.stringify(liveNames.map((name) => values[name]))
/** @param {string} selector */
const openPanel = (selector) => form.querySelector(selector)?.setAttribute('open', '')

/**
 * Returns the draft, unless another shopper has typed it. A guest who logs in keeps it, like the cart.
 * @returns {Draft}
 */
function readDraft() {
  try {
    const { user, guest, values } = JSON.parse(sessionStorage.getItem(draftKey) ?? '{}')
    const isOwn = user === form.dataset.user || (guest === 'true' && form.dataset.guest === 'false')
    return (isOwn && values) || {}
  } catch {
    return {}
  }
}

/** @param {Draft} values */
function saveDraft(values) {
  const { user, guest } = form.dataset
  sessionStorage.setItem(draftKey, JSON.stringify({ user, guest, values: { ...readDraft(), ...values } }))
}

/**
 * Sets a control's value. Does nothing if the control is a dropdown list that has no option with that value.
 * @param {HTMLInputElement & { options?: HTMLOptionsCollection }} control
 * @param {string | boolean} value
 */
function setValue(control, value) {
  // A group of one radio button is that button, and setting its value would change what it submits.
  if (control.type === 'radio') return void (control.checked = control.value === value)
  if (control.value === value) return
  if (control.type === 'checkbox') control.checked = !!value
  else if (control.options === undefined || [...control.options].some((option) => option.value === value))
    control.value = /** @type {string} */ (value)
}

/**
 * @param {Element} from
 * @param {Element} to
 */
function copyAttributes(from, to) {
  for (const name of to.getAttributeNames()) if (!from.hasAttribute(name)) to.removeAttribute(name)
  for (const { name, value } of from.attributes)
    if (to.getAttribute(name) !== value) to.setAttribute(name, value)
}

/**
 * Replaces the element `old` with `fresh`. The focused control and its ancestors are updated in place
 * instead, so that the caret stays where it is and a phone's keyboard stays open.
 * @param {Element} old
 * @param {Element} fresh
 * @returns {void}
 */
function patch(old, fresh) {
  const focused = /** @type {Element} */ (document.activeElement)
  if (old.isEqualNode(fresh)) return
  /** @param {Element} node */
  const holdsTwin = (node) => node.id === focused.id || node.querySelector(`#${focused.id}`) !== null
  if (!old.contains(focused) || focused.id === '' || old.tagName !== fresh.tagName || !holdsTwin(fresh))
    return old.replaceWith(fresh)
  copyAttributes(fresh, old)
  if (old === focused) {
    if (old.matches('select') && old.textContent !== fresh.textContent)
      old.replaceChildren(...fresh.childNodes)
    return
  }
  const kept = /** @type {Element} */ ([...old.children].find((child) => child.contains(focused)))
  const twin = /** @type {Element} */ ([...fresh.children].find(holdsTwin))
  const nodes = [...fresh.childNodes]
  for (const child of Array.from(old.childNodes)) if (child !== kept) child.remove()
  kept.before(...nodes.slice(0, nodes.indexOf(twin)))
  kept.after(...nodes.slice(nodes.indexOf(twin) + 1))
  patch(kept, twin)
}

/**
 * Copies the parts that depend on the input, such as shipping methods and totals, from `fresh` into the page.
 * Keeps any value that the shopper has changed since the request was sent.
 * @param {HTMLFormElement} fresh The form that the server has just rendered.
 * @param {Values} sent The form's values at the time of the request.
 * @param {string} step The `step` that the request was sent with.
 */
function show(fresh, sent, step) {
  const now = readValues()
  const rendered = readValues(fresh)
  const parts = [
    '#substitute',
    '#shipping',
    '#payment',
    '#payment-remark',
    '#lines',
    '#totals',
    '#total-preview',
    '#vat-id-warning',
  ]
  if (rendered.fieldsCountry !== now.fieldsCountry) parts.push('.address')
  if (rendered['billing.fieldsCountry'] !== now['billing.fieldsCountry']) parts.push('#other-address')
  if (step !== 'update' || rendered.code || rendered.discountCode !== now.discountCode)
    parts.push('#discount')
  else if (rendered.discountCode) parts.push('#applied-code')
  if (rendered.code) parts.push('#unpaid')
  if (step === 'update' && !rendered.code) rendered.code = now.code ?? ''
  const { id } = /** @type {Element} */ (document.activeElement)
  for (const part of parts) {
    patch(
      /** @type {Element} */ (form.querySelector(part)),
      /** @type {Element} */ (fresh.querySelector(part)),
    )
    const controls = form.querySelectorAll(`${part} :is(input:not([type=hidden]), select, textarea)`)
    for (const { name } of /** @type {NodeListOf<HTMLInputElement>} */ (controls))
      setValue(
        /** @type {HTMLInputElement} */ (form.elements[name]),
        (now[name] === sent[name] ? rendered[name] : now[name]) ?? '',
      )
  }
  // The order button's label depends on the country. `patch` would keep the text of a focused button.
  const button = /** @type {Element} */ (form.querySelector('#order'))
  button.textContent = /** @type {Element} */ (fresh.querySelector('#order')).textContent
  if (rendered.code || rendered.discountCode) openPanel('#discount-panel')
  if (id !== '' && document.activeElement === document.body)
    (document.getElementById(id) ?? form.elements.code)?.focus()
  const status = /** @type {Element} */ (form.querySelector('#checkout-status'))
  const { textContent } = /** @type {Element} */ (fresh.querySelector('#checkout-status'))
  if (step !== 'update' || status.textContent !== textContent) status.textContent = textContent
  if (parts.includes('.address')) saveDraft({ region: readValues().region ?? '' })
}

/**
 * The request in flight. A newer one aborts it, so that responses can't arrive out of order.
 * @type {AbortController | null}
 */
let request = null
let timer = 0
/**
 * The `step` to send with the next request: `update`, or `apply` or `remove` for a discount code. It is reset
 * only when a request finishes, so that an aborted request passes its step on to the next.
 */
let pendingStep = 'update'
/**
 * Values from the saved draft whose controls don't exist yet, such as the region of another country. They are
 * added to the next request, so that the server renders those controls.
 * @type {Draft}
 */
let restored = {}
/**
 * The values of the live controls at the last request, as JSON. Input that leaves them unchanged needs no new
 * request.
 */
let requested = ''
/**
 * Resolves when no mouse button or finger is down. Updates wait for it, because changing the page during a
 * click could move the button, or change the total that the shopper is agreeing to.
 */
let released = Promise.resolve()

function cancelUpdate() {
  clearTimeout(timer)
  request?.abort()
  form.classList.remove('updating')
}

/** @param {boolean} followsRedirect Whether to leave the page if its cart is empty or has been ordered. */
async function update(followsRedirect = true) {
  cancelUpdate()
  request = new AbortController()
  const { signal } = request
  const sent = readValues()
  const step = pendingStep
  const body = new URLSearchParams(
    /** @type {Record<string, string>} */ ({
      ...sent,
      ...restored,
      step,
      code: step === 'apply' ? sent.code : '',
    }),
  )
  const failure = /** @type {WithData<'text'>} */ (form.querySelector('#update-failed'))
  form.classList.add('updating')
  try {
    const headers = { 'HX-Request': 'true', Accept: 'text/html' }
    const response = await fetch(form.action, { method: 'POST', body, headers, signal })
    const page = new DOMParser().parseFromString(await response.text(), 'text/html')
    await released
    if (signal.aborted) return
    if (response.redirected) return followsRedirect ? location.assign(response.url) : cancelUpdate()
    show(/** @type {HTMLFormElement} */ (page.querySelector('form.checkout')), sent, step)
    requested = describeLive(readValues())
    restored = {}
    failure.textContent = ''
  } catch {
    if (signal.aborted) return
    requested = ''
    failure.textContent = failure.dataset.text
  }
  pendingStep = 'update'
  form.classList.remove('updating')
}

/** @param {InputEvent} event */
function handleInput({ target }) {
  const { name, type, checked, value } = /** @type {HTMLInputElement} */ (target)
  if (name !== '' && name !== 'code') saveDraft({ [name]: type === 'checkbox' ? checked : value })
  delete restored[name]
  if (name === 'country') delete restored.fieldsCountry
  const live = describeLive(readValues())
  if (!liveNames.includes(name) || live === requested) return
  requested = live
  cancelUpdate()
  form.classList.add('updating')
  timer = setTimeout(() => void update(), type.startsWith('text') ? typingPauseMs : 0)
}

/** @param {SubmitEvent} event */
function handleSubmit(event) {
  const { name, value = '' } = /** @type {HTMLButtonElement | null} */ (event.submitter) ?? {}
  if (name !== 'step' || value === 'login' || liveNames.length === 0) return cancelUpdate()
  event.preventDefault()
  // Enter applies a code in the field for a code, and only updates the form in any other field.
  if (value !== 'enter') pendingStep = value
  else if (document.activeElement?.id === 'code') pendingStep = 'apply'
  void update()
}

/**
 * Removes the notice about a substituted shipping method once the shopper chooses a method. This listens to
 * clicks, because choosing the method that is already selected fires no `input` event.
 * @param {MouseEvent} event
 */
function dismissSubstitute({ target }) {
  if (/** @type {HTMLInputElement} */ (target).name !== 'shippingMethod') return
  form.querySelector('#substitute')?.replaceChildren()
  form.querySelector('[name=preselected]')?.remove()
}

function holdUpdates() {
  released = new Promise((resolve) => {
    // Resolve in a timeout, so that the `click` event that follows `pointerup` is handled before the page
    // changes.
    addEventListener('pointerup', () => setTimeout(resolve), { once: true })
    setTimeout(resolve, pressMsMax)
  })
}

/**
 * Returns the form's values as the server rendered them, ignoring anything that the browser or the shopper
 * has entered since.
 */
function readRendered() {
  const page = new DOMParser().parseFromString(form.outerHTML, 'text/html')
  return readValues(/** @type {HTMLFormElement} */ (page.querySelector('form')))
}

/**
 * Fills the form with the input saved in sessionStorage (the draft). Skips any field that the shopper has
 * changed while the script was loading. Then asks the server to render the form again if the restored values
 * affect it.
 */
function restoreDraft() {
  const rendered = readRendered()
  const typed = readValues()
  const draft = readDraft()
  // Make the draft this shopper's, or empty it, so that nobody after them gets it.
  if (draftKey in sessionStorage) saveDraft({})
  // Keep an address that the shopper has typed before logging in, instead of selecting a saved address.
  if (draft.address) draft.to ??= '+'
  for (const [name, value] of Object.entries(draft))
    if (form.elements[name] !== undefined && typed[name] === rendered[name])
      setValue(form.elements[name], value)
  const { country, company, vatId, hasBilling, note } = readValues()
  if (note) openPanel('#note-panel')
  if (company || vatId || hasBilling) openPanel('#billing')
  if (liveNames.length === 0) return
  if (country !== undefined && country !== rendered.country && country === draft.country)
    restored = { ...draft, fieldsCountry: country }
  if (hasBilling && !rendered.hasBilling)
    for (const [name, value] of Object.entries(draft)) if (name.startsWith('billing.')) restored[name] = value
  requested = describeLive(readValues())
  if (requested !== describeLive(rendered)) void update()
}

/**
 * Updates a form that Back or Forward has brought up from the browser's cache, because the cart or the code
 * may have changed since. It follows no redirect, which would send the shopper forward again.
 * @param {PageTransitionEvent} event
 */
function refreshAfterBack({ persisted }) {
  const [entry] = /** @type {PerformanceNavigationTiming[]} */ (performance.getEntriesByType('navigation'))
  if (liveNames.length > 0 && (persisted || entry?.type === 'back_forward')) void update(false)
}

if (form !== null) {
  restoreDraft()
  addEventListener('pageshow', refreshAfterBack)
  form.addEventListener('input', handleInput)
  form.addEventListener('click', dismissSubstitute)
  form.addEventListener('submit', handleSubmit)
  form.addEventListener('pointerdown', holdUpdates)
}
