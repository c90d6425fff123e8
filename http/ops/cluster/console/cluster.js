/**
 * Refreshes the cluster status page on events. If the serving node fails, redirects to another node's page.
 * If no node responds, says so, and marks what the page shows as old.
 */
const refreshMs = 5000
/** How long a refresh is delayed, so that a burst of events causes only one refresh. */
const coalesceMs = 300
const reconnectDelayMs = 500
/**
 * How many failed reconnects of the event stream the page tolerates before it looks for another node. That is
 * enough for a quick node restart or a load balancer's failover.
 */
const failuresMax = 2
/**
 * After this long without a successful response, the page looks for another node. A stalled node keeps its
 * connections open, so only a timeout detects it.
 */
const unresponsiveAfterMs = 12_000
const probeTimeoutMs = 1500

/** @type {number | null} */
let refreshing = null
let failures = 0
let lastResponseAtMs = performance.now()
let lastResponseAt = new Date()
let hasRefreshFailed = false
const oldNotice = Object.assign(document.createElement('div'), {
  id: 'old-state',
  className: 'condition waiting',
  role: 'alert',
})

function refresh() {
  refreshing = null
  document.getElementById('cluster')?.dispatchEvent(new Event('refresh'))
}

function listen() {
  // `limit=1` makes the stream replay only the newest past event before it sends live events.
  const source = new EventSource('/api/cluster/events?limit=1')
  source.addEventListener('open', () => void (failures = 0))
  source.addEventListener('event', () => void (refreshing ??= setTimeout(refresh, coalesceMs)))
  source.addEventListener('error', () => {
    source.close()
    failures += 1
    setTimeout(listen, reconnectDelayMs)
  })
}

/**
 * Resolves to `url` if a node responds there. It probes by loading an image, because the Content Security
 * Policy allows no other cross-origin request.
 * @param {string} url
 * @returns {Promise<string>}
 */
function probe(url) {
  return new Promise((resolve, reject) => {
    const image = new Image()
    image.onload = () => resolve(url)
    image.onerror = reject
    setTimeout(reject, probeTimeoutMs)
    image.src = `${url}/assets/souk.svg?at=${Date.now()}`
  })
}

/**
 * Says above the page that it shows an old state, and why. The style sheet then grays that state out.
 * @param {string} headline
 * @param {string} advice
 */
function markAsOld(headline, advice) {
  if (oldNotice.isConnected && oldNotice.firstChild?.textContent === headline) return
  const time = `${lastResponseAt.toISOString().slice(0, 19).replace('T', ' ')} UTC`
  const state = `Below is the last known state, from ${time}. This page keeps trying.`
  oldNotice.replaceChildren(createText('h1', headline), createText('p', advice), createText('p', state))
  document.getElementById('cluster')?.before(oldNotice)
}

/**
 * @param {string} tag
 * @param {string} textContent
 */
function createText(tag, textContent) {
  return Object.assign(document.createElement(tag), { textContent })
}

/**
 * Returns the URL of a node that responds, or null if none does.
 * @returns {Promise<string | null>}
 */
function findNode() {
  const urls = [...document.querySelectorAll('[data-url]')].flatMap(({ dataset }) => dataset.url ?? [])
  const others = urls.filter((url) => url !== location.origin)
  // Probe the node that served this page first: it may only seem silent because the browser suspended this
  // tab.
  return probe(location.origin)
    .catch(() => Promise.any(others.map(probe)))
    .catch(() => null)
}

async function failOverIfNeeded() {
  const seenAtMs = lastResponseAtMs
  const isUnresponsive = performance.now() - seenAtMs > unresponsiveAfterMs
  if (failures > failuresMax || isUnresponsive) {
    const url = await findNode()
    if (url !== null && url !== location.origin) return location.replace(`${url}/cluster`)
    // A refresh that has succeeded during the probes is newer than their result.
    if (lastResponseAtMs === seenAtMs) {
      if (url === null)
        markAsOld('No node responds.', 'Either all nodes are down, or this browser can’t reach them.')
      else if (hasRefreshFailed)
        markAsOld('This page is out of date.', 'Its node responds, but not with the state of the cluster.')
    }
  }
  setTimeout(() => void failOverIfNeeded(), 1000)
}

// Keep a failed refresh from the layout's script, whose notice is meant for forms.
for (const type of ['htmx:error', 'htmx:response:error'])
  document.addEventListener(
    type,
    (event) => {
      event.stopImmediatePropagation()
      hasRefreshFailed = true
    },
    { capture: true },
  )
document.addEventListener('htmx:after:request', ({ detail }) => {
  if (/** @type {HtmxResponse} */ (detail.ctx.response).status >= 400) return
  lastResponseAtMs = performance.now()
  lastResponseAt = new Date()
  hasRefreshFailed = false
  oldNotice.remove()
})
listen()
setInterval(refresh, refreshMs)
void failOverIfNeeded()
