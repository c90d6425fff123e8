import { AsyncLocalStorage } from 'node:async_hooks'
import { randomBytes } from 'node:crypto'
import { traceSchema, type Trace } from '#util/trace.ts'

const traces = new AsyncLocalStorage<Trace>()

/** Returns the W3C trace context of the current request, for propagation to other nodes. */
export function currentTrace(): Trace | undefined {
  return traces.getStore()
}

/** Runs `work` with `trace` as the current trace context. */
export function inTrace<T>(trace: Trace | undefined, work: () => T): T {
  return trace === undefined ? work() : traces.run(trace, work)
}

/**
 * Matches a W3C `traceparent` header of a version above 00, which begins like version 00 and may append
 * fields.
 */
const laterVersion = /^(?!00|ff)[0-9a-f]{2}(-[0-9a-f]{32}-[0-9a-f]{16}-[0-9a-f]{2})(?:-.*)?$/

/** Parses a W3C `traceparent` header. Returns undefined if it is missing or malformed. */
export function parseTraceparent(header: string | string[] | undefined): Trace | undefined {
  if (typeof header !== 'string') return undefined
  return traceSchema.safeParse(header.replace(laterVersion, '00$1')).data
}

/** Creates a trace context with random ids. */
export function newTrace(): Trace {
  return traceSchema.parse(`00-${randomBytes(16).toString('hex')}-${randomBytes(8).toString('hex')}-00`)
}
