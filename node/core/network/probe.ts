/** A TCP probe for fast crash detection. Only a refused connection proves that no process listens. */

import { connect } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseAddress, type Address, type DnsResolver } from './address.ts'
import type { ProbeResult } from './port.ts'

/**
 * How long a TCP probe of a peer's port may take. On a timeout the result is `unknown`, not a detected crash.
 */
const probeTimeoutMs = 500
/** The multistream-select 1.0 header that every dialer sends first. A live node echoes it. */
const greeting = '\x13/multistream/1.0.0\n'
/**
 * The delay before probing again after a connection reset. A dying process resets connections, then refuses
 * them.
 */
const retryDelayMs = 5

/**
 * Error codes that mean this machine has no route to the address, typically because it lacks that IP version.
 */
const noRouteCodes: ReadonlySet<unknown> = new Set(['ENETUNREACH', 'EADDRNOTAVAIL', 'EAFNOSUPPORT'])

type Attempt = ProbeResult | 'no-route' | 'reset'

/**
 * Probes all IP addresses of the host, since the node may listen on only one. Returns `refused` only if every
 * routable address refuses.
 */
export async function probe(p2p: string, resolver: DnsResolver): Promise<ProbeResult> {
  const deadlineMs = performance.now() + probeTimeoutMs
  const { host: name, port } = parseAddress(p2p)
  const hosts = await Promise.race([resolver.resolve(name), sleep(probeTimeoutMs, [])])
  const results = await Promise.all(hosts.map((host) => probeAddress({ host, port }, deadlineMs)))
  return (
    (['open', 'unresponsive', 'unknown', 'refused'] as const).find((result) => results.includes(result)) ??
    'unknown'
  )
}

/**
 * Probes one IP address. Retries a connection that is accepted and then reset, which indicates a dying
 * process.
 */
async function probeAddress(address: Address, untilMs: number): Promise<ProbeResult | 'no-route'> {
  for (let leftMs = untilMs - performance.now(); leftMs > 0; leftMs = untilMs - performance.now()) {
    const result = await attempt(address, leftMs)
    if (result !== 'reset') return result
    await sleep(retryDelayMs)
  }
  return 'unresponsive'
}

function attempt({ host, port }: Address, timeoutMs: number): Promise<Attempt> {
  return new Promise((resolve) => {
    const socket = connect({ host, port })
    let accepted = false
    const done = (result: Attempt): void => {
      clearTimeout(timeout)
      socket.destroy()
      resolve(result)
    }
    // On a timeout, wait one more event loop iteration before giving up. After this process has stalled,
    // timers run before I/O, so the socket's response may already be waiting.
    const giveUp = (): void => done(accepted ? 'unresponsive' : 'unknown')
    const timeout = setTimeout(() => setImmediate(giveUp), timeoutMs)
    socket.on('connect', () => {
      accepted = true
      socket.write(greeting)
    })
    socket.on('data', () => done('open'))
    socket.on('error', (error: NodeJS.ErrnoException) => {
      // ECONNRESET implies that the port accepted the connection, even if it arrives before 'connect'.
      if (accepted || error.code === 'ECONNRESET') done('reset')
      else if (noRouteCodes.has(error.code)) done('no-route')
      else done(error.code === 'ECONNREFUSED' ? 'refused' : 'unknown')
    })
    socket.on('close', () => done(accepted ? 'reset' : 'unknown'))
  })
}
