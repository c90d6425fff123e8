/**
 * Tracks which extension's code is running (its scope), so that an uncaught error can be attributed to that
 * extension.
 */

import { AsyncLocalStorage } from 'node:async_hooks'
import type { Role } from '#node/extension.ts'
import { InvariantError, StorageError } from '#util/errors.ts'

/**
 * Identifies an extension while its code runs. It is created before the import, and gets the name, role and
 * file URL afterward.
 */
export type Scope = { name: string; url: string; role?: Role | undefined }

const current = new AsyncLocalStorage<Scope | undefined>()

/** Runs an extension's code. The timers and promises that it creates belong to the extension too. */
export function runInScope<Result>(scope: Scope, work: () => Result): Result {
  return current.run(scope, work)
}

/**
 * Runs Souk's own code on behalf of an extension. Timers started there may serve the whole node, so their
 * errors must not be attributed to the extension.
 */
export function runOutsideScope<Result>(work: () => Result): Result {
  return current.run(undefined, work)
}

/**
 * Returns the name of the extension that has caused an error, or null if the error is Souk's. Call it from a
 * listener of `unhandledRejection` or `uncaughtException`, which runs in the context of the error.
 */
export function findCulprit(scopes: readonly Scope[], error: unknown): string | null {
  if (error instanceof InvariantError || error instanceof StorageError) return null
  // Prefer the current scope. An event listener runs in the scope of whoever emits the event, so also check
  // whether the top stack frame is in an extension's entry file. Other files don't count, because Souk may
  // use the same packages.
  const top = (error instanceof Error && /^ +at .*file:\/\/.*/m.exec(error.stack ?? '')?.[0]) || ''
  const scope = current.getStore() ?? scopes.find(({ url }) => top.includes(`${url}:`))
  return scope?.name ?? null
}
