/** Asks a port whether a process listens there. Only a refusal proves that none does. */
import { connect } from 'node:net'
import type { ProbeResult } from './port.ts'
import { parseAddress } from './address.ts'
import type { Address, Names } from './address.ts'

/** A machine that does not answer in time may be alive. Then the voters' election timeout decides. */
const probeTimeoutMs = 500
/** multistream-select 1.0, with which every dialler begins; a living node answers with the same. */
const greeting = '\x13/multistream/1.0.0\n'
/** A process that is being killed closes its connections a moment before its port. */
const againDelayMs = 5

/** This machine has no route for the address, typically because it lacks that IP version. */
const noRouteCodes: ReadonlySet<unknown> = new Set(['ENETUNREACH', 'EADDRNOTAVAIL', 'EAFNOSUPPORT'])

type Attempt = 'refused' | 'no-route' | 'unreachable' | 'greeted' | 'broken' | 'silent'

/** Probes every address of the host, because the node may listen at only one. `refused`: all that this machine can route to refuse. */
export async function probe(p2p: string, names: Names): Promise<ProbeResult> {
  const untilMs = performance.now() + probeTimeoutMs
  const { host: name, port } = parseAddress(p2p)
  const isOver = new Promise<[]>((resolve) => setTimeout(resolve, probeTimeoutMs, []))
  const hosts = await Promise.race([names.find(name), isOver])
  const results = await Promise.all(hosts.map((host) => probeAddress({ host, port }, untilMs)))
  return (['open', 'unknown', 'refused'] as const).find((result) => results.includes(result)) ?? 'unknown'
}

/**
 * A living node answers a greeting. A connection that is accepted and broken without an answer is a process in the
 * middle of dying, so the port is tried again.
 */
async function probeAddress(address: Address, untilMs: number): Promise<ProbeResult | 'no-route'> {
  for (;;) {
    const leftMs = untilMs - performance.now()
    if (leftMs <= 0) return 'open'
    const result = await attempt(address, leftMs)
    switch (result) {
      case 'refused':
      case 'no-route':
        return result
      case 'unreachable':
        return 'unknown'
      case 'greeted':
      case 'silent':
        return 'open'
      case 'broken':
        await new Promise((resolve) => setTimeout(resolve, againDelayMs))
        break
      default: {
        const never: never = result
        return never
      }
    }
  }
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
    const timeout = setTimeout(() => done(accepted ? 'silent' : 'unreachable'), timeoutMs)
    socket.on('connect', () => {
      accepted = true
      socket.write(greeting)
    })
    socket.on('data', () => done('greeted'))
    socket.on('error', (error: NodeJS.ErrnoException) => {
      // A reset comes from a port that had just accepted, even when it is seen before 'connect' is.
      if (accepted || error.code === 'ECONNRESET') done('broken')
      else if (noRouteCodes.has(error.code)) done('no-route')
      else done(error.code === 'ECONNREFUSED' ? 'refused' : 'unreachable')
    })
    socket.on('close', () => done(accepted ? 'broken' : 'unreachable'))
  })
}
