/** A typed in-process event. Listeners run synchronously, in registration order. */
export class Emitter<Args extends readonly unknown[] = []> {
  readonly #listeners: ((...args: Args) => void)[] = []

  on(listener: (...args: Args) => void): void {
    this.#listeners.push(listener)
  }

  emit(...args: Args): void {
    for (const listener of this.#listeners) listener(...args)
  }
}
