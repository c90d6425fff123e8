/** The ports and settings from which a node is built. */
import type { ScheduleSettings } from './backup/schedule.ts'
import type { Bounds } from './log/bounds.ts'
import type { Stores } from './state/databases.ts'
import type { PictureDisk } from './pictures/disk.ts'
import type { Transport } from './network/port.ts'
import type { Settings } from './kit/settings.ts'
import type { Clock, DiskSpace, Logger, PasswordHasher, Random } from './kit/clock.ts'
import type { MemberId } from './kit/ids.ts'
import type { CheckUrl, Post } from './webhooks/port.ts'
import type { EventDocument } from './webhooks/sending.ts'
import type { Trace } from './kit/trace.ts'

export type ReplicaOptions = {
  readonly settings: Settings
  readonly clock: Clock
  readonly random: Random
  readonly transport: Transport
  readonly stores: Stores
  readonly pictureDisk: PictureDisk
  readonly hasher: PasswordHasher
  readonly logger: Logger
  /** To programs outside of the cluster. */
  readonly post: Post
  readonly checkUrl: CheckUrl
  readonly eventDocument: EventDocument
  /** The signature is by the key that this member's id is made of. */
  readonly isSignedBy: (member: MemberId, text: string, signature: string) => boolean
  /** How busy this process is, 0 to 100 or more. */
  readonly loadPercent: () => number
  /** Of the disk that the databases are on. */
  readonly diskSpace: () => DiskSpace
  /** Of the request that is being answered, if its client named one. */
  readonly currentTrace: () => Trace | undefined
  /** This node can't go on (disk failed, invariant broken): the process must end with an error. */
  readonly onFatal: (error: unknown) => void
  /** `--backup-every`; null when this node takes no back-ups by itself. */
  readonly schedule?: ScheduleSettings | null
  /** By default production's. */
  readonly bounds?: Bounds
}
