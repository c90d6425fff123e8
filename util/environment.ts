import type { Clock, Logger, Random } from './clock.ts'
import type { MemberId } from './ids.ts'
import type { Metrics } from './metrics.ts'
import type { NodeConfig } from './node-config.ts'

/** The dependencies that are available to every component of a node. */
export type Environment = {
  readonly nodeConfig: NodeConfig
  readonly selfId: MemberId
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly metrics: Metrics
}
