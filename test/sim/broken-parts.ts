/** The broken variants' replacements for working parts. */
import type { Clock } from '../../node/kit/clock.ts'

/** Replaces some of a module's exports. `file` is below the repository's root. */
export type Replacement = { readonly file: string; readonly change: (real: object) => object }

export type Variant = {
  readonly name: string
  /** A violation that says what was broken, or what a node stumbles over because of it. */
  readonly shownBy: RegExp
  /** The world that is tried first (it found it when this was written), and how many are tried at most. */
  readonly firstSeed: number
  readonly seedsMax: number
  readonly replacements: readonly Replacement[]
  /** Not wrong, but seldom: makes the occasion for the rule frequent. The intact product has to cope with it as well. */
  readonly circumstances?: readonly Replacement[]
}

export function replace<Module extends object>(
  file: string,
  change: (real: Module) => Partial<Module>,
): Replacement {
  return { file, change: (real) => change(real as Module) }
}

/** The same object with some methods replaced. */
export function instead<T extends object>(real: T, methods: Partial<T>): T {
  return new Proxy(real, {
    get: (target, name) => {
      const value: unknown = Reflect.get(Object.hasOwn(methods, name) ? methods : target, name)
      return typeof value === 'function' ? (value.bind(target) as unknown) : value
    },
  })
}

/** Whatever would be done soon is done in four seconds: announcements are acted upon when the next version is out. */
export function lateClock(clock: Clock): Clock {
  return instead(clock, {
    timer: (delayMs, callback) => clock.timer(delayMs > 0 && delayMs < 1_000 ? 4_000 : delayMs, callback),
  })
}
