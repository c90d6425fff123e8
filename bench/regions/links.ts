/** Wide-area links between the nodes of one machine. */

import { once } from 'node:events'
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net'
import type { Variables } from '#bench/cluster.ts'

/** The round trips between the three regions. */
export const roundTripsMs = { ab: 40, bc: 120, ac: 150 }

/** Returns the region of the node at a position: n1 is in a, n2 in b, n3 in c, n4 in a, and so on. */
export function getZone(position: number): string {
  return 'abc'.charAt(position % 3)
}

function forward(from: Socket, to: Socket, delayMs: number): void {
  from.setNoDelay(true)
  from.on('data', (bytes) => setTimeout(() => to.write(bytes), delayMs))
  from.on('close', () => setTimeout(() => to.destroy(), delayMs))
  from.on('error', () => from.destroy())
}

/**
 * Starts a proxy for each pair of nodes in different regions. `env` makes the launcher's nodes use them.
 * `getPort` returns the p2p port of the node at a position.
 */
export async function startLinks(nodes: number, getPort: (position: number) => number) {
  const servers: Server[] = []
  const layout: Record<string, object> = {}
  for (let from = 0; from < nodes; from += 1) {
    const proxies: Record<number, number> = {}
    for (let to = 0; to < nodes; to += 1) {
      if (getZone(from) === getZone(to)) continue
      const pair = [getZone(from), getZone(to)].sort().join('') as keyof typeof roundTripsMs
      const server = createServer((near) => {
        const far = connect(getPort(to), '127.0.0.1')
        forward(near, far, roundTripsMs[pair] / 2)
        forward(far, near, roundTripsMs[pair] / 2)
      })
      servers.push(server)
      await once(server.listen(0, '127.0.0.1'), 'listening')
      proxies[to - from] = (server.address() as AddressInfo).port
    }
    layout[`n${from + 1}`] = { zone: getZone(from), proxies }
  }
  const env: Variables = {
    BENCH_REGIONS: JSON.stringify(layout),
    NODE_OPTIONS: `--import=${import.meta.resolve('./preload.mjs')}`,
  }
  return { env, [Symbol.dispose]: () => servers.forEach((server) => server.close()) }
}
