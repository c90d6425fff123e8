/** Registers the service worker, and shows a notice when a request fails despite its retries. */
const { serviceWorker } = navigator
// Browsers without a worker send each request once.
serviceWorker?.register('/assets/worker.js', { scope: '/' }).catch(() => {})

const parseHtml = (text) => new DOMParser().parseFromString(text, 'text/html')

function showNotice(text) {
  document.getElementById('lost')?.remove()
  const notice = document.createElement('p')
  notice.id = 'lost'
  notice.className = 'notice'
  notice.setAttribute('role', 'alert')
  notice.append(text)
  document.querySelector('main').prepend(notice)
  notice.scrollIntoView({ block: 'center' })
}

function showUnreachable() {
  showNotice(document.body.dataset.lost)
}

/** Shows the text of a problem page above this page. */
function showProblem(text) {
  showNotice(parseHtml(text).querySelector('.problem > p')?.textContent ?? document.body.dataset.again)
}

serviceWorker?.addEventListener('message', ({ data: { problem } }) => {
  if (problem === null) showUnreachable()
  else showProblem(problem)
})

// Each submit of an htmx form is a new change, so it needs a new idempotency key.
document.addEventListener('htmx:config:request', ({ detail }) => {
  const { body } = detail.ctx.request
  if (body?.has('key')) body.set('key', `${body.get('key')}.${performance.now()}`)
})

// A page from the back/forward cache has used idempotency keys. Renew them, except at the checkout, where a resubmit must
// not order twice.
addEventListener('pageshow', ({ persisted }) => {
  if (!persisted) return
  const keys = document.querySelectorAll('form:not([action="/checkout"]) input[name=key]')
  for (const key of keys) key.value = `${key.value.split('.', 1)[0]}.${Date.now()}`
})

// After a failure the page and its URL stay as they were.
document.addEventListener('htmx:before:swap', (event) => {
  if (event.detail.ctx.response.status >= 400) event.preventDefault()
})
document.addEventListener('htmx:error', ({ detail }) => {
  if (detail.ctx !== undefined) showUnreachable()
})
document.addEventListener('htmx:response:error', ({ detail }) => showProblem(detail.ctx.text ?? ''))

// A success removes only the notice that existed when its request began. A newer notice belongs to another request.
const noticesBefore = new WeakMap()
document.addEventListener('htmx:config:request', ({ detail: { ctx } }) => {
  noticesBefore.set(ctx, document.getElementById('lost'))
})
document.addEventListener('htmx:after:request', ({ detail: { ctx } }) => {
  if (ctx.response.status < 400) noticesBefore.get(ctx)?.remove()
})

// Replaces a broken image with the placeholder. Error events do not bubble, so the listener uses the capture phase.
function showPlaceholder(image) {
  const { placeholder } = image.dataset ?? {}
  if (placeholder === undefined) return
  delete image.dataset.placeholder
  image.removeAttribute('srcset')
  image.src = placeholder
}
document.addEventListener('error', ({ target }) => showPlaceholder(target), true)
for (const image of document.images) if (image.complete && image.naturalWidth === 0) showPlaceholder(image)
