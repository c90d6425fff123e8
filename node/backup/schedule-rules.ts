import type { MemberId } from '../kit/ids.ts'

/** The back-up status that a member with `--backup-every` reports. */
export type Keeping = {
  readonly state: 'ready' | 'taking' | 'failed'
  /** Of its newest back-up, by the log time; 0 when it has none. */
  readonly newestAtMs: number
}
export type Keeper = Keeping & { readonly id: MemberId; readonly isAlive: boolean }

export function newestOf(keepers: readonly Keeping[]): number {
  return keepers.reduce((newest, { newestAtMs }) => Math.max(newest, newestAtMs), 0)
}

/** The next member waits so long for the one before it, which may have another idea of the time. */
const patienceMs = 10_000

/**
 * Whether this member takes a back-up that has been due for `dueForMs`. All hear the same of each other, so the first one of them
 * does it. When that one dies, fails or does nothing, it is the next one's turn. Two may take one at once, which does no harm.
 */
export function isTurnOf(
  self: MemberId,
  keepers: readonly Keeper[],
  dueForMs: number,
  everyMs: number,
): boolean {
  const able = keepers.filter(({ isAlive, state }) => isAlive && state !== 'failed')
  const place = able.findIndex(({ id }) => id === self)
  // One that hangs holds the others up for no longer than the time between two.
  const isUnderWay = dueForMs < everyMs && able.some(({ state }) => state === 'taking')
  return place >= 0 && !isUnderWay && dueForMs >= place * patienceMs
}
