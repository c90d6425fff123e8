/** Enforces `isSensitive`: who may make such a change, and who is told of it. */

import { AsyncLocalStorage } from 'node:async_hooks'
import type { Context } from 'hono'
import type { Staff } from '#http/core/auth/roles.ts'
import { defineService, type AppRequest } from '#http/core/context.ts'
import { defineSlot } from '#http/core/slots.ts'
import type { Person } from '#node/api.ts'
import type { Audited } from '#util/audit.ts'
import { SoukError } from '#util/errors.ts'
import { getRouteOptions } from './options.ts'

type Visit = AppRequest & { readonly staff: Staff }
type Write = { readonly changes: readonly unknown[]; readonly audit: readonly Audited[] }

/** A sensitive request that has taken effect. `entries` are those of its records and settings. */
export type SensitiveChange = Visit & {
  readonly entries: readonly Audited[]
  /** The staff as it was before the request. */
  readonly peopleBefore: readonly Person[]
}

/** The functions that are called after each sensitive change. They must neither throw nor wait. */
export const sensitiveChanges = defineSlot<{ readonly report: (change: SensitiveChange) => void }>()

const marked = new WeakSet<Context>()

/** Collects the writes of each request. */
const getWrites = defineService(({ node }) => {
  const writes = new AsyncLocalStorage<Write[]>()
  node.records.written.on((write) => void writes.getStore()?.push(write))
  return writes
})

/**
 * Has the request's changes reported as sensitive.
 * @throws `forbidden` for an API key's change while a restored staff list is unconfirmed
 */
export function markSensitive({ shop, context, staff }: Visit): void {
  const isProgram = staff.kind === 'key' || staff.kind === 'extension'
  if (isProgram && !['GET', 'HEAD'].includes(context.req.method) && shop.people.needsReview())
    throw new SoukError(
      'forbidden',
      'the shop was restored, so an owner or the admin token must first confirm the staff list',
    )
  marked.add(context)
}

/** Runs the handler of a staff route, and reports what it has changed if that is sensitive. */
export async function reportingChanges<Result>(visit: Visit, run: () => Result): Promise<Awaited<Result>> {
  const { shop, context } = visit
  const { isSensitive = false } = getRouteOptions(context)
  if (isSensitive) markSensitive(visit)
  else if (context.req.method === 'GET') return await run()
  const peopleBefore = shop.people.list()
  const writes: Write[] = []
  let hasSucceeded = false
  try {
    const result = await getWrites(shop).run(writes, run)
    const isSaved = !isSensitive && result instanceof Response && result.status === 303
    hasSucceeded = isSaved || context.req.path.startsWith('/api/')
    return result
  } finally {
    // An endpoint that writes no record, such as that of join tokens, has had its effect if it returns.
    // So has a form that asked for a fresh login itself, such as that of the seller, if it redirects.
    const hasEffect = writes.length === 0 ? hasSucceeded : writes.some(({ changes }) => changes.length > 0)
    if (hasEffect && marked.has(context))
      for (const { report } of sensitiveChanges.list(shop))
        report({ ...visit, entries: writes.flatMap(({ audit }) => audit), peopleBefore })
  }
}
