/** Updates the address that a node announces to its peers when its host gets a new IP address. */

import { isIP } from 'node:net'
import { networkInterfaces } from 'node:os'
import ipaddr from 'ipaddr.js'
import { joinHostPort, splitHostPort } from '#server/flags/flag-values.ts'
import type { NodeFlags } from '#server/flags/flags.ts'
import type { Clock, Logger } from '#util/clock.ts'
import type { NodeConfig } from '#util/node-config.ts'
import { repeatingTask } from '#util/timing.ts'
import { deriveNodeUrl, isWildcard } from './reachable.ts'

const checkIntervalMs = 15_000

/** What a node can find out about its place in the network. */
export type AddressPorts = {
  /** Returns the addresses of the host's interfaces, each with its prefix length, such as `10.0.0.5/24`. */
  readonly listInterfaces: () => readonly string[]
  /** Returns a name's IP addresses, or none. */
  readonly resolve: (name: string) => Promise<readonly string[]>
  /** Returns whether a connection to `HOST:PORT` reaches this node, as through NAT. */
  readonly leadsHere: (address: string) => Promise<boolean>
}

/** Implements `AddressPorts.listInterfaces`. */
export function listInterfaces(): string[] {
  return Object.values(networkInterfaces()).flatMap((all = []) => all.flatMap(({ cidr }) => cidr ?? []))
}

/**
 * Provides the `NodeConfig` of a running node, and updates the addresses in it when the host's IP address
 * changes.
 */
export class OwnAddress {
  /**
   * The node's configuration, with getters for the current `p2p` and `nodeUrl`. The node updates its member
   * record whenever they change.
   */
  readonly nodeConfig: NodeConfig
  readonly #flags: NodeFlags
  readonly #ports: AddressPorts
  #current: string

  constructor(flags: NodeFlags, ports: AddressPorts) {
    this.#flags = flags
    this.#ports = ports
    this.#current = flags.nodeConfig.p2p
    const readP2p = (): string => this.#current
    const { host, port } = flags.adminHttp ?? flags.http
    this.nodeConfig = {
      ...flags.nodeConfig,
      get p2p() {
        return readP2p()
      },
      get nodeUrl() {
        if (readP2p() === flags.nodeConfig.p2p) return flags.nodeConfig.nodeUrl
        return flags.nodeUrl ?? deriveNodeUrl(joinHostPort(host, port), readP2p())
      },
    }
  }

  /**
   * Checks the address now, and every 15 seconds. It does nothing if the node announces a host name, which
   * DNS keeps current, or listens on one specific address.
   */
  start(context: { readonly clock: Clock; readonly logger: Logger }): void {
    const { nodeConfig, p2pListen } = this.#flags
    if (isIP(splitHostPort(nodeConfig.p2p).host) === 0 || !isWildcard(p2pListen)) return
    const failure = 'could not check the address of this host'
    const check = (): Promise<void> => this.check(context.logger)
    void check()
      .catch((error: unknown) => context.logger.error({ error: String(error) }, failure))
      .then(() => repeatingTask(context, checkIntervalMs, check, failure))
  }

  /**
   * Switches to another address if the announced one no longer belongs to this host, and the host has another
   * of the same kind, such as a private IPv4 address.
   */
  async check(logger: Logger): Promise<void> {
    const found = await this.#find()
    if (found === null || found === this.#current) return
    logger.warn({ from: this.#current, to: found }, 'the IP address of this host has changed')
    this.#current = found
  }

  async #find(): Promise<string | null> {
    const { leadsHere, resolve } = this.#ports
    const { https, nodeConfig } = this.#flags
    const { host, port } = splitHostPort(nodeConfig.p2p)
    const given = ipaddr.parse(host)
    // Consider only addresses of the same family and range, so that a private address never replaces a public
    // one or the reverse. A public address may be right even if this host can't reach itself through it,
    // because some NATs don't route back inside.
    const isAlike = (other: typeof given): boolean =>
      other.kind() === given.kind() && other.range() === given.range()
    const interfaces = this.#ports.listInterfaces().map((cidr) => ipaddr.parseCIDR(cidr))
    const findOwn = async (hosts: readonly string[]): Promise<string | null> => {
      for (const one of new Set(hosts)) {
        const parsed = ipaddr.parse(one)
        const address = joinHostPort(one, port)
        const isLocal = interfaces.some(([own]) => own.toString() === parsed.toString())
        if (isAlike(parsed) && (isLocal || (await leadsHere(address)))) return address
      }
      return null
    }
    const neighbors = interfaces.filter((network) => isAlike(network[0]) && given.match(network))
    return (
      (await findOwn([host, splitHostPort(this.#current).host])) ??
      (await findOwn(neighbors.map(([own]) => own.toString()))) ??
      (await findOwn(https === null ? [] : await resolve(https.name)))
    )
  }
}
