/**
 * Refreshes the console on cluster events. If its node becomes unreachable, it redirects to the console of another node.
 */
const refreshMs = 5000
/** Coalesces a burst of events into one refresh. */
const coalesceMs = 300
const reconnectDelayMs = 500
/**
 * The reconnect failures tolerated before the page looks for another node: enough to ride out a quick restart, or a load
 * balancer's failover.
 */
const failuresMax = 2
/**
 * After this long without a successful response, the page looks for another node. A stalled node keeps its connections
 * open, so only a timeout detects it.
 */
const unresponsiveAfterMs = 12_000
const probeTimeoutMs = 1500

let refreshing = null
let failures = 0
let lastResponseAtMs = performance.now()

function refresh() {
  refreshing = null
  document.getElementById('cluster').dispatchEvent(new Event('refresh'))
}

function listen() {
  // The stream begins with the newest event.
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
 * Resolves to `url` if a node responds there. It probes with an image, the only cross-origin request that the CSP allows.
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
    const urls = [...document.querySelectorAll('[data-url]')].map(({ dataset }) => dataset.url)
    const others = urls.filter((url) => url !== location.origin)
    // Probe the current node first: it may only seem silent because the browser suspended this tab.
    const own = probe(location.origin)
    const other = await own.catch(() => Promise.any(others.map(probe))).catch(() => location.origin)
    if (other !== location.origin) return location.replace(`${other}/cluster`)
  }
  setTimeout(() => void failOverIfNeeded(), 1000)
}

document.addEventListener('htmx:after:request', ({ detail }) => {
  if (detail.ctx.response.status < 400) lastResponseAtMs = performance.now()
})
listen()
setInterval(refresh, refreshMs)
void failOverIfNeeded()
