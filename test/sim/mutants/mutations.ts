/** Helpers that change the loaded product in place. `vi.restoreAllMocks()` undoes their changes. */

import { vi } from 'vitest'

type AnyFunction = (...values: never[]) => unknown

/**
 * Replaces a method on a class prototype, or a function on a module namespace (`import * as`). `mutation`
 * gets the original, bound to `this`, followed by the arguments. Calls to a function from inside its own
 * module are not affected.
 */
export function mutate<Name extends string, Target extends Record<Name, AnyFunction>>(
  target: Target,
  name: Name,
  mutation: (
    this: Target,
    original: Target[Name],
    ...values: Parameters<Target[Name]>
  ) => ReturnType<Target[Name]>,
): void {
  const original: AnyFunction = target[name]
  vi.spyOn<Record<string, AnyFunction>, string>(target, name).mockImplementation(function (
    this: Target,
    ...values
  ) {
    return mutation.call(this, original.bind(this) as Target[Name], ...(values as Parameters<Target[Name]>))
  })
}

/** Returns a view of `original` in which `methods` replace the members of the same names. */
export function withOverrides<T extends object>(original: T, methods: Partial<T>): T {
  return new Proxy(original, {
    get: (target, name) => {
      const value: unknown = Reflect.get(Object.hasOwn(methods, name) ? methods : target, name)
      return typeof value === 'function' ? (value.bind(target) as unknown) : value
    },
  })
}
