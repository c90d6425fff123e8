import type { MemberId } from '../../util/ids.ts'

/** The backup status that a member with `--backup-every` reports in its heartbeat. */
export type BackupStatus = {
  readonly state: 'ready' | 'taking' | 'failed'
  /** Cluster time of the member's newest backup, or 0 if it has none. */
  readonly newestAtMs: number
}
/** A member that takes scheduled backups, with its status. */
export type BackupCandidate = BackupStatus & { readonly id: MemberId; readonly isAlive: boolean }

/** Returns the cluster time of the newest backup of any member, or 0 if there is none. */
export function newestBackupAtMs(statuses: readonly BackupStatus[]): number {
  return statuses.reduce((newest, { newestAtMs }) => Math.max(newest, newestAtMs), 0)
}

/**
 * Members take turns to start a due backup. Each waits this much longer than the previous one, as clocks
 * differ.
 */
const staggerMs = 10_000

/**
 * Returns whether `self` should take a backup that has been due for `dueForMs`. The first healthy candidate
 * takes it; the next steps in if the first dies, fails or does nothing. Two candidates may occasionally both
 * take one, which is harmless.
 */
export function shouldTakeBackup(
  self: MemberId,
  candidates: readonly BackupCandidate[],
  dueForMs: number,
  everyMs: number,
): boolean {
  const healthy = candidates.filter(({ isAlive, state }) => isAlive && state !== 'failed')
  const rank = healthy.findIndex(({ id }) => id === self)
  // A hung backup blocks the other candidates for at most one backup interval.
  const isInProgress = dueForMs < everyMs && healthy.some(({ state }) => state === 'taking')
  return rank >= 0 && !isInProgress && dueForMs >= rank * staggerMs
}
