import { constants, getPriority, setPriority } from 'node:os'

/**
 * Makes the calling worker thread yield the CPU to requests and Raft. Only Linux has per-thread priorities; elsewhere this
 * would slow the process.
 */
export function lowerThreadPriority(): void {
  const lowered = constants.priority.PRIORITY_BELOW_NORMAL
  // Under `nice`, the priority may be lower already, and raising it throws without privileges.
  if (process.platform === 'linux' && getPriority() < lowered) setPriority(lowered)
}
