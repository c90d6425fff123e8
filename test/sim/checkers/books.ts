/**
 * Checks a shop's books: totals (P7), stock (P17), discount codes (P18), refunds (P19), invoices (P20) and
 * shipments (P25). It imports nothing from the product, so an error in the product's arithmetic can't hide
 * itself.
 */

import { Units, type BookedLine } from './units.ts'

/** The net amount at one tax rate, and its tax. All amounts are in minor units. */
export type BookedTax = { readonly rate: string; readonly net: number; readonly tax: number }

/** An entry of an order's history. `amount` is the money of a payment or refund. */
export type BookedEntry = {
  readonly status: string
  readonly by?: string
  /** For `edited`: the order until then. */
  readonly previous?: { readonly lines: readonly BookedLine[]; readonly total: number } | undefined
  readonly keepsLines?: true | undefined
  readonly isChargeback?: true | undefined
  readonly wasPending?: true | undefined
  /** The other order of an exchange, to or from which `amount` moves. */
  readonly exchange?: { readonly order: string } | undefined
  readonly amount?: number | undefined
  readonly restock?: boolean | undefined
  readonly isReturn?: boolean | undefined
  /** The units in a shipment, and the number of the shipment that the entry cancels or corrects. */
  readonly lines?: readonly { readonly line: number; readonly quantity: number }[] | undefined
  readonly overshipped?: readonly { readonly line: number; readonly quantity: number }[] | undefined
  readonly shipment?: number | undefined
  readonly credit?:
    | {
        readonly lines: readonly { readonly line: number; readonly quantity: number }[]
        readonly taxes: readonly BookedTax[]
        /** What is credited of the shipping. */
        readonly shipping?: number | null | undefined
        /** The part of `taxes` that names nothing. */
        readonly unassigned?: readonly BookedTax[] | undefined
      }
    | undefined
}

/** An order that was placed. */
export type BookedOrder = {
  readonly id: string
  readonly status: string
  readonly lines: readonly (BookedLine & { readonly unitPrice: number; readonly isGift?: true | undefined })[]
  /** The order whose returned items this one replaces. */
  readonly exchangeFor?: string | undefined
  readonly code: string | null
  /** The codes of the promotions that the order got at the checkout. */
  readonly promotions?: readonly string[]
  readonly pricesIncludeTax: boolean
  readonly discount: number
  readonly shipping: number
  readonly taxes: readonly BookedTax[]
  /** The part of one rate's tax that corrects the rounding of related orders. */
  readonly taxRounding?: { readonly rate: string; readonly amount: number } | undefined
  readonly total: number
  readonly history: readonly BookedEntry[]
}

/** An invoice or credit note. `content` is the whole document as text. */
export type BookedDocument = {
  readonly number: string
  readonly kind: string
  readonly order: string
  /** The invoice that a credit note corrects, and the one that an invoice replaces. */
  readonly corrects?: string | null
  readonly replaces?: string | undefined
  readonly taxes: readonly BookedTax[]
  readonly content: string
}

/** The state of a shop at rest. */
export type Books = {
  readonly orders: readonly BookedOrder[]
  /**
   * `supplied` is the sum of the units that the merchant put in. All numbers are those of all stocks
   * together.
   */
  readonly stock: readonly {
    readonly variant: string
    readonly quantity: number
    readonly supplied: number
    /** Absent if the shop can't tell. */
    readonly committed?: number | undefined
    readonly allowsOversell?: boolean
  }[]
  readonly codes: readonly { readonly code: string; readonly uses: number; readonly usesMax: number }[]
  readonly documents: readonly BookedDocument[]
}

/** A violation of the guarantee with this id in docs/internals/guarantees.md. */
export type Finding = { readonly guarantee: string; readonly text: string }

/** What an order's history adds up to. */
type Balance = {
  readonly order: BookedOrder
  readonly units: Units
  /** Since the latest edit that replaced the lines. */
  credits: BookedTax[]
  paid: number
  refunded: number
  /** Whether staff have refunded more than the order held. A bank or a provider may. */
  isOverRefunded: boolean
  /** Whether a refund has left nothing of the payments until then. More may arrive later. */
  wasAllRefunded: boolean
  /** Whether the order ended before any of it shipped. */
  isAborted: boolean
}

function sum(amounts: readonly number[]): number {
  return amounts.reduce((total, amount) => total + amount, 0)
}

function sumGross(taxes: readonly BookedTax[]): number {
  return sum(taxes.map(({ net, tax }) => net + tax))
}

/** Sums net and tax for each rate, as text that is equal for equal sums. */
function formatTaxes(taxes: readonly BookedTax[]): string {
  const sums = [...Map.groupBy(taxes, ({ rate }) => rate)].map(
    ([rate, parts]) =>
      `${sum(parts.map(({ net }) => net))} + ${sum(parts.map(({ tax }) => tax))} at ${rate}%`,
  )
  return sums
    .filter((text) => !text.startsWith('0 + 0 '))
    .sort()
    .join(', ')
}

function computeBalance(order: BookedOrder): Balance {
  const { history } = order
  const versions = [...history.flatMap(({ previous }) => previous ?? []), order]
  const units = new Units(versions[0]!.lines)
  const reopened = history.findLastIndex(({ status }) => status === 'reopened')
  const money = { credits: [], paid: 0, refunded: 0, isOverRefunded: false, wasAllRefunded: false }
  const balance: Balance = { order, units, isAborted: false, ...money }
  // No sum shows the payments of a free order.
  let zeroPayments = 0
  for (const [index, entry] of history.entries()) {
    const { status, amount = 0, credit, restock } = entry
    if (status === 'cancelled' && index < reopened) continue
    if (status === 'edited') {
      versions.shift()
      if (entry.by === 'system') units.reprice(versions[0]!.lines)
      else if (entry.keepsLines) units.extend(versions[0]!.lines)
      else {
        units.edit(versions[0]!.lines)
        balance.credits = []
      }
      zeroPayments = 0
    }
    if (entry.amount === 0) zeroPayments += status === 'paid' || status === 'refund-failed' ? 1 : -1
    units.record(entry)
    if (status === 'paid') balance.paid += amount
    if (status === 'refunded') balance.refunded += amount
    if (status === 'payment-voided') balance.paid -= amount
    if (status === 'refund-failed' && !entry.wasPending) balance.refunded -= amount
    const isByStaff = status === 'refunded' && entry.by !== 'system' && !entry.exchange && !entry.isChargeback
    balance.isOverRefunded ||= isByStaff && amount > 0 && balance.refunded > balance.paid
    balance.credits.push(...(credit?.taxes ?? []))
    const isAllCredited = sumGross(balance.credits) === versions[0]!.total
    const isAllRefunded = status === 'refunded' && balance.paid === balance.refunded && zeroPayments === 0
    balance.wasAllRefunded ||= isAllRefunded
    const isGivenUp = units.areAllRemoved() || (isAllRefunded && !entry.keepsLines)
    const ends = status === 'cancelled' || (isAllCredited && isGivenUp)
    balance.isAborted ||= ends && !units.isClosed && !units.hasShipment()
    if (ends) units.end(restock)
  }
  return balance
}

/** The largest correction of the tax's rounding that one exchange or edit may make, in minor units. */
const correctionMax = 5

function* checkTotal(order: BookedOrder): Generator<string> {
  const { id, lines, discount, shipping, taxes, taxRounding, total, pricesIncludeTax } = order
  const prices = sum(lines.map(({ quantity, unitPrice }) => quantity * unitPrice)) - discount + shipping
  const parts = prices + (pricesIncludeTax ? 0 : sum(taxes.map(({ tax }) => tax)))
  if (total !== parts || total !== sumGross(taxes))
    yield `order ${id} costs ${total}, its parts ${parts}, and its rates ${formatTaxes(taxes)}`
  // Each charge rounds its own tax, and an exchange takes over that of its return.
  const charges = order.history.filter(({ status, keepsLines }) => status === 'edited' && keepsLines)
  const roundings = 1 + charges.length + Number(!!order.exchangeFor)
  for (const { rate, net, tax } of taxes) {
    const correction = taxRounding?.rate === rate ? taxRounding.amount : 0
    if (Math.abs(correction) > correctionMax * roundings)
      yield `order ${id} corrects the rounding of its tax by ${correction}`
    const expected = net === 0 ? 0 : Math.max(0, (net * Number(rate)) / 100 + correction)
    if (Math.abs(tax - expected) > roundings) yield `order ${id} has ${tax} as ${rate}% of ${net}`
  }
}

function countTaken(balances: readonly Balance[], variant: string): number {
  return sum(balances.map(({ units }) => units.countTaken(variant)))
}

/**
 * Counts the tracked units in orders that are neither paid nor shipped. One that staff created, edited or
 * reopened has their consent.
 */
export function countUnpaidUnits({ orders, stock }: Books): number {
  const lines = orders
    .filter(
      ({ status, history }) =>
        status === 'placed' &&
        history[0]?.by !== 'admin' &&
        history.every(
          (entry) =>
            !['cancelled', 'edited', 'payment-voided'].includes(entry.status) &&
            !entry.isChargeback &&
            entry.lines === undefined,
        ),
    )
    .flatMap((order) => order.lines.filter((line) => stock.some(({ variant }) => variant === line.variant)))
  // A gift counts toward no limit, because the shopper has not asked for the gift.
  return sum(lines.map(({ quantity, isGift }) => (isGift ? 0 : quantity)))
}

function* checkStock({ stock }: Books, balances: readonly Balance[]): Generator<string> {
  for (const { variant, quantity, supplied, committed, allowsOversell = false } of stock) {
    const sold = countTaken(balances, variant)
    if (!allowsOversell && (quantity < 0 || sold > supplied))
      yield `${variant} is oversold: ${sold} of ${supplied} are sold`
    if (quantity + sold !== supplied)
      yield `${variant} has ${quantity} in stock and ${sold} sold, but ${supplied} were supplied`
    const open = balances.filter(({ order }) => order.status === 'placed' || order.status === 'paid')
    const waiting = sum(open.map(({ units }) => units.countWaiting(variant)))
    if ((committed ?? waiting) !== waiting)
      yield `${variant} has ${committed} committed, but ${waiting} to ship`
  }
}

function* checkCodes({ codes }: Books, balances: readonly Balance[]): Generator<string> {
  for (const { code, uses, usesMax } of codes) {
    const holders = balances.filter(
      ({ order, isAborted }) => (order.code === code || order.promotions?.includes(code)) && !isAborted,
    ).length
    if (holders > usesMax) yield `the code ${code} is for ${usesMax}, and ${holders} orders hold it`
    if (uses !== holders) yield `the code ${code} counts ${uses} uses, and ${holders} orders hold it`
  }
}

function* checkRefunds(balance: Balance): Generator<string> {
  const { order, credits, paid, refunded, isOverRefunded, wasAllRefunded } = balance
  const { id, status, history, taxes } = order
  if (isOverRefunded || (status === 'refunded' && !wasAllRefunded))
    yield `order ${id} is ${status}, with payments of ${paid} and refunds of ${refunded}`
  const exceeds = ({ rate, net, tax }: BookedTax): boolean => {
    const parts = credits.filter((part) => part.rate === rate)
    return sum(parts.map((part) => part.net)) > net || sum(parts.map((part) => part.tax)) > tax
  }
  // A cancellation credits the rest without naming it. Its credit note does.
  const isComplete = status === 'refunded' && history.every((entry) => entry.status !== 'cancelled')
  const isWrong = isComplete && order.total > 0 && formatTaxes(credits) !== formatTaxes(taxes)
  if (isWrong || taxes.some(exceeds))
    yield `order ${id} is of ${formatTaxes(taxes)}, and its credits are ${formatTaxes(credits)}`
}

/** Lists the amounts that an order has received from another, and below 0 those that it has given to it. */
function listTransfers({ history }: BookedOrder, other: string): number[] {
  return history.flatMap(({ status, amount, exchange }) =>
    exchange?.order === other && amount !== undefined ? (status === 'paid' ? amount : -amount) : [],
  )
}

/** Checks that an exchange has one return, and that what leaves one of its orders arrives at the other. */
function* checkExchanges({ orders }: Books, { id, exchangeFor, history }: BookedOrder): Generator<string> {
  const find = (other?: string) => orders.find((order) => order.id === other)
  for (const { exchange } of history)
    if (exchange && exchange.order !== exchangeFor && find(exchange.order)?.exchangeFor !== id)
      yield `order ${id} is offset against ${exchange.order}, which is no exchange of it`
  if (exchangeFor === undefined) return
  const first = find(exchangeFor)
  const returns = first?.history.filter(({ exchange, credit }) => exchange?.order === id && credit) ?? []
  if (returns.length !== 1) yield `the exchange ${id} has ${returns.length} returns`
  const received = listTransfers(find(id)!, exchangeFor)
  const given = first ? listTransfers(first, id) : []
  if (received.join() !== given.map((amount) => -amount).join())
    yield `the exchange ${id} has the transfers ${received.join()}, and its first order ${given.join()}`
}

function* checkOrderDocuments({ documents }: Books, { order, credits }: Balance): Generator<string> {
  const all = documents.filter((document) => document.order === order.id)
  const withdrawn = all.flatMap(({ replaces }) => replaces ?? [])
  for (const number of withdrawn) {
    const [charged, credited] = (['number', 'corrects'] as const).map((name) =>
      formatTaxes(all.filter((document) => document[name] === number).flatMap(({ taxes }) => taxes)),
    )
    if (charged !== credited)
      yield `the withdrawn ${number} is of ${charged}, and its credit notes of ${credited}`
  }
  const own = all.filter(({ number, corrects }) => !withdrawn.includes(corrects ?? number))
  if (own.length === 0) return
  const invoices = own.filter(({ kind }) => kind === 'invoice')
  const invoiced = invoices.flatMap(({ taxes }) => taxes)
  // An invoice bills what the credits until then have left, and each later one has a credit note.
  const stored = order.history.map(({ credit }) => credit?.taxes ?? [])
  const deducted = stored
    .map((_taxes, index) => stored.slice(0, index + 1).flat())
    .find((taxes) => formatTaxes([...invoiced, ...taxes]) === formatTaxes(order.taxes))
  if (invoices.length !== 1 || deducted === undefined)
    yield (
      `order ${order.id} is of ${formatTaxes(order.taxes)}, ` +
      `its ${invoices.length} invoices of ${formatTaxes(invoiced)}`
    )
  const notes = own.filter(({ kind }) => kind !== 'invoice').flatMap(({ taxes }) => taxes)
  const due = order.status === 'cancelled' || order.status === 'refunded' ? order.taxes : credits
  if (
    sumGross(notes) + sumGross(due) > 0 &&
    formatTaxes([...(deducted ?? []), ...notes]) !== formatTaxes(due)
  )
    yield (
      `order ${order.id} was credited ${formatTaxes(due)}, ` +
      `and its credit notes are of ${formatTaxes(notes)}`
    )
}

/** Returns a sentence for each series of one shop that does not count 1, 2, 3 and so on. */
export function checkSeries(documents: readonly BookedDocument[]): string[] {
  const series = Map.groupBy(documents, ({ number }) => number.replace(/-\d+$/, ''))
  return [...series].flatMap(([name, members]) => {
    const sequence = members.map(({ number }) => Number(number.slice(name.length + 1))).sort((a, b) => a - b)
    const isWhole = sequence.every((number, position) => number === position + 1)
    return isWhole ? [] : [`the series ${name} has the numbers ${sequence.join(', ')}`]
  })
}

/**
 * Returns a sentence for each number with two contents, among documents that were read at any time and in any
 * shop.
 */
export function checkDocumentsUnchanged(documents: readonly BookedDocument[]): string[] {
  return [...Map.groupBy(documents, ({ number }) => number)].flatMap(([number, reads]) => {
    const contents = new Set(reads.map(({ content }) => content))
    return contents.size === 1 ? [] : [`the document ${number} is ${[...contents].join(' and ')}`]
  })
}

/** Returns the violations in the books. `earlier` has the documents that clients read during the run. */
export function checkBooks(books: Books, earlier: readonly BookedDocument[]): Finding[] {
  const { orders, documents } = books
  const balances = orders.map(computeBalance)
  const lost = earlier.filter(({ number }) => documents.every((document) => document.number !== number))
  const texts = {
    P7: orders.flatMap((order) => [...checkTotal(order)]),
    P17: [...checkStock(books, balances)],
    P18: [...checkCodes(books, balances)],
    P19: balances.flatMap((balance) => [...checkRefunds(balance), ...checkExchanges(books, balance.order)]),
    P20: [
      ...checkSeries(documents),
      ...checkDocumentsUnchanged([...earlier, ...documents]),
      ...lost.map(({ number }) => `the document ${number} is lost`),
      ...balances.flatMap((balance) => [...checkOrderDocuments(books, balance)]),
    ],
    P25: balances.flatMap(({ order, units }) =>
      units.check(order.status).map((text) => `order ${order.id} ${text}`),
    ),
  }
  return Object.entries(texts).flatMap(([guarantee, found]) => found.map((text) => ({ guarantee, text })))
}

/**
 * Returns whether a credit took over an amount that named nothing. The last one does so anyway, so something
 * must remain.
 */
function hasAssignment({ history, total }: BookedOrder): boolean {
  const credits = history.flatMap(({ credit }) => credit ?? [])
  return credits.some(
    ({ unassigned = [] }, index) =>
      sumGross(unassigned) < 0 && sumGross(credits.slice(0, index + 1).flatMap(({ taxes }) => taxes)) < total,
  )
}

/**
 * Counts the situations in the books that the checks are about. Books without them pass, but prove nothing.
 */
export function countCoverage({ orders, stock, codes, documents }: Books) {
  const balances = orders.map(computeBalance)
  const isTracked = (variant: string): boolean => stock.some((level) => level.variant === variant)
  const hasReturned = ({ order, units: { taken } }: Balance): boolean =>
    order.lines.some(({ variant, quantity }, line) => isTracked(variant) && taken[line]! < quantity)
  const hasParts = ({ status, history }: BookedOrder): boolean =>
    status === 'refunded' && history.filter(({ credit }) => credit !== undefined).length > 1
  const countCredits = (
    isMeant: (credit: NonNullable<BookedEntry['credit']>, order: BookedOrder) => boolean,
  ) =>
    orders.flatMap((order) => order.history.filter(({ credit }) => credit && isMeant(credit, order))).length
  const countWith = (name: string): number =>
    orders.filter(({ history }) => history.some(({ status }) => status === name)).length
  return {
    'orders with tax': orders.filter(({ taxes }) => taxes.some(({ tax }) => tax > 0)).length,
    'tracked units sold': sum(stock.map(({ variant }) => countTaken(balances, variant))),
    'variants sold out': stock.filter(({ quantity }) => quantity === 0).length,
    'orders that gave stock back': balances.filter(hasReturned).length,
    'codes used up': codes.filter(({ uses, usesMax }) => uses === usesMax).length,
    'orders that gave a code back': balances.filter(({ order, isAborted }) => isAborted && order.code).length,
    'orders paid short': balances.filter(({ order, paid }) => paid > 0 && paid < order.total).length,
    'orders paid too much': balances.filter(({ order, paid }) => paid > order.total).length,
    'orders with a refund': balances.filter(({ refunded }) => refunded > 0).length,
    'orders refunded in parts': orders.filter(hasParts).length,
    'orders shipped in parts': countWith('partially-shipped'),
    'orders with a canceled shipment': countWith('shipment-cancelled'),
    'edited orders': countWith('edited'),
    'edits after a credit or a shipment': orders.filter(({ history }) =>
      history.some(({ keepsLines }) => keepsLines),
    ).length,
    'exchanges paid by their return': orders.filter(
      (order) => listTransfers(order, order.exchangeFor ?? '').length > 0,
    ).length,
    'exchanges that gave money back': orders.filter(
      (order) => listTransfers(order, order.exchangeFor ?? '').length > 1,
    ).length,
    'price reductions': countCredits(({ lines }) => lines.some(({ quantity }) => quantity === 0)),
    'parts of shipping credited': countCredits(
      ({ shipping }, order) => (shipping ?? Infinity) < order.shipping,
    ),
    'amounts assigned afterwards': orders.filter(hasAssignment).length,
    invoices: documents.filter(({ kind }) => kind === 'invoice').length,
    'credit notes': documents.filter(({ kind }) => kind !== 'invoice').length,
  }
}
