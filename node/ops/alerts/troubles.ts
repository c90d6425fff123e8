/**
 * Decides which troubles (health issues) have lasted long enough for an alert, and which have ended. The
 * caller passes in the elapsed time, so this file reads no clock.
 */

import type { HealthIssue } from '#node/ops/monitoring/health.ts'
import { isTroubleKind, troubleKinds } from '#util/trouble-kinds.ts'
import { toExcerpt } from '#util/unicode.ts'
import { troublesMax, troubleTextLengthMax, type Trouble } from './messages.ts'

/**
 * Maps related kinds of health issue to one key, so that they count as the same trouble. For example, one
 * member may see a node as `silent` and another as `dead`, and the kind may change over time.
 */
const families: { readonly [kind in HealthIssue['kind']]?: string } = {
  'storage-failed': 'down',
  dead: 'down',
  silent: 'down',
  stopped: 'down',
  'backup-repaired': 'backup-damaged',
}
/**
 * The key of whichever health issue currently prevents the shop from committing orders. All such issues share
 * this key, except for a hold (see `holdKey`).
 */
export const waitingKey = 'waiting'
/**
 * The key of the trouble that the shop is on hold (it elects no primary until `souk recover` is run). A hold
 * never ends by itself, so its alert doesn't wait for `--alert-after`.
 */
export const holdKey = 'on-hold'
/** A trouble of severity `info` must last this many times `--alert-after` before it causes an alert. */
const slowFactor = 6
/**
 * A trouble (health issue) counts as flapping once it has come back often enough to reach the alert threshold
 * this many times. It then counts as ended only after it has been absent for `flappingFactor` times
 * `--alert-after`.
 */
const flappingCountMin = 3
const flappingFactor = 12

function join(texts: readonly (string | null)[]): string {
  const joined = [...new Set(texts.filter((text) => text !== null))].join(' ')
  return toExcerpt(joined, troubleTextLengthMax)
}

/**
 * Splits health issues into one trouble per affected node. Otherwise the short outages of different nodes
 * during a rolling restart would add up to one long outage. `isWaiting` means that the first issue blocks
 * orders.
 */
export function toTroubles(issues: readonly HealthIssue[], isWaiting: boolean, seenBy: string): Trouble[] {
  const keyed = issues.flatMap((issue, position) => {
    if (position === 0 && isWaiting) return [{ key: issue.kind === holdKey ? holdKey : waitingKey, issue }]
    // Skip the issue that alert emails are failing, because it can't be reported by email.
    if (issue.kind === 'alerts-failing') return []
    const family = families[issue.kind] ?? issue.kind
    if (issue.subject !== undefined) return [{ key: `${family} ${issue.subject}`, issue }]
    if (issue.nodes.length === 0) return [{ key: family, issue }]
    return issue.nodes.map((node) => ({ key: `${family} ${node}`, issue }))
  })
  return [...Map.groupBy(keyed, ({ key }) => key)].slice(0, troublesMax).map(([key, same]) => ({
    key,
    sentence: join(same.map(({ issue }) => issue.sentence)),
    remedy: join(same.map(({ issue }) => issue.remedy)) || null,
    seenBy,
  }))
}

type Entry = {
  /**
   * Grows by the elapsed time while the trouble is present, and falls half as fast while it is absent. When
   * the score reaches the alert threshold, `hasLasted` is set and an alert is due.
   */
  scoreMs: number
  /** The time since the trouble began, which is when its score was last 0. */
  ageMs: number
  /** The time since the trouble was last present. */
  quietMs: number
  hasLasted: boolean
  isOpen: boolean
  lastedCount: number
}

/**
 * Tracks, by key, how long each trouble has been present or absent.
 *
 * `afterMs` is how long a trouble must be present before it counts as lasting, and how long it must be absent
 * before it counts as ended.
 */
export function createTroubleTracker(afterMs: number) {
  const entries = new Map<string, Entry>()

  function getThresholdMs(key: string): number {
    if (key === holdKey) return 1
    const [kind = ''] = key.split(' ')
    return afterMs * (isTroubleKind(kind) && troubleKinds[kind].severity === 'info' ? slowFactor : 1)
  }

  return {
    /**
     * Records which troubles (health issues) were present during the last `elapsedMs`. `open` has the keys of
     * the troubles that the latest alert email lists as unresolved. Those are tracked even while they are
     * absent.
     */
    observe(present: ReadonlySet<string>, open: readonly string[], elapsedMs: number): void {
      for (const [key, entry] of entries) {
        const thresholdMs = getThresholdMs(key)
        // Restart the timing of a health issue if the latest alert email no longer lists it as unresolved.
        // For example, during a network partition each group of nodes writes its own emails. Afterward, this
        // node may adopt another group's email that doesn't list the issue. Without the reset, the owners
        // would be alerted about the same issue again at once.
        if (entry.isOpen && !open.includes(key)) Object.assign(entry, { scoreMs: 0, hasLasted: false })
        entry.isOpen = open.includes(key)
        entry.ageMs = entry.scoreMs === 0 && !entry.hasLasted ? elapsedMs : entry.ageMs + elapsedMs
        entry.quietMs = present.has(key) ? 0 : entry.quietMs + elapsedMs
        const scoreMs = entry.scoreMs + (present.has(key) ? elapsedMs : -elapsedMs / 2)
        entry.scoreMs = Math.max(0, Math.min(thresholdMs, scoreMs))
        if (entry.scoreMs === thresholdMs && !entry.hasLasted)
          Object.assign(entry, { hasLasted: true, lastedCount: entry.lastedCount + 1 })
        if (entry.quietMs >= afterMs) Object.assign(entry, { scoreMs: 0, hasLasted: false })
        if (entry.quietMs >= flappingFactor * afterMs && !entry.isOpen) entries.delete(key)
      }
      for (const key of [...present, ...open])
        entries.getOrInsertComputed(key, () => ({
          scoreMs: 0,
          ageMs: 0,
          quietMs: present.has(key) ? 0 : 1,
          hasLasted: false,
          isOpen: open.includes(key),
          lastedCount: 0,
        }))
    },

    /** Returns the keys of the troubles that have lasted long enough for an alert, and have not ended. */
    listLasting: (): string[] => [...entries].flatMap(([key, { hasLasted }]) => (hasLasted ? key : [])),

    /**
     * Returns the keys of the present troubles that are at least halfway to their alert threshold. They cause
     * no email yet, but are included in an email that is sent for another reason.
     */
    listImminent(): string[] {
      return [...entries].flatMap(([key, { scoreMs, quietMs }]) =>
        quietMs === 0 && scoreMs >= getThresholdMs(key) / 2 ? key : [],
      )
    },

    /**
     * Returns the state of a trouble. `ending` and `flapping` mean that it is absent, but not yet for long
     * enough to count as ended.
     */
    getState(key: string): 'present' | 'ending' | 'flapping' | 'ended' {
      const { quietMs = 1, lastedCount = 0 } = entries.get(key) ?? {}
      if (quietMs === 0) return 'present'
      if (lastedCount >= flappingCountMin) return quietMs < flappingFactor * afterMs ? 'flapping' : 'ended'
      return quietMs < afterMs ? 'ending' : 'ended'
    },

    /** Returns how long ago a trouble began, and how long ago it was last present. */
    getTimes(key: string): { readonly ageMs: number; readonly quietMs: number } {
      const { ageMs = 0, quietMs = 0 } = entries.get(key) ?? {}
      return { ageMs: Math.round(ageMs), quietMs: Math.round(quietMs) }
    },

    /** Returns whether a trouble is still tracked. */
    has: (key: string): boolean => entries.has(key),
  }
}

/** The object that `createTroubleTracker` returns. */
export type TroubleTracker = ReturnType<typeof createTroubleTracker>
