import type { ClusterRows } from '#node/core/cluster/members-table.ts'
import type { FencingSigner } from '#node/core/cluster/timelines/fencing.ts'
import type { HomeLocal } from '#node/core/homes/context.ts'
import type { Limits } from '#node/core/log/limits.ts'
import type { Transport } from '#node/core/network/port.ts'
import type { Stores } from '#node/core/state/databases.ts'
import type { Actor } from '#util/actor.ts'
import type { Clock, DiskSpace, Logger, PasswordHasher, Random } from '#util/clock.ts'
import type { NodeConfig } from '#util/node-config.ts'
import type { Trace } from '#util/trace.ts'

/** The configuration and the ports that the core is built from. The simulator replaces every port. */
export type CoreOptions = {
  readonly nodeConfig: NodeConfig
  /** The version of the running release. */
  readonly release: string
  /** Identifies the machine, and differs on a clone of its disk. Null if the machine has no id. */
  readonly machineId: string | null
  readonly clock: Clock
  readonly random: Random
  readonly transport: Transport
  readonly stores: Stores<ClusterRows, HomeLocal>
  readonly hasher: PasswordHasher
  readonly logger: Logger
  readonly signer: FencingSigner
  /** Returns the event loop utilization in percent. */
  readonly loadPercent: () => number
  /** Returns the CPU time that the event loop's thread has used. */
  readonly cpuTimeMs: () => number
  /** Returns the space on the file system that holds the databases. */
  readonly diskSpace: () => DiskSpace
  /** Returns the trace of the current request, if the client sent one. */
  readonly currentTrace: () => Trace | undefined
  /**
   * Returns the member of staff who made the current request, if any. The request's commands carry that name,
   * for the audit log.
   */
  readonly currentActor: () => Actor | undefined
  /** Called after a disk failure or a violated invariant. The process must exit with an error. */
  readonly onFatal: (error: unknown) => void
  /** Defaults to the production limits. */
  readonly limits?: Limits
}
