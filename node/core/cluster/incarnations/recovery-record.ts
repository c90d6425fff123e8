/** Recovery records: signed proof that a cluster created by `souk recover` replaces an older cluster. */

import type { RecoveryRecord } from '../../log/incarnations.ts'
import { recoveryRecordsMax } from '../../network/handshake.ts'

/** The maximum total length of the addresses in the proof of a recovery, which must fit in a handshake frame. */
const addressesLengthMax = 2_000

/** Returns the text that the surviving member signs to prove that cluster `to` was recovered from cluster `from`. */
export function toSignedText({ from, to, by }: Pick<RecoveryRecord, 'from' | 'to' | 'by'>): string {
  return JSON.stringify(['souk recovery', from, to, by])
}

/** Returns as many of the addresses as fit into a handshake. */
export function truncateAddresses(addresses: readonly string[]): string[] {
  let length = 0
  return addresses.filter((address) => (length += address.length) <= addressesLengthMax)
}

/** Merges two lists of recovery records, oldest first, keeping the newest. Returns null if `received` adds nothing. */
export function mergeRecoveryRecords(
  known: readonly RecoveryRecord[],
  received: readonly RecoveryRecord[],
): RecoveryRecord[] | null {
  const added = received.filter(
    ({ from, to }) => !known.some((other) => other.from === from && other.to === to),
  )
  return added.length === 0 ? null : [...known, ...added].slice(-recoveryRecordsMax)
}
