import type { Clock, Logger, Random } from './clock.ts'
import type { Counters } from './counters.ts'
import type { MemberId } from './ids.ts'
import type { Settings } from './settings.ts'

/** Every part of a node may use these. */
export type Environment = {
  readonly settings: Settings
  readonly selfId: MemberId
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly counters: Counters
}
