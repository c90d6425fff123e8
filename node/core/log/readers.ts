/**
 * Tracks the readers of a numbered sequence, such as the log, so that old items are not deleted while a
 * reader still needs them.
 */
export class Readers {
  readonly #readers: (() => number | null)[] = []

  /**
   * Adds a reader. `read` returns the reader's position: the reader still needs every item with a higher
   * number. It returns null while the reader needs no item.
   */
  add(read: () => number | null): void {
    this.#readers.push(read)
  }

  /**
   * Returns the lowest position of any reader. All items with a higher number are still needed. Returns null
   * if no reader needs any item.
   */
  oldest(): number | null {
    const numbers = this.#readers.flatMap((read) => read() ?? [])
    return numbers.length === 0 ? null : Math.min(...numbers)
  }
}
