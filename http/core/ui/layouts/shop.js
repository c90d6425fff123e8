/** Registers the service worker that retries failed requests, and shows a notice if a request still fails. */
const { serviceWorker } = navigator
// Register the service worker, and ignore errors: without it, failed requests are simply not retried.
// `updateViaCache` makes the browser check for a new worker once a day instead of after every page.
serviceWorker?.register('/assets/worker.js', { scope: '/', updateViaCache: 'all' }).catch(() => {})

/** @param {string} text */
export const parseHtml = (text) => new DOMParser().parseFromString(text, 'text/html')

export function showNotice(text = '') {
  document.getElementById('lost')?.remove()
  const notice = document.createElement('p')
  notice.id = 'lost'
  notice.className = 'notice'
  notice.setAttribute('role', 'alert')
  notice.append(text)
  document.querySelector('main')?.prepend(notice)
  notice.scrollIntoView({ block: 'center' })
}

export function showUnreachable() {
  showNotice(document.body.dataset.lost)
}

/**
 * Extracts the message from the HTML of an error page, and shows it as a notice on the current page.
 * @param {string} text
 */
export function showProblem(text) {
  const page = parseHtml(text)
  /** @param {string} selector */
  const read = (selector) => page.querySelector(selector)?.textContent
  // The response may be a re-rendered form instead of an error page. The message then comes from the form's
  // alert. In the admin, prefix the message with the error page's heading.
  const message = read('.problem > p') ?? read('.notice[role=alert]')
  const parts = document.documentElement.matches('.admin') ? [read('.problem > h1'), message] : [message]
  showNotice(parts.filter(Boolean).join(': ') || document.body.dataset.again)
}

// Tell the service worker that this page is submitting a form, so that it knows which page to notify if the
// request fails.
addEventListener('submit', ({ target, submitter, defaultPrevented }) => {
  const action = submitter?.getAttribute('formaction') ?? target.getAttribute('action') ?? ''
  const [formUrl] = new URL(action, location.href).href.split('#')
  if (!defaultPrevented) serviceWorker?.controller?.postMessage({ formUrl })
})
serviceWorker?.addEventListener('message', ({ data: { problem, hasSessionEnded } }) => {
  if (hasSessionEnded) dispatchEvent(new Event('session-ended'))
  else if (problem === null) showUnreachable()
  else showProblem(problem)
})

/**
 * Returns the URL of the page that had the form which has returned this page.
 * @param {string} fallback See `reloadAttribute` in layout.ts.
 */
function findFormPage(fallback) {
  // The referrer is that page, unless a policy has cut it down to the origin.
  const from = new URL(document.referrer || '/', location.href)
  const isKnown = from.origin === location.origin && from.pathname !== '/'
  const isUsable = isKnown && (fallback !== '' || from.pathname === location.pathname)
  const url = new URL(isUsable ? from : fallback || location.href, location.href)
  // That page may have confirmed an earlier form, which a reload must not confirm again.
  for (const name of ['done', 'saved', 'changed']) url.searchParams.delete(name)
  return url.href
}

// A page that a form has returned gets a history entry that the browser can load with GET. Back, Forward and
// a reload would otherwise show the browser's own error page, or send the form again.
function forgetSubmission() {
  const { reloadHref, reloadFallback } = document.body.dataset
  const url = reloadFallback === undefined ? reloadHref : findFormPage(reloadFallback)
  if (url === undefined) return
  // Forms without an action are sent to the page's URL, which is about to change.
  for (const form of document.querySelectorAll('form[method=post]:not([action])'))
    form.setAttribute('action', location.href)
  history.replaceState(history.state, '', url)
}
// Wait for the page's other scripts, which read the URL that the form was sent to.
document.addEventListener('DOMContentLoaded', forgetSubmission)
// A page that is restored from the back/forward cache must not report the failure of an earlier request.
addEventListener('pageshow', ({ persisted }) => persisted && document.getElementById('lost')?.remove())

// Cached pages are the same for every visitor, so the account's name is inserted here, from a cookie.
const loginLink = document.querySelector('template#account')?.previousElementSibling
/** @type {Element[]} */
let accountLinks = []
function showAccount() {
  if (!loginLink) return
  const cookie = location.protocol === 'https:' ? '__Host-souk_account' : 'souk_account'
  const [, name] = RegExp(`(?:^|; )${cookie}=([^;]+)`).exec(document.cookie) ?? []
  const template = /** @type {HTMLTemplateElement} */ (document.getElementById('account'))
  for (const element of [loginLink, ...accountLinks]) element.remove()
  if (name === undefined) return template.before(loginLink)
  accountLinks = [...template.content.cloneNode(true).children]
  const label = /** @type {HTMLElement} */ (accountLinks[0]?.querySelector('span'))
  label.textContent = new URLSearchParams(`name=${name}`).get('name')
  template.before(...accountLinks)
}
if (document.cookie.includes('souk_account=')) showAccount()
addEventListener('pageshow', ({ persisted }) => persisted && showAccount())

// htmx changes the URL when the shopper chooses a variant or a filter.
const firstUrl = location.href

// After Back, the browser shows a stored page without revalidating it. Reload the page if its ETag has
// changed since, for example because of a new price.
/** @param {PageTransitionEvent} event */
async function revalidate({ persisted }) {
  const [loaded] = performance.getEntriesByType('navigation')
  const isStored = persisted || loaded?.type === 'back_forward'
  if (!isStored || loginLink === undefined) return
  // On a network error, `read` returns null, and the page is not reloaded.
  /** @param {RequestCache} cache */
  const read = (cache, url = location.href) =>
    fetch(url, { cache }).then(
      ({ headers }) => headers.get('etag'),
      () => null,
    )
  const stored = await read('force-cache')
  const current = await read('no-cache')
  if (current !== null && current !== stored) return location.reload()
  // In a shop with several currencies, the cache may already have the page for other cookies. Such a page
  // ends in a comment with its own ETag.
  const shown = document.lastChild?.nodeValue
  if (shown && (await read('no-cache', firstUrl))?.includes(shown) === false) location.reload()
}
addEventListener('pageshow', (event) => void revalidate(event))

// Keep the chosen variant or filters in another language or currency. htmx puts them into the URL, but not into
// the header.
document.addEventListener('click', ({ target }) => {
  const link = target.closest('.localization a')
  if (link === null) return
  const filters = document.querySelector('[data-switch-query]')?.getAttribute('data-switch-query')
  const query = new URLSearchParams(filters ?? link.search)
  const currency = new URLSearchParams(link.search).get('currency')
  const variant = new URLSearchParams(location.search).get('variant')
  if (currency !== null) query.set('currency', currency)
  if (variant !== null) query.set('variant', variant)
  link.search = query.toString()
})

// Each submit of an htmx form is a new change, so it needs a new idempotency key.
document.addEventListener('htmx:config:request', ({ detail }) => {
  const body = /** @type {FormData | undefined} */ (detail.ctx.request.body)
  if (body?.has('key')) body.set('key', `${/** @type {string} */ (body.get('key'))}.${performance.now()}`)
})

// A page that is restored from the back/forward cache contains idempotency keys that may have been used
// already. Renew them, so that the server doesn't ignore the next submission as a duplicate. The checkout
// form keeps its key, because resubmitting it must not place a second order.
addEventListener('pageshow', ({ persisted }) => {
  if (!persisted) return
  const keys = document.querySelectorAll('form:not([action$="/checkout"]) input[name=key]')
  for (const key of keys) key.value = `${key.value.split('.', 1)[0]}.${Date.now()}`
})

// Keep htmx from inserting an error response into the page, so that the page and its URL stay as they were.
document.addEventListener('htmx:before:swap', (event) => {
  if (/** @type {HtmxResponse} */ (event.detail.ctx.response).status >= 400) event.preventDefault()
})
document.addEventListener('htmx:error', ({ detail }) => {
  if (detail.ctx !== undefined) showUnreachable()
})
document.addEventListener('htmx:response:error', ({ detail }) => showProblem(detail.ctx.text ?? ''))

// The error notice that was showing when each request began. A successful request removes only that notice,
// because a newer one belongs to another request.
/** @type {WeakMap<HtmxContext, HTMLElement | null>} */
const noticesBefore = new WeakMap()
document.addEventListener('htmx:config:request', ({ detail: { ctx } }) => {
  noticesBefore.set(ctx, document.getElementById('lost'))
})
document.addEventListener('htmx:after:request', ({ detail: { ctx } }) => {
  if (/** @type {HtmxResponse} */ (ctx.response).status < 400) noticesBefore.get(ctx)?.remove()
})

// Replaces a broken image with the placeholder. Error events do not bubble, so the listener uses the capture
// phase.
/** @param {HTMLImageElement} image */
function showPlaceholder(image) {
  const { placeholder } = image.dataset ?? {}
  if (placeholder === undefined) return
  delete image.dataset.placeholder
  image.removeAttribute('srcset')
  image.src = placeholder
}
document.addEventListener(
  'error',
  ({ target }) => showPlaceholder(/** @type {HTMLImageElement} */ (target)),
  true,
)
for (const image of document.images) if (image.complete && image.naturalWidth === 0) showPlaceholder(image)

// Add fallback classes for browsers that lack the media feature `scripting` or popovers, such as Safari
// before version 17. lower.ts adds the matching CSS selectors.
if (!matchMedia('(scripting)').matches) document.documentElement.classList.add('has-scripts')
if (!('popover' in HTMLElement.prototype)) {
  const listPopovers = () => document.querySelectorAll('[popover]')
  document.addEventListener('click', ({ target }) => {
    const id = target.closest('[popovertarget]')?.getAttribute('popovertarget')
    for (const popover of listPopovers())
      if (popover.id === id) popover.classList.toggle('popover-open')
      else if (!popover.contains(target)) popover.classList.remove('popover-open')
  })
  document.addEventListener('keydown', ({ key }) => {
    if (key === 'Escape') for (const popover of listPopovers()) popover.classList.remove('popover-open')
  })
}
