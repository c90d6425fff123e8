import { isDiskFull } from '#node/core/sqlite/disk-full.ts'
import type { UserId } from '#util/ids.ts'
import type { CartContext } from './carts-table.ts'
import { guestsMergedRpc } from './messages.ts'

const timeoutMs = 3_000

/**
 * Records that a guest's cart with the content `hash` needs no more work: the account's cart has that content
 * on enough replicas, and it contains no order intent. Marked carts are skipped by background scans.
 */
export type MergeMark = { readonly user: UserId; readonly hash: string }

/**
 * Stores merge marks on all replicas of the guests' carts. A mark refers to a content hash, so it is valid on
 * any node and at any time, and marks can arrive in any order. A lost mark only causes the cart to be loaded
 * or merged again.
 */
export function createMergeMarks({ homes, rpc, selfId, stores }: CartContext) {
  rpc.handle(guestsMergedRpc, async (_from, { marks }) => {
    await store(marks)
    return {}
  })

  async function store(marks: readonly MergeMark[]): Promise<void> {
    try {
      await homes.commit.write(() => {
        for (const { user, hash } of marks) stores.local.carts.setMerged(user, hash)
      })
    } catch (error) {
      // Ignore a full disk: the group commit has already reported it, and a missing mark is harmless.
      if (!isDiskFull(error)) throw error
    }
  }

  return {
    /** Stores up to `cartsPerMessageMax` marks, and sends them once to the other members of the server sets. */
    async publish(marks: readonly MergeMark[]): Promise<void> {
      const deliveries = marks.flatMap((mark) =>
        homes.serverSet(mark.user).map((member) => ({ member, mark })),
      )
      const sent = [...Map.groupBy(deliveries, ({ member }) => member)].map(async ([member, own]) => {
        if (member === selfId || homes.lookup.isKnownDead(member)) return
        await rpc.tryRequest(member, guestsMergedRpc, { marks: own.map(({ mark }) => mark) }, { timeoutMs })
      })
      await Promise.all([store(marks), ...sent])
    },
  }
}

/** The service that `createMergeMarks` returns. */
export type MergeMarks = ReturnType<typeof createMergeMarks>
