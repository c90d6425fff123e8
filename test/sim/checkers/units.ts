/** Follows each unit of an order, for P17 and P25. Like `books.ts`, it imports nothing from the product. */

type Lines = readonly { readonly line: number; readonly quantity: number }[]
type Entry = {
  readonly status: string
  readonly restock?: boolean | undefined
  readonly isReturn?: boolean | undefined
  readonly lines?: Lines | undefined
  readonly shipment?: number | undefined
  readonly credit?: { readonly lines: Lines } | undefined
}

/** Moves the units of each line between the shelf, the customer and the credits. Every line goes into a parcel. */
export class Units {
  /** The units that have left the stock and not come back. */
  readonly taken: number[]
  /** Whether the order was declared shipped. */
  isClosed = false
  readonly #waiting: number[]
  readonly #sent: number[]
  /** Null once canceled. */
  readonly #shipments: (Lines | null)[] = []
  readonly #problems: string[] = []

  constructor(quantities: readonly number[]) {
    this.taken = [...quantities]
    this.#waiting = [...quantities]
    this.#sent = quantities.map(() => 0)
  }

  hasShipment(): boolean {
    return this.#shipments.some((lines) => lines !== null)
  }

  areAllRemoved(): boolean {
    return !this.hasShipment() && this.#waiting.every((units) => units === 0)
  }

  #move(lines: Lines, from: number[], to: number[], what: string): void {
    for (const { line, quantity } of lines) {
      if (quantity > from[line]!)
        this.#problems.push(`${what} ${quantity} of line ${line}, with ${from[line]} left`)
      from[line]! -= quantity
      to[line]! += quantity
    }
  }

  record({ status, lines, shipment = 0, credit, restock, isReturn }: Entry): void {
    if (lines !== undefined) {
      this.#shipments.push(lines)
      this.#move(lines, this.#waiting, this.#sent, 'ships')
    }
    if (status === 'shipment-cancelled') {
      this.#move(this.#shipments[shipment - 1] ?? [], this.#sent, this.#waiting, 'cancels the shipment of')
      this.#shipments[shipment - 1] = null
    }
    if (status === 'shipped' || status === 'shipment-cancelled') this.isClosed = status === 'shipped'
    if (status === 'shipped' && this.#waiting.some((units) => units > 0))
      this.#problems.push('is shipped with units left')
    for (const { line, quantity } of credit?.lines ?? []) {
      const unsent = isReturn === true ? 0 : Math.min(quantity, this.#waiting[line]!)
      this.#waiting[line]! -= unsent
      this.#sent[line]! -= quantity - unsent
      this.taken[line]! -= restock === undefined ? unsent : restock ? quantity : 0
    }
  }

  /** Gives up the units that have not shipped. */
  end(restock = true): void {
    if (restock) for (const [line, units] of this.#waiting.entries()) this.taken[line]! -= units
    this.#waiting.fill(0)
  }

  /** Returns what is wrong with the shipments of an order that has `status` in the end. */
  check(status: string): string[] {
    const isStuck =
      ['placed', 'paid'].includes(status) && this.hasShipment() && this.#waiting.every((units) => units === 0)
    return isStuck ? [...this.#problems, 'is open with nothing left to ship'] : this.#problems
  }
}
