/**
 * Tracks the readers of a numbered sequence, such as the log, so that old items are not deleted while a
 * reader still needs them.
 */
export class Readers {
  readonly #readers: (() => number | null)[] = []

  /**
   * Adds a reader. `read` returns the number after which the reader needs every item, or null while it needs
   * no item.
   */
  add(read: () => number | null): void {
    this.#readers.push(read)
  }

  /** Returns the number after which every item is still needed, or null if no reader needs any. */
  oldest(): number | null {
    const numbers = this.#readers.flatMap((read) => read() ?? [])
    return numbers.length === 0 ? null : Math.min(...numbers)
  }
}
