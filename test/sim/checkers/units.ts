/** Follows each unit of an order, for P17 and P25. Like `books.ts`, it imports nothing from the product. */

type Lines = readonly { readonly line: number; readonly quantity: number }[]
/** A line of an order. */
export type BookedLine = {
  readonly variant: string
  readonly quantity: number
  readonly requiresShipping?: false | undefined
}
type Entry = {
  readonly status: string
  readonly restock?: boolean | undefined
  readonly isReturn?: boolean | undefined
  readonly lines?: Lines | undefined
  readonly overshipped?: Lines | undefined
  readonly shipment?: number | undefined
  readonly credit?: { readonly lines: Lines } | undefined
}

/** Moves the units of each line between the stock, the customer and the credits. */
export class Units {
  /** The units that have left the stock and not come back. */
  taken: number[] = []
  /** Whether the order was declared shipped. */
  isClosed = false
  #lines: readonly BookedLine[] = []
  #waiting: number[] = []
  #sent: number[] = []
  /** The units of lines before an edit that were credited without going back into stock. */
  readonly #writtenOff: BookedLine[] = []
  /** Null once canceled. */
  readonly #shipments: ({ readonly lines: Lines; readonly overshipped: Lines } | null)[] = []
  readonly #problems: string[] = []

  constructor(lines: readonly BookedLine[]) {
    this.edit(lines)
  }

  /** Gives back the units that wait, and takes those of `lines`. */
  edit(lines: readonly BookedLine[]): void {
    if (this.hasShipment() || this.isClosed) this.#problems.push('is edited after it has shipped')
    this.end()
    this.#writtenOff.push(...this.#listTaken())
    this.#lines = lines
    this.taken = lines.map(({ quantity }) => quantity)
    this.#waiting = [...this.taken]
    this.#sent = lines.map(() => 0)
  }

  /** Checks that a repricing, which may follow the last shipment, changes no unit. */
  reprice(lines: readonly BookedLine[]): void {
    const [before, after] = [this.#lines, lines].map((all) =>
      all.map((one) => [one.variant, one.quantity]).join(),
    )
    if (before !== after) this.#problems.push('has other units after a repricing')
  }

  /** Takes the units that `lines` have beyond the present ones, which all stay. */
  extend(lines: readonly BookedLine[]): void {
    if (this.isClosed) this.#problems.push('is edited after it has shipped')
    if (
      this.#lines.some(
        (old, line) => old.variant !== lines[line]?.variant || old.quantity > lines[line].quantity,
      )
    )
      this.#problems.push('loses a line that a credit or a shipment may refer to')
    for (const [line, { quantity }] of lines.entries()) {
      const added = quantity - (this.#lines[line]?.quantity ?? 0)
      this.taken[line] = (this.taken[line] ?? 0) + added
      this.#waiting[line] = (this.#waiting[line] ?? 0) + added
      this.#sent[line] ??= 0
    }
    this.#lines = lines
  }

  #listTaken(): BookedLine[] {
    return this.#lines.map(({ variant }, line) => ({ variant, quantity: this.taken[line]! }))
  }

  /** Counts a variant's units that have left the stock and not come back, before and after edits. */
  countTaken(variant: string): number {
    const lines = [...this.#writtenOff, ...this.#listTaken()].filter((line) => line.variant === variant)
    return lines.reduce((sum, { quantity }) => sum + quantity, 0)
  }

  /** Counts a variant's units that have yet to ship. */
  countWaiting(variant: string): number {
    return this.#lines.reduce(
      (sum, one, line) => sum + (one.variant === variant ? this.#waiting[line]! : 0),
      0,
    )
  }

  /** Units without a parcel are the customer's while the order is shipped. */
  #setClosed(isClosed: boolean): void {
    const [from, to] = isClosed ? [this.#waiting, this.#sent] : [this.#sent, this.#waiting]
    for (const [line, { requiresShipping }] of this.#lines.entries())
      if (requiresShipping === false) this.#move([{ line, quantity: from[line]! }], from, to, 'delivers')
    this.isClosed = isClosed
  }

  hasShipment(): boolean {
    return this.#shipments.some((shipment) => shipment !== null && shipment.lines.length > 0)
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

  record({ status, lines, overshipped = [], shipment = 0, credit, restock, isReturn }: Entry): void {
    if (lines !== undefined) {
      this.#shipments.push({ lines, overshipped })
      this.#move(lines, this.#waiting, this.#sent, 'ships')
      for (const { line, quantity } of overshipped) {
        if (this.#waiting[line]! > 0)
          this.#problems.push(`overships line ${line}, of which units are to ship`)
        this.taken[line]! += quantity
      }
    }
    if (status === 'shipment-cancelled') {
      const cancelled = this.#shipments[shipment - 1] ?? { lines: [], overshipped: [] }
      this.#move(cancelled.lines, this.#sent, this.#waiting, 'cancels the shipment of')
      for (const { line, quantity } of cancelled.overshipped) this.taken[line]! -= quantity
      this.#shipments[shipment - 1] = null
      if (cancelled.lines.length > 0) this.#setClosed(false)
    }
    if (status === 'shipped') this.#setClosed(true)
    if (status === 'shipped' && this.#waiting.some((units) => units > 0))
      this.#problems.push('is shipped with units left')
    for (const { line, quantity } of credit?.lines ?? []) {
      const unsent = isReturn === true ? 0 : Math.min(quantity, this.#waiting[line]!)
      if (quantity - unsent > this.#sent[line]!)
        this.#problems.push(`takes back more of line ${line} than it has`)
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
    const isAllSent = this.#lines.every(
      (one, line) => one.requiresShipping === false || this.#waiting[line] === 0,
    )
    const isStuck = ['placed', 'paid'].includes(status) && this.hasShipment() && isAllSent
    return isStuck ? [...this.#problems, 'is open with nothing left to ship'] : this.#problems
  }
}
