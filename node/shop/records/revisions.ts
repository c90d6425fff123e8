import { hash } from 'node:crypto'
import { SoukError, staleRevisionMessage } from '#util/errors.ts'

const revisions = new WeakMap<object, number>()

/** Returns the revision of a part of a setting, such as a collection: 48 bits of a hash of its content. */
export function getRevision(value: object): number {
  const compute = (): number => Number.parseInt(hash('sha256', JSON.stringify(value)).slice(0, 12), 16)
  return revisions.getOrInsertComputed(value, compute)
}

/**
 * Checks an optimistic-concurrency precondition. It passes if `expected` is null, if `current` has the
 * `expected` revision, or if `current` already equals `next`, as after a retry.
 *
 * @throws `precondition-failed`
 */
export function requireRevision(current: object | null, next: object | null, expected: number | null): void {
  if (expected === null) return
  const accepted = next === null ? [expected] : [expected, getRevision(next)]
  if (current === null || !accepted.includes(getRevision(current)))
    throw new SoukError('precondition-failed', staleRevisionMessage)
}

/** Returns whether a record's `revision` is not older than `newSince`. A form that sent none has 0. */
export function isStoredSince(revision: number, newSince: number): boolean {
  return newSince > 0 && revision >= newSince
}
