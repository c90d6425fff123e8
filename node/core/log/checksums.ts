/**
 * Checksums of stored log entries, because SQLite does not notice a changed value. The header has its own, so
 * that a member with a damaged command still knows what it has acknowledged, and can vote (Alagappan et al.,
 * "Protocol-Aware Recovery for Consensus-Based Storage", FAST 2018, section 3.3).
 */

import { crc32 } from 'node:zlib'
import type { LogEntry } from '#node/core/raft/types.ts'

/** A row of the table `entries`. */
export type EntryRow = LogEntry & { readonly header_crc: number; readonly data_crc: number }

/** Returns the CRC-32 of an entry's index, term and kind. */
export function computeHeaderCrc({ index, term, kind }: Omit<LogEntry, 'data'>): number {
  return crc32(`${index} ${term} ${kind}`)
}

/**
 * Returns whether an entry is the placeholder for a command whose data is damaged on disk. Such an entry must
 * be neither applied nor sent.
 */
export function isDamaged({ kind, data }: LogEntry): boolean {
  return kind === 'command' && data === damagedData
}

/**
 * The data of the placeholder for a damaged command. No real command has this data, because commands are
 * JSON.
 */
const damagedData = '\0'

/**
 * Verifies a row's checksums and returns its log entry. If only a command's data is damaged, returns a
 * placeholder (see `isDamaged`). Returns null for any other damage.
 */
export function verifyEntry(row: EntryRow | undefined): LogEntry | null {
  if (row === undefined || computeHeaderCrc(row) !== row.header_crc) return null
  const { index, term, kind, data } = row
  if (typeof data === 'string' && crc32(data) === row.data_crc) return { index, term, kind, data }
  return kind === 'command' ? { index, term, kind, data: damagedData } : null
}
