/** Decides which troubles have lasted, and which have ended. It reads no clock. */

import type { HealthIssue } from '#node/ops/monitoring/health.ts'
import { isTroubleKind, troubleKinds } from '#util/trouble-kinds.ts'
import { troublesMax, troubleTextLengthMax, type Trouble } from './messages.ts'

/** Kinds that describe the same trouble. Members may disagree about which applies, and it may change. */
const families: { readonly [kind in HealthIssue['kind']]?: string } = {
  'storage-failed': 'down',
  dead: 'down',
  silent: 'down',
  stopped: 'down',
  'backup-repaired': 'backup-damaged',
}
/** The key of whatever keeps orders from being committed. */
export const waitingKey = 'waiting'
/** The key of a hold. A hold never ends by itself, so its alert does not wait for `--alert-after`. */
export const holdKey = 'on-hold'
/** A trouble of the severity `info` must last this many times as long as others. */
const slowFactor = 6
/**
 * A trouble that has lasted this many times, with pauses below `flappingFactor`, ends only after such a
 * pause.
 */
const flappingCountMin = 3
const flappingFactor = 12

function join(texts: readonly (string | null)[]): string {
  const joined = [...new Set(texts)].filter((text) => text !== null).join(' ')
  return joined
    .slice(0, troubleTextLengthMax)
    .toWellFormed()
    .replaceAll(/\p{Cc}+/gu, ' ')
}

/**
 * Returns a trouble for each node of each issue, so that the nodes of a rolling restart don't add up to one
 * long outage. `isWaiting` says that the first issue blocks orders.
 */
export function toTroubles(issues: readonly HealthIssue[], isWaiting: boolean, seenBy: string): Trouble[] {
  const keyed = issues.flatMap((issue, position) => {
    if (position === 0 && isWaiting) return [{ key: issue.kind === holdKey ? holdKey : waitingKey, issue }]
    // An e-mail can't report that it was not sent.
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
  /** Grows while the trouble is present, and falls half as fast while it is not. */
  scoreMs: number
  /** The time since its score was last 0. */
  ageMs: number
  /** The time since it was last present. */
  quietMs: number
  hasLasted: boolean
  isOpen: boolean
  lastedCount: number
}

/** Follows troubles over time, by their keys. */
export class TroubleTracker {
  readonly #afterMs: number
  readonly #entries = new Map<string, Entry>()

  /** `afterMs` is how long a trouble must be present to have lasted, and how long absent to have ended. */
  constructor(afterMs: number) {
    this.#afterMs = afterMs
  }

  /**
   * Records which troubles were present during the last `elapsedMs`. An `open` alert is followed in any case.
   */
  observe(present: ReadonlySet<string>, open: readonly string[], elapsedMs: number): void {
    for (const [key, entry] of this.#entries) {
      const thresholdMs = this.#thresholdMs(key)
      // After a partition, the other side's notice may lack it. It was told, so it must last again to be
      // news.
      if (entry.isOpen && !open.includes(key)) Object.assign(entry, { scoreMs: 0, hasLasted: false })
      entry.isOpen = open.includes(key)
      entry.ageMs = entry.scoreMs === 0 && !entry.hasLasted ? elapsedMs : entry.ageMs + elapsedMs
      entry.quietMs = present.has(key) ? 0 : entry.quietMs + elapsedMs
      const scoreMs = entry.scoreMs + (present.has(key) ? elapsedMs : -elapsedMs / 2)
      entry.scoreMs = Math.max(0, Math.min(thresholdMs, scoreMs))
      if (entry.scoreMs === thresholdMs && !entry.hasLasted)
        Object.assign(entry, { hasLasted: true, lastedCount: entry.lastedCount + 1 })
      if (entry.quietMs >= this.#afterMs) Object.assign(entry, { scoreMs: 0, hasLasted: false })
      if (entry.quietMs >= flappingFactor * this.#afterMs && !entry.isOpen) this.#entries.delete(key)
    }
    for (const key of [...present, ...open])
      this.#entries.getOrInsertComputed(key, () => ({
        scoreMs: 0,
        ageMs: 0,
        quietMs: present.has(key) ? 0 : 1,
        hasLasted: false,
        isOpen: open.includes(key),
        lastedCount: 0,
      }))
  }

  /** Returns the troubles that have lasted, and have not ended. */
  listLasting(): string[] {
    return [...this.#entries].flatMap(([key, { hasLasted }]) => (hasLasted ? key : []))
  }

  /**
   * Returns the troubles that are at least halfway to having lasted. They join an e-mail that is sent anyway.
   */
  listImminent(): string[] {
    return [...this.#entries].flatMap(([key, { scoreMs, quietMs }]) =>
      quietMs === 0 && scoreMs >= this.#thresholdMs(key) / 2 ? key : [],
    )
  }

  /**
   * Returns where a trouble stands. It is `ending` or `flapping` while it is absent, but may still return.
   */
  getState(key: string): 'present' | 'ending' | 'flapping' | 'ended' {
    const { quietMs = 1, lastedCount = 0 } = this.#entries.get(key) ?? {}
    if (quietMs === 0) return 'present'
    if (lastedCount >= flappingCountMin)
      return quietMs < flappingFactor * this.#afterMs ? 'flapping' : 'ended'
    return quietMs < this.#afterMs ? 'ending' : 'ended'
  }

  /** Returns how long ago a trouble began, and how long ago it was last present. */
  getTimes(key: string): { readonly ageMs: number; readonly quietMs: number } {
    const { ageMs = 0, quietMs = 0 } = this.#entries.get(key) ?? {}
    return { ageMs: Math.round(ageMs), quietMs: Math.round(quietMs) }
  }

  /** Returns whether a trouble is still followed. */
  has(key: string): boolean {
    return this.#entries.has(key)
  }

  #thresholdMs(key: string): number {
    if (key === holdKey) return 1
    const [kind = ''] = key.split(' ')
    return this.#afterMs * (isTroubleKind(kind) && troubleKinds[kind].severity === 'info' ? slowFactor : 1)
  }
}
