/** Reports each change that a route with the option `isSensitive` makes. */

import { AsyncLocalStorage } from 'node:async_hooks'
import type { Context } from 'hono'
import type { Staff } from '#http/core/auth/roles.ts'
import { defineService, type AppRequest } from '#http/core/context.ts'
import { defineSlot } from '#http/core/slots.ts'
import type { Person } from '#node/api.ts'
import type { Audited } from '#util/audit.ts'
import { getRouteOptions } from './options.ts'

type Visit = AppRequest & { readonly staff: Staff }
type Write = { readonly changes: readonly unknown[]; readonly audit: readonly Audited[] }

/**
 * A sensitive request that has taken effect. `entries` are the audit log entries of the records and settings
 * that it changed.
 */
export type SensitiveChange = Visit & {
  readonly entries: readonly Audited[]
  /** The list of staff members before the request. */
  readonly peopleBefore: readonly Person[]
}

/**
 * The slot (extension point) for functions that are called after each sensitive change. They must be
 * synchronous, and must not throw.
 */
export const sensitiveChanges = defineSlot<{ readonly report: (change: SensitiveChange) => void }>()

const marked = new WeakMap<Context, readonly Audited[]>()

/**
 * Collects the record writes of a request. `writes` is null once the request has ended, because a timer or a
 * job that the request has started keeps the request's async context, and would keep the writes in memory.
 */
type Collector = { writes: Write[] | null }

/** Returns the async context that holds the collector of the current request. */
const getCollectors = defineService(({ node }) => {
  const collectors = new AsyncLocalStorage<Collector>()
  node.records.written.on((write) => void collectors.getStore()?.writes?.push(write))
  return collectors
})

/**
 * Marks the request as sensitive, so that its changes are reported to `sensitiveChanges`. `entries` describe
 * a change that is not one of records or settings.
 */
export function markSensitive({ context }: Visit, entries: readonly Audited[] = []): void {
  marked.set(context, entries)
}

/**
 * Runs the handler of a staff route. If the request is sensitive and has changed something, it notifies
 * `sensitiveChanges`.
 */
export async function reportingChanges<Result>(visit: Visit, run: () => Result): Promise<Awaited<Result>> {
  const { shop, context } = visit
  const { isSensitive = false } = getRouteOptions(context)
  if (isSensitive) markSensitive(visit)
  else if (context.req.method === 'GET') return await run()
  const peopleBefore = shop.people.list()
  const writes: Write[] = []
  const collector: Collector = { writes }
  let hasSucceeded = false
  try {
    const result = await getCollectors(shop).run(collector, run)
    const isSaved = !isSensitive && result instanceof Response && result.status === 303
    hasSucceeded = isSaved || context.req.path.startsWith('/api/')
    return result
  } finally {
    collector.writes = null
    // Decide whether the request changed anything. If it wrote to `node.records`, check whether those writes
    // contain changes. Other changes, such as a new join token, are not visible here, so assume that a
    // successful request made one. An API request has succeeded if it did not throw. A form that called
    // `requireFreshLogin` has succeeded if it redirected.
    const hasEffect = writes.length === 0 ? hasSucceeded : writes.some(({ changes }) => changes.length > 0)
    if (hasEffect && marked.has(context))
      for (const { report } of sensitiveChanges.list(shop))
        report({
          ...visit,
          entries: [...marked.get(context)!, ...writes.flatMap(({ audit }) => audit)],
          peopleBefore,
        })
  }
}
