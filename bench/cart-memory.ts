import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { CartDocument, newLineage, writerId } from '../crdt/cart.ts'
import { SessionTokens } from '../http/security/tokens.ts'
import { openStores } from '../node/core/state/databases.ts'
import { Keyring } from '../node/process/keyring.ts'
import type { CartRow } from '../node/shop/carts/carts-table.ts'
import { application } from '../node/shop/modules.ts'
import { createGuestId, createIncarnationId, type MemberId, type UserId } from '../node/util/ids.ts'
import { getClusterFiles } from '../scripts/cluster/directory.ts'
import type { TestCluster } from '../test/fixtures/real-cluster.ts'
import {
  addLamp,
  benchmark,
  load,
  onCluster,
  getPids,
  putLamp,
  repeat,
  residentMib,
  skus,
} from './harness.ts'
import { median } from './report.ts'

const linesPerCart = 4
const rowsPerTransaction = 2_000
const connections = 16
/** Rounds that fill the caches, the largest of which holds 20,000 users. */
const warmUpRounds = 3

function createCartRow(user: UserId, number: number): Pick<CartRow, 'user' | 'state' | 'hash'> {
  const document = CartDocument.create({ clientId: number + 1, lineage: newLineage(randomBytes(12)) })
  const writer = writerId(user, 'seed', 0)
  for (let line = 0; line < linesPerCart; line += 1) {
    const sku = skus[(number + line) % skus.length] as (typeof skus)[number]
    document.edit({ kind: 'add', sku, quantity: 1 }, writer)
  }
  return { user, state: document.encode(), hash: document.contentHash() }
}

/** Writes `count` carts directly to every node's database. Each node is the home server of a third of them. */
function seed(directories: readonly string[], count: number): UserId[] {
  const createIdentity = (): never => {
    throw new Error('the node has no databases')
  }
  const nodes = directories.map((place) =>
    openStores(place, {
      application,
      createIdentity,
      createIncarnationId: () => createIncarnationId(randomBytes(16)),
    }),
  )
  const ids = nodes.map(({ log }) => log.identity().memberId)
  const nowMs = Date.now()
  const users = Array.from({ length: count }, () => createGuestId(nowMs, randomBytes(12)))
  for (let from = 0; from < count; from += rowsPerTransaction) {
    const some = users.slice(from, from + rowsPerTransaction)
    const carts = some.map((user, index) => createCartRow(user, from + index))
    for (const [position, { local }] of nodes.entries())
      local.transaction(() => {
        for (const [index, cart] of carts.entries()) {
          const others = ids.filter((id) => id !== ids[position])
          const delivered = Object.fromEntries(others.map((id) => [id, cart.hash]))
          local.carts.put({ ...cart, delivered, isUnfinished: false })
          const record = { epoch: 1, home: ids[(from + index) % ids.length] as MemberId }
          local.records.put({ user: cart.user, record, lastActiveAtMs: nowMs })
        }
      })
  }
  for (const stores of nodes) stores.close()
  return users
}

/** Returns each node's resident memory after each round of random cart additions. */
async function measureMemory(
  cluster: TestCluster,
  names: readonly string[],
  users: readonly UserId[],
  { rounds, requests: count }: { rounds: number; requests: number },
): Promise<number[][]> {
  const keyring = new Keyring(readFileSync(getClusterFiles(cluster.directory).secret, 'utf8'))
  const tokens = new SessionTokens(
    keyring,
    () => Date.now(),
    () => '',
  )
  const pids = [...(await getPids(cluster)).values()]
  let number = 0
  return await repeat(rounds, async () => {
    await load(connections, { count }, async () => {
      number += 1
      const index = (number * 7_919) % users.length
      const authorization = `Bearer ${tokens.issue(users[index] as UserId, 0).token}`
      await addLamp({ authorization, home: cluster.url(names[index % names.length] as string) }, number)
    })
    return pids.map(residentMib)
  })
}

/** Measures memory with many carts. Carts live on disk, so memory must not grow with their number. */
export const cartMemory = benchmark({
  title: 'Many carts on each of three nodes',
  options: { carts: 100_000, starts: 5, rounds: 8, requests: 5_000 },
  quick: { carts: 1_000, starts: 1, rounds: 4, requests: 200 },
  minutesMax: 30,
  async run(report, { carts, starts, ...load }) {
    await onCluster({ nodes: 3 }, async (cluster, names) => {
      await putLamp(cluster)
      for (const name of names) await cluster.command('stop', name)
      const directories = names.map((name) => join(cluster.directory, name))
      const users = seed(directories, carts)
      // Restart all at once: a lone voter cannot confirm the catalog version.
      await Promise.all(names.map((name) => cluster.restart(name)))
      const startsMs = await repeat(starts, async (start) => {
        const name = names[start % names.length] as string
        await cluster.crash(name)
        const startedMs = performance.now()
        await cluster.restart(name)
        return performance.now() - startedMs
      })
      const memory = await measureMemory(cluster, names, users, load)
      const [warm, last] = [memory[warmUpRounds - 1] as number[], memory.at(-1) as number[]]
      const growth = last.map((each) => (each / median(warm) - 1) * 100)
      const additions = (load.rounds - warmUpRounds) * load.requests
      report.add('from the start of a process until it is ready', 'ms', startsMs, {
        target: { below: 3_000 },
      })
      report.add('memory of a node after warm-up', 'MB', warm)
      report.add('memory of a node at the end', 'MB', last)
      // Below the normal variation between two garbage collections.
      report.add(`growth by ${additions} more additions`, '%', growth, { target: { below: 10 } })
      report.note(`Megabytes by round: ${memory.map((each) => Math.round(median(each))).join(', ')}.`)
    })
  },
})
