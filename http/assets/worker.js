/**
 * A service worker that retries requests when a server fails, where the browser would show an error page and lose the
 * form's input. Browsers allow service workers only over HTTPS and on localhost.
 */
/* global waitingPage -- the server prepends it to this file, in the shop's language (ui/waiting-page.ts) */
/** How long a failed request is retried. It matches how long a node retries when the shopper's home server fails. */
const retryWindowMs = 8000
const firstPauseMs = 100
const pauseMsMax = 1000
const retryableStatuses = new Set([502, 503, 504])
/**
 * The timeout of one fetch attempt, needed because a stalled server keeps its connections open. It exceeds the time that
 * placing an order takes, even if the shopper's home server crashes meanwhile.
 */
const attemptTimeoutMs = 15000
/** The paths of slow requests. They bypass the service worker, which the browser may stop in mid-request. */
const longPaths = /^\/admin\/(export|orders\/export|bulk|import)/

const htmlHeaders = { 'Content-Type': 'text/html; charset=utf-8' }

addEventListener('install', () => void skipWaiting())
addEventListener('activate', (event) => {
  event.waitUntil(Promise.all([clients.claim(), registration.navigationPreload.enable()]))
})
addEventListener('fetch', (event) => {
  if (isRetryable(event.request)) event.respondWith(handleFetch(event))
})

function isRetryable({ url, method, headers, referrer }) {
  const shop = `${location.origin}/`
  // Event streams are not retried here, because the browser reconnects them by itself.
  if (!url.startsWith(shop) || headers.get('accept') === 'text/event-stream') return false
  if (longPaths.test(new URL(url).pathname)) return false
  if (method === 'GET') return true
  // Posts of the shop's own forms are safe to retry: they carry an idempotency key or are idempotent.
  const isForm = headers.get('content-type')?.startsWith('application/x-www-form-urlencoded') === true
  return method === 'POST' && isForm && referrer.startsWith(shop)
}

async function handleFetch(event) {
  const { request, clientId } = event
  const response = await fetchWithRetry(event)
  if (request.mode !== 'navigate') return response ?? Response.error()
  // A response without the Souk-Node header means that another application now serves this origin.
  const isOther = response?.type === 'basic' && response.status < 500 && !response.headers.has('souk-node')
  if (isOther) void registration.unregister()
  if (request.method === 'GET')
    return response ?? new Response(waitingPage, { status: 503, headers: htmlHeaders })
  if (response !== null && response.status < 500) return response
  const page = await clients.get(clientId)
  page?.postMessage({ problem: response === null ? null : await response.text() })
  // A 204 keeps the browser on the current page, with its form input.
  return new Response(null, { status: 204 })
}

/**
 * Fetches with exponential backoff. Returns the first response that is not retryable, otherwise the last one, or null after
 * a network error.
 */
async function fetchWithRetry({ request, preloadResponse }) {
  let endMs = null
  // Navigation preload: the browser has already sent the request while the worker was starting.
  let pending = Promise.resolve(preloadResponse)
  for (let pauseMs = firstPauseMs; ; pauseMs = Math.min(2 * pauseMs, pauseMsMax)) {
    const response = await pending
      .then((early) => early ?? fetchWithTimeout(request.clone()))
      .catch(() => null)
    if (response !== null && !retryableStatuses.has(response.status)) return response
    endMs ??= performance.now() + retryWindowMs
    const retryAfterSeconds = Number(response?.headers.get('retry-after')) || 0
    const waitMs = Math.max(pauseMs, 1000 * retryAfterSeconds)
    if (performance.now() + waitMs > endMs) return response
    pending = new Promise((resolve) => setTimeout(resolve, waitMs))
  }
}

async function fetchWithTimeout(request) {
  const controller = new AbortController()
  const timer = setTimeout(() => controller.abort(), attemptTimeoutMs)
  try {
    return await fetch(request, { signal: controller.signal })
  } finally {
    clearTimeout(timer)
  }
}
