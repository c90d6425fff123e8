/** Knows which extension's code is running, so that an error that nothing handles can be attributed to it. */

import { AsyncLocalStorage } from 'node:async_hooks'
import type { Role } from '#node/extension.ts'
import { InvariantError, StorageError } from '#util/errors.ts'

/** An extension, from before its import. Its name, role and the URL of its file are known after that. */
export type Scope = { name: string; url: string; role?: Role | undefined }

const current = new AsyncLocalStorage<Scope | undefined>()

/** Runs an extension's code. The timers and promises that it creates belong to the extension too. */
export function runInScope<Result>(scope: Scope, work: () => Result): Result {
  return current.run(scope, work)
}

/** Runs Souk's code for an extension. Its timers may serve the whole node, so their errors are Souk's. */
export function runOutsideScope<Result>(work: () => Result): Result {
  return current.run(undefined, work)
}

/**
 * Returns the name of the extension that has caused an error, or null if the error is Souk's. Call it from a
 * listener of `unhandledRejection` or `uncaughtException`, which runs in the context of the error.
 */
export function findCulprit(scopes: readonly Scope[], error: unknown): string | null {
  if (error instanceof InvariantError || error instanceof StorageError) return null
  // A listener runs in its emitter's scope. Only the entry file counts, because Souk may share a package.
  const top = (error instanceof Error && /^ +at .*file:\/\/.*/m.exec(error.stack ?? '')?.[0]) || ''
  const scope = current.getStore() ?? scopes.find(({ url }) => top.includes(`${url}:`))
  return scope?.name ?? null
}
