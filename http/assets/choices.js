/*
 * Keeps controls and content in step on a slow network. The newest read replaces earlier ones (hx-sync), writes run in order, and when
 * no request is left, the controls show what the server rendered.
 */

/** Controls that send a request when they change. */
const liveControls = '[hx-trigger*=change] :is(select, input:not([type=hidden]))'
/** Requests of htmx that are in flight. */
const reads = new Set()
/** The number of writes in flight or queued, and the navigation that waits for them. */
let writes = 0
let leave = null
/** The control whose text is not submitted yet. */
let typing = null

/** Returns the property that holds a control's state, and the value that the server rendered for it. */
function renderedState(control) {
  if (control.matches('select')) return ['value', (control.querySelector('[selected]') ?? control[0]).value]
  return control.matches('[type=radio], [type=checkbox]')
    ? ['checked', control.defaultChecked]
    : ['value', control.defaultValue]
}

function isChanged(control) {
  const [name, value] = renderedState(control)
  return control[name] !== value
}

/**
 * Resets controls to their server-rendered state. A control that the user has changed ignores its attributes, so a swap
 * does not update it.
 */
function showRendered(selector) {
  if (reads.size > 0 || writes > 0) return
  for (const control of document.querySelectorAll(selector)) {
    const [name, value] = renderedState(control)
    if (control !== typing && isChanged(control)) control[name] = value
  }
}

/** Counts a write from the moment it is queued. */
export function beginWrite() {
  writes += 1
  document.body.classList.add('writing')
}

/** Ends a write. If it failed (`isDone` is false), the pending navigation is canceled so that the error stays visible. */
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

// Defer navigation while writes are pending: the next page would be rendered without them, and queued writes would be lost.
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
  // A late response would change the URL.
  for (const { request } of reads) request.abort()
})

// After Back, htmx would replace the whole body, without what scripts have added to it. Its own `history: 'reload'` reloads too early,
// and so keeps the scroll position of the list that the visitor has left.
document.addEventListener('htmx:before:history:restore', (event) => {
  event.preventDefault()
  setTimeout(() => location.reload())
})

// After Back, browsers restore the choice that led away from a list, although the list is the old one.
addEventListener('pageshow', ({ persisted }) => {
  if (persisted) typing = null
  else if (performance.getEntriesByType('navigation')[0]?.type !== 'back_forward') return
  showRendered(`${liveControls}, form[method=get] :is(select, input)`)
})

// A choice that was made while the scripts were loading has sent no request. The listeners of the whole bundle must be there first.
queueMicrotask(() => {
  globalThis.htmx?.process(document.body)
  for (const control of document.querySelectorAll(liveControls))
    if (isChanged(control) && !control.matches('[type=radio]:not(:checked)'))
      control.dispatchEvent(new Event('change', { bubbles: true }))
})
