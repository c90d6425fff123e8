import { z } from 'zod'
import { askPeers } from '#node/core/ask-peers.ts'
import type { Core } from '#node/core/core.ts'
import { rpc } from '#node/core/network/messages.ts'
import { hourMs } from '#util/durations.ts'
import { LruMap } from '#util/lru.ts'
import { brokenLinkSchema, brokenPathLengthMax, type BrokenLink } from './redirect.ts'

/**
 * The size limit of each of the two caches: the paths requested by one visitor, and the paths requested by
 * several.
 */
const pathsMax = 1_000
/** The maximum number of new 404 paths that a node starts counting for one visitor per hour. */
export const pathsPerVisitorMax = 30
const visitorsMax = 10_000
/**
 * How many recent visitors are remembered per path. A visitor is counted again for a path only after this
 * many other visitors.
 */
const recentVisitorsMax = 8

/** Asks a cluster member for the 404 paths that it has counted. */
export const brokenLinksRpc = rpc('broken-links', {
  request: z.object({}),
  response: z.object({ items: z.array(brokenLinkSchema).max(2 * pathsMax) }),
})

type Count = BrokenLink & { recent: string[] }

function byFrequency(one: BrokenLink, other: BrokenLink): number {
  return other.visitors - one.visitors || other.requests - one.requests
}

/**
 * Counts the paths that returned 404, in memory. It is a segmented LRU cache: a path is on probation until a
 * second visitor requests it. So the many paths that a single scanner tries can't evict a broken link that
 * real visitors follow.
 */
export function createBrokenLinkService(core: Core) {
  const { clock, rpc } = core
  const onProbation = new Map<string, Count>()
  const confirmed = new Map<string, Count>()
  const added = new LruMap<string, { hour: number; count: number }>(visitorsMax)
  rpc.handle(brokenLinksRpc, async () => ({ items: listOwn() }))

  function admit(path: string, visitor: string): Count | null {
    const hour = Math.floor(clock.monotonicMs() / hourMs)
    const before = added.get(visitor)
    const count = before?.hour === hour ? before.count : 0
    if (count >= pathsPerVisitorMax || path.length > brokenPathLengthMax) return null
    added.set(visitor, { hour, count: count + 1 })
    // Copy the path through a Buffer. V8 stores a substring as a pointer into the original string, which
    // would keep the whole URL in memory.
    return { path: Buffer.from(path).toString(), visitors: 0, requests: 0, recent: [] }
  }

  function listOwn(): BrokenLink[] {
    const counts = [...confirmed.values(), ...onProbation.values()]
    return counts.map(({ path, visitors, requests }) => ({ path, visitors, requests }))
  }

  return {
    /** Counts a request. `visitor` is a keyed hash of its IP address, and never leaves the node. */
    count(path: string, visitor: string): void {
      const count = confirmed.get(path) ?? onProbation.get(path) ?? admit(path, visitor)
      if (count === null) return
      count.requests += 1
      if (count.recent.includes(visitor)) return
      count.visitors += 1
      count.recent = [visitor, ...count.recent.slice(0, recentVisitorsMax - 1)]
      onProbation.delete(path)
      confirmed.delete(path)
      const counts = count.visitors > 1 ? confirmed : onProbation
      counts.set(count.path, count)
      if (counts.size > pathsMax) counts.delete(counts.keys().next().value!)
    },

    /**
     * Returns the broken links of the whole cluster, with the most visitors first. It adds up the counts of all
     * members that respond.
     */
    async list(): Promise<BrokenLink[]> {
      const sums = new Map(listOwn().map((item) => [item.path, item]))
      const responses = await askPeers(core, brokenLinksRpc, {})
      for (const { path, visitors, requests } of responses.flatMap((response) => response?.items ?? [])) {
        const sum = sums.getOrInsert(path, { path, visitors: 0, requests: 0 })
        sum.visitors += visitors
        sum.requests += requests
      }
      return [...sums.values()].sort(byFrequency)
    },
  }
}
