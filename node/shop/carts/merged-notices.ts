import type { CartLine } from '#crdt/types.ts'
import type { Clock } from '#util/clock.ts'
import type { VariantId, UserId } from '#util/ids.ts'
import { LruMap } from '#util/lru.ts'

const cartsMax = 10_000
/**
 * After a merge has added items to a cart, cart responses list them so that the shopper can be told. This is
 * how long they stay listed after the first such response, in case that response was lost.
 */
const shownForMs = 10_000

type Notice = { readonly lines: Map<VariantId, number>; firstShownAtMs: number | null }

/** Remembers the items that a merge added to a cart until the shopper has seen them. In memory only. */
export function createMergedNotices(clock: Clock) {
  const notices = new LruMap<UserId, Notice>(cartsMax)

  function current(user: UserId): Notice | null {
    const notice = notices.peek(user)
    if (notice === undefined) return null
    const { firstShownAtMs } = notice
    if (firstShownAtMs === null || clock.monotonicMs() - firstShownAtMs < shownForMs) return notice
    notices.delete(user)
    return null
  }

  return {
    add(user: UserId, additions: readonly CartLine[]): void {
      if (additions.length === 0) return
      const { lines } = current(user) ?? { lines: new Map<VariantId, number>() }
      for (const { variant, quantity } of additions) lines.set(variant, (lines.get(variant) ?? 0) + quantity)
      notices.set(user, { lines, firstShownAtMs: null })
    },

    /** Returns the merged items. `isShown` means that the shopper sees them, which starts their expiry. */
    read(user: UserId, isShown: boolean): CartLine[] {
      const notice = current(user)
      if (notice === null) return []
      if (isShown) notice.firstShownAtMs ??= clock.monotonicMs()
      return [...notice.lines].map(([variant, quantity]) => ({ variant, quantity }))
    },

    delete(user: UserId): void {
      notices.delete(user)
    },
  }
}

/** The service that `createMergedNotices` returns. */
export type MergedNotices = ReturnType<typeof createMergedNotices>
