/**
 * The network of a chaos run: loopback with a port per node, or, where permitted, a namespace per node on a
 * bridge. Namespaces allow dropping packets between nodes while clients still reach every node.
 */

import { claimBasePort } from '#test/fixtures/ports.ts'
import { command, commandWithInput } from './abilities.ts'
import { bridgeName, removeOwnResources, runPrefix } from './leftovers.ts'

export type NodeAddress = {
  readonly host: string
  readonly httpPort: number
  readonly p2pPort: number
  /** The command prefix that runs a program in the node's namespace. */
  readonly prefix: readonly string[]
}
/** What a firewall does with the packets of a cut, as rules of nft. */
const verdicts = {
  drop: 'drop',
  reject: 'tcp flags & rst == 0 reject with tcp reset',
  lose: 'numgen random mod 100 < 30 drop',
  'drop-large': 'meta length > 1400 drop',
}
export type CutMode = keyof typeof verdicts
export type Pair = readonly [from: string, to: string]

export interface Network {
  /** The IP address at which nodes reach the test process. */
  readonly clients: string
  /** Allocates the address of node number `index`. */
  place(index: number): Promise<NodeAddress>
  /** Replaces all cuts with `pairs`, which name nodes. */
  cut(pairs: readonly Pair[], mode: CutMode): Promise<void>
  close(): Promise<void>
}

const p2pPortsBeyond = 1_000

export async function loopback(): Promise<Network> {
  const base = await claimBasePort()
  return {
    clients: '127.0.0.1',
    place: (index) =>
      Promise.resolve({
        host: '127.0.0.1',
        httpPort: base.port + index,
        p2pPort: base.port + p2pPortsBeyond + index,
        prefix: [],
      }),
    cut: () => Promise.reject(new Error('partitions need network namespaces')),
    close: () => base.release(),
  }
}

const httpPort = 8_080
const p2pPort = 9_080
/** The last octet of the first node. The bridge, which the clients use, is .1. */
const firstHost = 10

/** Derives a /24 in 10.64.0.0/10 from the process id, so that concurrent runs do not collide. */
function computeSubnet(pid: number): string {
  return `10.${64 + ((pid >> 8) & 63)}.${pid & 255}`
}

export class Namespaces implements Network {
  readonly #subnet = computeSubnet(process.pid)
  readonly #indexes: number[] = []

  get clients(): string {
    return `${this.#subnet}.1`
  }

  static async open(): Promise<Namespaces> {
    const network = new Namespaces()
    await command('ip', 'link', 'add', bridgeName, 'type', 'bridge')
    await command('ip', 'addr', 'add', `${network.#subnet}.1/24`, 'dev', bridgeName)
    await command('ip', 'link', 'set', bridgeName, 'up')
    return network
  }

  #getName(index: number): string {
    return `${runPrefix}${index}`
  }

  #getAddress(index: number): string {
    return `${this.#subnet}.${firstHost + index}`
  }

  async place(index: number): Promise<NodeAddress> {
    const name = this.#getName(index)
    const link = `${bridgeName}n${index}`
    this.#indexes.push(index)
    await command('ip', 'netns', 'add', name)
    await command('ip', 'link', 'add', link, 'type', 'veth', 'peer', 'name', 'eth0', 'netns', name)
    await command('ip', 'link', 'set', link, 'master', bridgeName, 'up')
    const inside = ['netns', 'exec', name, 'ip']
    await command('ip', ...inside, 'addr', 'add', `${this.#getAddress(index)}/24`, 'dev', 'eth0')
    await command('ip', ...inside, 'link', 'set', 'eth0', 'up')
    await command('ip', ...inside, 'link', 'set', 'lo', 'up')
    const table = 'add table inet souk\nadd chain inet souk in { type filter hook input priority 0; }\n'
    await commandWithInput(table, 'ip', 'netns', 'exec', name, 'nft', '-f', '-')
    return {
      host: this.#getAddress(index),
      httpPort,
      p2pPort,
      prefix: ['nsenter', `--net=/var/run/netns/${name}`, '--'],
    }
  }

  async cut(pairs: readonly Pair[], mode: CutMode): Promise<void> {
    const verdict = verdicts[mode]
    await Promise.all(
      this.#indexes.map(async (index) => {
        const rules = pairs
          .filter(([, to]) => to === `n${index}`)
          .map(
            ([from]) =>
              `add rule inet souk in ip saddr ${this.#getAddress(Number(from.slice(1)))} ${verdict}\n`,
          )
        const text = `flush chain inet souk in\n${rules.join('')}`
        await commandWithInput(text, 'ip', 'netns', 'exec', this.#getName(index), 'nft', '-f', '-')
      }),
    )
  }

  async close(): Promise<void> {
    removeOwnResources()
  }
}
