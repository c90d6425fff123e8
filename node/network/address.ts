/** `host:port` as operators write it, what libp2p and node:net make of it, and the hosts behind a name. */
import { lookup } from 'node:dns/promises'
import { isIP, isIPv4, isIPv6 } from 'node:net'
import { multiaddr } from '@multiformats/multiaddr'
import type { Multiaddr } from '@multiformats/multiaddr'
import { Fault } from '../kit/faults.ts'
import type { Clock } from '../kit/clock.ts'
import type { MemberId } from '../kit/ids.ts'

export type Address = { readonly host: string; readonly port: number }

const hostNamePattern = /^(?!-)[A-Za-z0-9._-]{1,253}$/

/** Takes `1.2.3.4:9080`, `[::1]:9080` and `name:9080`. Fault `invalid-request`. */
export function parseAddress(text: string): Address {
  const colon = text.lastIndexOf(':')
  const bracketed = text.slice(0, Math.max(0, colon))
  const host = /^\[.*\]$/.test(bracketed) ? bracketed.slice(1, -1) : bracketed
  const digits = text.slice(colon + 1)
  const port = /^\d{1,5}$/.test(digits) ? Number(digits) : Number.NaN
  const known = isIPv4(host) || isIPv6(host) || (!bracketed.startsWith('[') && hostNamePattern.test(host))
  if (!known || !(port <= 65_535))
    throw new Fault('invalid-request', `not an address host:port: ${text.slice(0, 300)}`)
  return { host, port }
}

/** With `peer`, a dial succeeds only when that peer answers. */
export function toMultiaddr(p2p: string, peer: MemberId | null = null): Multiaddr {
  const { host, port } = parseAddress(p2p)
  const family = isIPv4(host) ? 'ip4' : isIPv6(host) ? 'ip6' : 'dns'
  return multiaddr(`/${family}/${host}/tcp/${port}${peer === null ? '' : `/p2p/${peer}`}`)
}

/** The origin of a connection: its own address, and the host that it shares with others. */
export function originOf(address: Multiaddr): { readonly address: string; readonly host: string } {
  const [, family = '', host = '', protocol = '', port = ''] = address.toString().split('/')
  return { address: `${family}/${host}/${protocol}/${port}`, host }
}

/** The system's reason why an address can't be listened at. libp2p buries it among the stacks of all attempts. */
export function listenProblem(error: unknown): string {
  const text = String(error)
  return /\bE[A-Z]{3,}: [^\n]+/.exec(text)?.[0] ?? (text.split('\n', 1)[0] as string)
}

/**
 * The system has four threads for this, and for passwords and files. A name server that does not answer holds each of them for many
 * seconds.
 */
const lookupsRunningMax = 2
/** A caller that has waited for an answer can dial with it, without asking again. */
const answerLifeMs = 10_000

export type Lookup = (
  host: string,
  options: { readonly all: true },
) => Promise<readonly { readonly address: string; readonly family: number }[]>

export class Names {
  readonly #clock: Pick<Clock, 'timer'>
  readonly #lookUp: Lookup
  /** Answers that are on their way, or fresh. */
  readonly #answers = new Map<string, Promise<readonly string[]>>()
  readonly #waiting: (() => void)[] = []
  #running = 0

  constructor(clock: Pick<Clock, 'timer'>, lookUp: Lookup = lookup) {
    this.#clock = clock
    this.#lookUp = lookUp
  }

  /** Returns the IP addresses of a host, IPv4 first; none if the name does not resolve. */
  find(host: string): Promise<readonly string[]> {
    if (isIP(host) !== 0) return Promise.resolve([host])
    const known = this.#answers.get(host)
    if (known !== undefined) return known
    const answer = this.#ask(host)
    this.#answers.set(host, answer)
    void answer.then((found) =>
      this.#clock.timer(found.length === 0 ? 0 : answerLifeMs, () => this.#answers.delete(host)),
    )
    return answer
  }

  async #ask(host: string): Promise<readonly string[]> {
    if (this.#running === lookupsRunningMax) await new Promise<void>((resolve) => this.#waiting.push(resolve))
    else this.#running += 1
    try {
      const found = await this.#lookUp(host, { all: true })
      const addresses = found
        .toSorted((one, other) => one.family - other.family)
        .map(({ address }) => address)
      // A link-local address is of no use without its interface. macOS has one for `localhost`.
      return [...new Set(addresses)].filter((address) => !address.startsWith('fe80:'))
    } catch {
      return []
    } finally {
      // The place goes to the next one.
      const next = this.#waiting.shift()
      if (next === undefined) this.#running -= 1
      else next()
    }
  }
}

/** Returns `host:port`, with an IPv6 address in brackets. */
export function formatAddress(host: string, port: number): string {
  return isIPv6(host) ? `[${host}]:${port}` : `${host}:${port}`
}

/** All nodes behind an address (`Transport.resolve`). */
export async function resolveAll(p2p: string, names: Names): Promise<readonly string[]> {
  const { host, port } = parseAddress(p2p)
  const found = await names.find(host)
  // A machine with an IPv4 and an IPv6 address is one node, so only one family counts.
  const hosts = found.filter((one) => isIP(one) === isIP(found[0] ?? ''))
  // A name that stands for one node is a better address than where that node is today.
  return hosts.length === 1 ? [p2p] : hosts.map((one) => formatAddress(one, port))
}

/** Where to dial, within the time of the signal. Throws when nobody knows the host. */
export async function dialled(
  p2p: string,
  peer: MemberId | null,
  names: Names,
  signal: AbortSignal,
): Promise<Multiaddr[]> {
  const { host, port } = parseAddress(p2p)
  const isOver = new Promise<never>((_, reject) => {
    signal.addEventListener('abort', () => reject(new Error('its name server does not answer')), {
      once: true,
    })
  })
  const hosts = await Promise.race([names.find(host), isOver])
  if (hosts.length === 0) throw new Error(`nobody knows a host ${host}`)
  return hosts.map((one) => toMultiaddr(formatAddress(one, port), peer))
}
