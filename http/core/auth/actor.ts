/**
 * Tracks which staff member the current request belongs to, so that the audit log can attribute the commands
 * that the request proposes.
 */

import { AsyncLocalStorage } from 'node:async_hooks'
import type { Actor } from '#util/actor.ts'

const requests = new AsyncLocalStorage<{ actor: Actor | undefined }>()

/** Returns the staff member whose request is being handled. */
export function currentActor(): Actor | undefined {
  return requests.getStore()?.actor
}

/**
 * Runs `work` with `actor` as the current actor. The actor is cleared when `work` ends, because a timer
 * started by `work` inherits the async context and must not act in that person's name later.
 */
export async function actingAs<Result>(actor: Actor, work: () => Result): Promise<Awaited<Result>> {
  const request: { actor: Actor | undefined } = { actor }
  try {
    return await requests.run(request, work)
  } finally {
    request.actor = undefined
  }
}
