/** Tells the node who is behind the commands that it proposes, for the audit log. */

import { AsyncLocalStorage } from 'node:async_hooks'
import type { Actor } from '#util/actor.ts'

const requests = new AsyncLocalStorage<{ actor: Actor | undefined }>()

/** Returns the staff member whose request is being handled. */
export function currentActor(): Actor | undefined {
  return requests.getStore()?.actor
}

/**
 * Runs a request in the name of `actor`. A timer that it starts inherits its context, so the name ends with
 * the request.
 */
export async function actingAs<Result>(actor: Actor, work: () => Result): Promise<Awaited<Result>> {
  const request: { actor: Actor | undefined } = { actor }
  try {
    return await requests.run(request, work)
  } finally {
    request.actor = undefined
  }
}
