/*
 * Keeps form controls consistent with the page's content on a slow network. A new GET request replaces the
 * pending one (hx-sync), and writes run in order. When no request is pending, the controls are reset to what
 * the server last rendered.
 */

/** @typedef {HTMLInputElement | HTMLSelectElement} Control */

/** Controls that send a request when they change. */
const liveControls = '[hx-trigger*=change] :is(select, input:not([type=hidden]))'
/**
 * The htmx GET requests that are in flight.
 * @type {Set<HtmxContext>}
 */
const reads = new Set()
/**
 * The number of write requests in flight or queued. `leave` is a page navigation that waits for them to
 * finish.
 */
let writes = 0
/** @type {(() => void) | null} */
let leave = null
/**
 * The control in which the user is typing. Its text is not submitted yet, so it must not be reset.
 * @type {EventTarget | null}
 */
let typing = null

/**
 * Returns the property that holds a control's state, and the value that the server rendered for it.
 * @param {Control} control
 * @returns {[name: 'value' | 'checked', value: string | boolean | undefined]}
 */
function renderedState(control) {
  if (control.matches('select'))
    return ['value', (control.querySelector('option[selected]') ?? control.item(0))?.value]
  return control.matches('[type=radio], [type=checkbox]')
    ? ['checked', control.defaultChecked]
    : ['value', control.defaultValue]
}

/** @param {Control} control */
function isChanged(control) {
  const [name, value] = renderedState(control)
  return /** @type {HTMLInputElement} */ (control)[name] !== value
}

/**
 * Resets form controls to their server-rendered state once no request is pending. Swapping in new HTML is not
 * enough, because a control that the user has changed ignores its `value` and `checked` attributes.
 * @param {string} selector
 */
function showRendered(selector) {
  if (reads.size > 0 || writes > 0) return
  for (const control of /** @type {NodeListOf<Control>} */ (document.querySelectorAll(selector))) {
    const [name, value] = renderedState(control)
    if (control !== typing && isChanged(control))
      /** @type {Record<typeof name, unknown>} */ (control)[name] = value
  }
}

/**
 * Registers a pending write, which defers navigation until `endWrite`. Call it as soon as the write is
 * queued.
 */
export function beginWrite() {
  writes += 1
  document.body.classList.add('writing')
}

/**
 * Ends a write. If it failed (`isDone` is false), the pending navigation is canceled so that the error stays
 * visible.
 * @param {boolean | void} isDone
 */
export function endWrite(isDone) {
  if (!isDone) leave = null
  writes -= 1
  if (writes > 0) return
  document.body.classList.remove('writing')
  showRendered(liveControls)
  leave?.()
  leave = null
}

addEventListener('input', ({ target }) => (typing = target), true)
addEventListener('change', () => (typing = null), true)

document.addEventListener('htmx:before:request', ({ detail: { ctx } }) => {
  if (ctx.request.method === 'GET') reads.add(ctx)
})
document.addEventListener('htmx:finally:request', ({ detail: { ctx } }) => {
  if (reads.delete(ctx)) showRendered(liveControls)
})

// Defer navigation while writes are pending: the next page would be rendered without them, and queued writes
// would be lost.
addEventListener('click', (event) => {
  const href = event.target.closest?.('a[href]')?.href
  const isElsewhere = event.ctrlKey || event.metaKey || event.shiftKey
  if (writes === 0 || href === undefined || isElsewhere || event.defaultPrevented) return
  event.preventDefault()
  leave = () => location.assign(href)
})
addEventListener('submit', (event) => {
  if (writes === 0 || event.defaultPrevented) return
  event.preventDefault()
  leave = () => event.target.requestSubmit(event.submitter)
})
addEventListener('beforeunload', (event) => {
  if (writes > 1) event.preventDefault()
  // Abort pending htmx reads when leaving the page, because a late response would change the URL.
  for (const { request } of reads) request.abort()
})

// Reload the page after Back, instead of letting htmx restore it, which would drop the elements that scripts
// added to the body. htmx's option `history: 'reload'` is no alternative: it reloads too early, and so
// retains the scroll position of the wrong page.
document.addEventListener('htmx:before:history:restore', (event) => {
  event.preventDefault()
  setTimeout(() => location.reload())
})

// After Back, browsers restore the visitor's last input in filter and sort controls, although the page shows
// the earlier results. Reset the controls to match the page.
addEventListener('pageshow', ({ persisted }) => {
  if (persisted) typing = null
  else if (performance.getEntriesByType('navigation')[0]?.type !== 'back_forward') return
  showRendered(`${liveControls}, form[method=get] :is(select, input)`)
})

// Fire `change` for controls that the visitor changed before the scripts loaded, so that htmx sends their
// requests. The microtask waits until the rest of the bundle has added its listeners.
queueMicrotask(() => {
  htmx.process(document.body)
  for (const control of /** @type {NodeListOf<Control>} */ (document.querySelectorAll(liveControls)))
    if (isChanged(control) && !control.matches('[type=radio]:not(:checked)'))
      control.dispatchEvent(new Event('change', { bubbles: true }))
})
