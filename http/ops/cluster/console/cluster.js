/**
 * Refreshes the cluster status page on events. If the serving node fails, redirects to another node's page.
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

async function failOverIfNeeded() {
  const isUnresponsive = performance.now() - lastResponseAtMs > unresponsiveAfterMs
  if (failures > failuresMax || isUnresponsive) {
    const urls = [...document.querySelectorAll('[data-url]')].flatMap(({ dataset }) => dataset.url ?? [])
    const others = urls.filter((url) => url !== location.origin)
    // Probe the node that served this page first: it may only seem silent because the browser suspended this
    // tab.
    const own = probe(location.origin)
    const other = await own.catch(() => Promise.any(others.map(probe))).catch(() => location.origin)
    if (other !== location.origin) return location.replace(`${other}/cluster`)
  }
  setTimeout(() => void failOverIfNeeded(), 1000)
}

document.addEventListener('htmx:after:request', ({ detail }) => {
  if (/** @type {HtmxResponse} */ (detail.ctx.response).status < 400) lastResponseAtMs = performance.now()
})
listen()
setInterval(refresh, refreshMs)
void failOverIfNeeded()
