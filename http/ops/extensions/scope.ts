/**
 * Tracks which extension's code is running (its scope), so that an uncaught error can be attributed to that
 * extension.
 */

import { AsyncLocalStorage } from 'node:async_hooks'
import type { Role } from '#node/extension.ts'
import { InvariantError, StorageError } from '#util/errors.ts'

/**
 * Identifies an extension while its code runs. The object is created before the extension's module is
 * imported, so its fields are filled in only after the import.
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
  // Blame the extension whose scope is current. Outside any scope, blame the extension whose entry file is in
  // the top stack frame. That covers an extension's event listener, which runs in the scope of the code that
  // emits the event. Only the entry file counts, because Souk may use the same packages as the extension.
  const top = (error instanceof Error && /^ +at .*file:\/\/.*/m.exec(error.stack ?? '')?.[0]) || ''
  const scope = current.getStore() ?? scopes.find(({ url }) => top.includes(`${url}:`))
  return scope?.name ?? null
}
