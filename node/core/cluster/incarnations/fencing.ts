import type { ClusterId } from '../../../util/ids.ts'
import type { RecoveryRecord } from '../../log/incarnations.ts'
import type { Hello } from '../../network/handshake.ts'
import type { PeerInfo } from '../../network/port.ts'
import { ignoreDiskFull } from '../../sqlite/disk-full.ts'
import type { Dependencies } from '../dependencies.ts'
import { mergeRecoveryRecords, toSignedText } from './recovery-record.ts'

type RecoveryFenceOptions = Dependencies<'members' | 'stores'> & {
  readonly isSignedBy: (member: RecoveryRecord['by'], text: string, signature: string) => boolean
  /** Called when a recovered cluster has replaced this node's cluster. `record` is the proof for other members. */
  readonly onFenced: (reason: string, record: RecoveryRecord) => void
  /** Called when this node's recovery records (proofs that one cluster replaced another) have changed. */
  readonly onRecordsChanged: () => void
}

/**
 * Fences the members of the old cluster after `souk recover`, to prevent split brain. Recovery records travel in
 * handshakes, and a member that receives a valid one for its own cluster stops.
 */
export class RecoveryFence {
  readonly #options: RecoveryFenceOptions

  constructor(options: RecoveryFenceOptions) {
    this.#options = options
  }

  /** Checks a handshake from any cluster for a recovery record that replaces this node's cluster. */
  onHandshake({ recoveryRecords }: Hello): void {
    if (recoveryRecords.length === 0) return
    const { stores, isSignedBy, onFenced } = this.#options
    const own = stores.log.identity().clusterId
    const members = stores.shop.members.all()
    const record = recoveryRecords.find(
      (candidate) =>
        candidate.from === own &&
        members.some(({ id }) => id === candidate.by) &&
        isSignedBy(candidate.by, toSignedText(candidate), candidate.signature),
    )
    if (own === null || record === undefined) return
    onFenced(formatFencedReason(own, record, members.find(({ id }) => id === record.by)?.node), record)
  }

  /**
   * Copies a member's recovery records (proofs that this cluster replaced an older one). A node that joined after the
   * recovery has none of its own.
   */
  connected({ id, hello }: PeerInfo): void {
    const { stores, members, logger, onRecordsChanged } = this.#options
    if (hello.recoveryRecords.length === 0 || members.get(id) === null) return
    const merged = mergeRecoveryRecords(stores.log.recoveryRecords(), hello.recoveryRecords)
    if (merged === null) return
    if (ignoreDiskFull(logger, 'cannot store a recovery record', () => stores.log.setRecoveryRecords(merged)))
      onRecordsChanged()
  }
}

function formatFencedReason(own: ClusterId, { to }: RecoveryRecord, survivor: string | undefined): string {
  return (
    `cluster ${own} lost its majority and was recovered from node ${survivor} as cluster ${to}, which replaces it; ` +
    'empty this directory and start the node with --join and the address of a member of that cluster'
  )
}
