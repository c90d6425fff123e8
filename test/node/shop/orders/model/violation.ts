import { isDeepStrictEqual } from 'node:util'
import { isPlainObject } from 'es-toolkit/predicate'

/** The rules that the model checks. Its README says what each one demands. */
export type Invariant =
  | 'past'
  | 'places'
  | 'stock'
  | 'status'
  | 'requests'
  | 'business'
  | 'erasure'
  | 'money'
  | 'sums'
  | 'cards'
  | 'facts'
  | 'refusals'
  | 'buttons'

/** The product has broken an invariant. */
export class Violation extends Error {
  constructor(invariant: Invariant, problem: string) {
    super(`${invariant}: ${problem}`)
  }
}

/** Throws a `Violation` unless `isTrue`. Vitest's `expect` would take most of a step's time. */
export function demand(invariant: Invariant, isTrue: boolean, problem: string): asserts isTrue {
  if (!isTrue) throw new Violation(invariant, problem)
}

/** Throws a `Violation` unless the product's value is the model's. `subject` names the value. */
export function demandEqual(invariant: Invariant, subject: string, actual: unknown, expected: unknown): void {
  if (isDeepStrictEqual(actual, expected)) return
  if (isPlainObject(actual) && isPlainObject(expected))
    for (const key in expected) demandEqual(invariant, `${subject}, ${key}`, actual[key], expected[key])
  throw new Violation(invariant, `${subject}: ${JSON.stringify(actual)}, not ${JSON.stringify(expected)}`)
}
