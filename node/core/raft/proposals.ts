import type { LogIndex } from '#util/ids.ts'
import { encodeConfig, isAllowedChange } from './config.ts'
import { entrySizeBytes } from './log.ts'
import { syncProgress } from './roles.ts'
import type { RaftState } from './state.ts'
import type { EntryKind, RaftConfig, RejectionReason } from './types.ts'

/** The limit of uncommitted entries: about half a second at the target peak throughput. */
export const uncommittedEntriesMax = 16_384
/**
 * The primary rejects proposals while its uncommitted entries, which all stay in memory, exceed this size.
 */
const uncommittedBytesMax = 32 * 1024 * 1024

function rejectionReason(core: RaftState): RejectionReason | null {
  if (core.role !== 'primary') return 'not-primary'
  if (core.transfer !== null) return 'transferring'
  const isFull =
    core.log.lastIndex - core.commitIndex >= uncommittedEntriesMax ||
    core.uncommittedBytes >= uncommittedBytesMax
  return isFull ? 'too-many' : null
}

function append(core: RaftState, kind: EntryKind, data: string): LogIndex {
  const entry = { index: core.log.lastIndex + 1, term: core.term, kind, data }
  core.append(entry)
  core.uncommittedBytes += entrySizeBytes(entry)
  return entry.index
}

function acceptProposal(core: RaftState, ref: number, kind: EntryKind, data: string): void {
  const index = append(core, kind, data)
  core.effects.proposals.push({ ref, accepted: true, index, term: core.term })
}

/** Appends a command to the primary's log, or rejects it. The result is reported in `effects.proposals`. */
export function propose(core: RaftState, ref: number, data: string): void {
  const reason = rejectionReason(core)
  if (reason !== null) core.effects.proposals.push({ ref, accepted: false, reason })
  else acceptProposal(core, ref, 'command', data)
}

/**
 * Appends a membership change, or rejects it. Only one may be pending, and only after an entry of this term
 * has committed. Otherwise changes by two primaries could form disjoint quorums (Ongaro, "bug in
 * single-server membership changes", raft-dev, 10 July 2015).
 */
export function changeConfig(core: RaftState, ref: number, config: RaftConfig): void {
  let reason = rejectionReason(core)
  if (reason === null && (core.pendingConfigIndex > 0 || !core.hasCommittedInTerm)) reason = 'change-pending'
  if (reason === null && !isAllowedChange(core.config, config)) reason = 'invalid-change'
  if (reason !== null) {
    core.effects.proposals.push({ ref, accepted: false, reason })
    return
  }
  acceptProposal(core, ref, 'config', encodeConfig(config))
  syncProgress(core)
}

/**
 * Reverts an uncommitted membership change by appending the previous configuration. They differ by one voter,
 * so their quorums overlap (dissertation 4.1).
 */
export function revertConfig(core: RaftState): void {
  append(core, 'config', encodeConfig(core.configs.committed))
  syncProgress(core)
}
