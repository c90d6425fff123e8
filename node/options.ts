/** The ports and configuration from which a node is built. */
import type { ScheduleSettings } from './shop/backup/schedule.ts'
import type { Limits } from './core/log/limits.ts'
import type { Stores } from './core/state/databases.ts'
import type { ImageStorage } from './shop/images/storage.ts'
import type { Transport } from './core/network/port.ts'
import type { NodeConfig } from './util/node-config.ts'
import type { Clock, DiskSpace, Logger, PasswordHasher, Random } from './util/clock.ts'
import type { MemberId } from './util/ids.ts'
import type { CheckUrl, Post } from './shop/webhooks/port.ts'
import type { EventSerializer } from './shop/webhooks/sender.ts'
import type { Trace } from './util/trace.ts'

export type NodeOptions = {
  readonly nodeConfig: NodeConfig
  readonly clock: Clock
  readonly random: Random
  readonly transport: Transport
  readonly stores: Stores
  readonly imageStorage: ImageStorage
  readonly hasher: PasswordHasher
  readonly logger: Logger
  /** Sends HTTP requests to external systems. */
  readonly post: Post
  readonly checkUrl: CheckUrl
  readonly eventDocument: EventSerializer
  /** Verifies a signature against the public key in a member's id. */
  readonly isSignedBy: (member: MemberId, text: string, signature: string) => boolean
  /** Returns the event loop utilization in percent. */
  readonly loadPercent: () => number
  /** Returns the space on the file system that holds the databases. */
  readonly diskSpace: () => DiskSpace
  /** Returns the trace of the current request, if the client sent one. */
  readonly currentTrace: () => Trace | undefined
  /** Called after a disk failure or a violated invariant. The process must exit with an error. */
  readonly onFatal: (error: unknown) => void
  /** The backup schedule (`--backup-every`), or null if this node takes no scheduled backups. */
  readonly schedule?: ScheduleSettings | null
  /** Defaults to the production limits. */
  readonly bounds?: Limits
}
