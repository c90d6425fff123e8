import { z } from 'zod'
import { text } from '#util/id-schemas.ts'

/** The number of samples retained: one hour. */
export const samplesMax = 360
/** How often stats are sampled. */
export const sampleIntervalMs = 10_000

const amount = z.number().min(0)

/** The stats that a member sends in its heartbeat, refreshed every `sampleIntervalMs`. */
export const memberStatsSchema = z.object({
  /** The shop's total number of orders. Null on a non-voter. */
  orders: amount.nullable(),
  /** Shopper requests that failed with 5xx since the member started. */
  failures: amount,
  /** The p95 latency of shopper requests in the last interval. Null if there were none. */
  slowMs: amount.nullable(),
  diskPercent: amount,
})
/** The stats that a member sends in its heartbeat. */
export type MemberStats = z.infer<typeof memberStatsSchema>

const seriesSchema = z.array(amount.nullable()).max(samplesMax)
/** One value per interval, oldest first. Null where there is no sample. */
export type Series = z.infer<typeof seriesSchema>

/** The metrics that are recorded per member. */
export const measures = ['slowMs', 'failures', 'loadPercent', 'diskPercent'] as const
/** The name of a metric that is recorded per member. */
export type Measure = (typeof measures)[number]

const memberSeriesSchema = z.object({
  node: text().max(100),
  slowMs: seriesSchema,
  failures: seriesSchema,
  loadPercent: seriesSchema,
  diskPercent: seriesSchema,
})

/** The last hour of stats of the whole cluster. */
export const historySchema = z.object({
  intervalMs: z.int().min(1),
  /** New orders per interval, for the whole shop. */
  orders: seriesSchema,
  members: z.array(memberSeriesSchema).max(1_000),
})
/** The last hour of stats of the whole cluster. */
export type StatsSeries = z.infer<typeof historySchema>
