/** The load and health figures that nodes report to each other and to operators. */
import { z } from 'zod'
import { text } from '../../kit/id-schemas.ts'

/** An hour. */
export const samplesMax = 360
export const sampleIntervalMs = 10_000

const amount = z.number().min(0)

/** How a member fares, as it says with its presence. It looks every `sampleIntervalMs`. */
export const vitalsSchema = z.object({
  /** All orders of the shop; null at a member that does not hold the log. */
  orders: amount.nullable(),
  /** Requests of shoppers that failed since it started (5xx). */
  failures: amount,
  /** 95 of 100 answers to shoppers came faster lately; null when nobody asked. */
  slowMs: amount.nullable(),
  diskPercent: amount,
})
export type Vitals = z.infer<typeof vitalsSchema>

/** One value for each interval, the newest last; null while nothing was heard. */
const seriesSchema = z.array(amount.nullable()).max(samplesMax)
export type Series = z.infer<typeof seriesSchema>

export const measures = ['slowMs', 'failures', 'loadPercent', 'diskPercent'] as const
export type Measure = (typeof measures)[number]

export const historySchema = z.object({
  intervalMs: z.int().min(1),
  /** Of the whole shop. */
  orders: seriesSchema,
  members: z
    .array(
      z.object({
        node: text().max(100),
        slowMs: seriesSchema,
        failures: seriesSchema,
        loadPercent: seriesSchema,
        diskPercent: seriesSchema,
      }),
    )
    .max(1_000),
})
export type VitalsHistory = z.infer<typeof historySchema>
