import type { z } from 'zod'
import { text } from './id-schemas.ts'

/** Validates a W3C Trace Context `traceparent` of version 00. Neither id may be all zeros. */
export const traceSchema = text()
  .regex(/^00-(?!0{32})[0-9a-f]{32}-(?!0{16})[0-9a-f]{16}-[0-9a-f]{2}$/)
  .brand('Trace')
/** A validated `traceparent` header. */
export type Trace = z.infer<typeof traceSchema>

/** Returns the trace id of a `traceparent`. */
export function getTraceId(trace: Trace): string {
  return trace.slice(3, 35)
}
