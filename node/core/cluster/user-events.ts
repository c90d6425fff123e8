import { SoukError } from '#util/errors.ts'
import type { UserId } from '#util/ids.ts'

/** An event on a user's event stream. `UserEventKind.is` narrows its `data`. */
export type UserEvent<Data = unknown> = { readonly kind: string; readonly data: Data }

/** Creates and recognizes the user events of one kind. */
export type UserEventKind<Data> = {
  (data: Data): UserEvent<Data>
  is(event: UserEvent): event is UserEvent<Data>
}

/** Defines a kind of user event. */
export function userEvent<Data>(kind: string): UserEventKind<Data> {
  const is = (event: UserEvent): event is UserEvent<Data> => event.kind === kind
  return Object.assign((data: Data) => ({ kind, data }), { is })
}

/** Cancels a subscription. */
export type Unsubscribe = () => void

/**
 * The maximum number of listeners on one node. A safety net: the HTTP layer's connection limit is much lower.
 */
const listenersMax = 20_000

type Listener = (event: UserEvent) => void

/** Delivers events to each user's subscribers, in order. */
export class UserEventBus {
  readonly #users = new Map<UserId, Set<Listener>>()
  #count = 0
  #stopped = false

  /** Calls all of the user's listeners, even if one throws, and then rethrows the first error. */
  emit(user: UserId, event: UserEvent): void {
    const errors: unknown[] = []
    for (const listener of this.#users.get(user) ?? []) {
      try {
        listener(event)
      } catch (error) {
        errors.push(error)
      }
    }
    if (errors.length > 0) throw errors[0]
  }

  /** Returns whether the user has a listener, so that callers can skip building an expensive event. */
  hasListener(user: UserId): boolean {
    return this.#users.has(user)
  }

  /** Returns whether any user has a listener. */
  hasListeners(): boolean {
    return this.#count > 0
  }

  /**
   * Subscribes to a user's events.
   * @throws `overloaded` if this node has too many listeners.
   */
  subscribe(user: UserId, listener: Listener): Unsubscribe {
    if (this.#count >= listenersMax)
      throw new SoukError('overloaded', 'too many event streams at this node', {}, { retryAfterSeconds: 5 })
    // Wrap the listener, so that each subscription has its own entry in the set even if the same function
    // subscribes twice.
    const own: Listener = (event) => listener(event)
    const listeners = this.#users.get(user) ?? new Set()
    if (!this.#stopped) {
      this.#users.set(user, listeners.add(own))
      this.#count += 1
    }
    return () => {
      if (!listeners.delete(own)) return
      this.#count -= 1
      if (listeners.size === 0 && this.#users.get(user) === listeners) this.#users.delete(user)
    }
  }

  stop(): void {
    this.#stopped = true
    for (const listeners of this.#users.values()) listeners.clear()
    this.#users.clear()
    this.#count = 0
  }
}
