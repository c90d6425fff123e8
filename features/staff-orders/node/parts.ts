/** Compares a draft with its order: which of the order's units each of the draft's lines continues. */

import { getCurrent } from '#node/shop/orders/ledger/current.ts'
import { countReturnable, getQuote, getRemainder, isStaffEdit } from '#node/shop/orders/ledger/ledger.ts'
import { getOrderAtRevision } from '#node/shop/orders/ledger/state-machine.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import { sumByLine } from '#node/shop/orders/shipments/shipments.ts'
import { valueKept } from '#node/shop/quotes/credits.ts'
import { allocate, scale } from '#node/shop/quotes/rounding.ts'
import type { VariantId } from '#util/ids.ts'
import { sum, sumBy } from '#util/lists.ts'
import type { Draft } from './draft.ts'

type Line = OrderRecord['lines'][number]
type Catalog = { readonly variants: Pick<OrderRows['variants'], 'get'> }

/**
 * The units of a draft's line that have the same terms, and so become one line of the order. Most lines are
 * one part. Without `unitPrice`, the catalog's applies. Amounts are in minor units.
 */
export type Part = Omit<Draft['lines'][number], 'line'> & {
  /** The index of the draft's line, and that of the order's line which it continues, or -1. */
  readonly row: number
  readonly origin: number
  /** The units that it takes over from the order, and those of them that stay in their line. */
  readonly taken: number
  readonly staying: number
  /** What the code and what staff have taken off the units that it takes over. */
  readonly given: number
  readonly reduction: number
}

/** Units of an order's line that a draft's line takes over. */
type Claim = { readonly origin: number; readonly units: number }

const sumUnits = (claims: readonly Claim[]): number => sumBy(claims, ({ units }) => units)

const unclaimed = { origin: -1, taken: 0, staying: 0, given: 0, reduction: 0 }

/** Returns whether a variant is a size or color of a line's product. */
function isSameProduct({ variants }: Catalog, variant: VariantId, line: Line): boolean {
  const wanted = variants.get(variant)
  const old = variants.get(line.variant)
  // The product of a deleted variant is unknown, so its price alone decides.
  return old === null ? wanted?.price === line.unitPrice : wanted?.handle === old.handle
}

/** Returns whether a line keeps its price with this variant: one of its product, at its price then or now. */
export function keepsPrice(tables: OrderRows, variant: VariantId, line: Line): boolean {
  if (variant === line.variant) return true
  const prices = [line.unitPrice, tables.variants.get(line.variant)?.price]
  return isSameProduct(tables, variant, line) && prices.includes(tables.variants.get(variant)!.price)
}

/** Returns the units of each line that a draft replaces: all in an edit, or those that come back. */
export function countReplaced({ edit, exchange }: Draft, order: OrderRecord): readonly number[] {
  const kept = getRemainder(order).quantities
  if (edit !== undefined) return kept
  const named = (exchange?.lines ?? []).filter(({ line }) => line < kept.length)
  return sumByLine(order, named).map((units, line) => Math.min(units, kept[line]!))
}

/**
 * Returns the units that each line of a draft takes over. One that names no line takes those of its variant,
 * and then those of its product that no other line has.
 * @param replaced The units of each of the order's lines that can be taken.
 */
function claimUnits(
  { variants }: OrderRows,
  draft: Pick<Draft, 'lines'>,
  order: OrderRecord,
  replaced: readonly number[],
): Claim[][] {
  const free = [...replaced]
  const claims = draft.lines.map((): Claim[] => [])
  const claim = (
    fits: (wanted: Draft['lines'][number], origin: number, isFirst: boolean) => boolean,
  ): void => {
    for (const [row, wanted] of draft.lines.entries()) {
      const own = claims[row]!
      let missing = wanted.quantity - sumUnits(own)
      for (const origin of wanted.line === undefined ? free.keys() : [wanted.line]) {
        const units = Math.min(missing, free[origin] ?? 0)
        if (units === 0 || !fits(wanted, origin, own.length === 0)) continue
        own.push({ origin, units })
        free[origin]! -= units
        missing -= units
      }
    }
  }
  // Every line may be compared with every other, so each variant is read only once.
  const known = new Map(
    [...draft.lines, ...order.lines].map(({ variant }) => [variant, variants.get(variant)]),
  )
  const catalog = { variants: { get: (id: VariantId) => known.get(id) ?? null } }
  const isSame = (variant: VariantId, origin: number): boolean => order.lines[origin]!.variant === variant
  claim(({ variant, line }, origin) => line !== undefined && isSame(variant, origin))
  claim(({ line }) => line !== undefined)
  // Lines that repeat a variant, as with two engravings, get one of the order's lines each.
  claim(
    ({ variant }, origin, isFirst) => isFirst && isSame(variant, origin) && free[origin] === replaced[origin],
  )
  claim(({ variant }, origin) => isSame(variant, origin))
  claim(({ variant }, origin) => isSameProduct(catalog, variant, order.lines[origin]!))
  return claims
}

/** Returns the parts with their shares of what is off the lines that they continue. */
function withShares(order: OrderRecord, parts: readonly Part[]): Part[] {
  const { lines, quote } = getCurrent(order)
  const remainder = getRemainder(order)
  const staying = order.lines.map((_line, line) => {
    const own = parts.filter(({ origin }) => origin === line)
    return (
      sumBy(own, (part) => part.staying) || remainder.quantities[line]! - sumBy(own, ({ taken }) => taken)
    )
  })
  const going = staying.map((units, line) => remainder.quantities[line]! - units)
  // The units that go are rounded like their credit, so that a change of size costs no cent.
  const values = valueKept(getQuote(order), remainder, going)
  const shared = [...parts]
  for (const [index, { line, quantity, unitPrice }] of lines.entries()) {
    const own = parts.filter(({ origin }) => origin === line)
    if (own.every(({ taken }) => taken === 0)) continue
    const moving = own.map((part) => part.taken - part.staying)
    const divide = (whole: number, kept: number): number[] => {
      const shares = allocate(Math.max(0, whole - kept), [...moving, going[line]! - sum(moving)])
      return own.map((part, at) => (part.staying > 0 ? kept : shares[at]!))
    }
    const { discount, reduction = 0 } = quote.lines[index]!
    const discounts = divide(discount, staying[line]! * unitPrice - values[line]!)
    const reductions =
      reduction === discount ? discounts : divide(reduction, scale(reduction, staying[line]!, quantity))
    for (const [at, part] of own.entries())
      shared[parts.indexOf(part)] = {
        ...part,
        given: discounts[at]! - reductions[at]!,
        reduction: part.reduction + reductions[at]!,
      }
  }
  return shared
}

/**
 * Joins the parts of a draft's line that have the same terms. Units with a reduction stay apart, or the
 * others would take some of it with them when they go.
 */
function join(parts: readonly Part[]): Part[] {
  const describe = ({ unitPrice, metadata }: Part): string => JSON.stringify([unitPrice, metadata])
  const joined: Part[] = []
  for (const part of parts) {
    const last = joined.at(-1)
    if (
      last === undefined ||
      part.staying + part.reduction + last.reduction > 0 ||
      describe(last) !== describe(part)
    )
      joined.push(part)
    else {
      const quantity = last.quantity + part.quantity
      joined[joined.length - 1] = {
        ...last,
        quantity,
        taken: last.taken + part.taken,
        given: last.given + part.given,
      }
    }
  }
  return joined
}

/** Returns the lines that the last edit has removed. They come back at their price, which undoes it. */
function listRemoved(order: OrderRecord): Line[] {
  const last = order.history.findLastIndex(isStaffEdit)
  const kept = new Set(getCurrent(order).lines.map(({ variant }) => variant))
  return last < 0
    ? []
    : getCurrent(getOrderAtRevision(order, last)).lines.filter(({ variant }) => !kept.has(variant))
}

/** Returns the units of each line that an edit with `keepsLines` has removed, and not moved to another. */
function countDropped(tables: OrderRows, before: OrderRecord, after: OrderRecord): number[] {
  const { quantities } = getRemainder(before)
  const byText = Map.groupBy(getCurrent(before).lines, ({ metadata }) => JSON.stringify(metadata))
  const lines = getCurrent(after).lines.map(({ variant, quantity, line, metadata }) => {
    if (line < quantities.length) return { variant, quantity, line }
    const [source, other] = byText.get(JSON.stringify(metadata)) ?? []
    const isMoved = source !== undefined && other === undefined && isSameProduct(tables, variant, source)
    return { variant, quantity, line: isMoved ? source.line : undefined }
  })
  const claims = claimUnits(tables, { lines }, before, quantities).flat()
  return quantities.map((units, line) => units - sumUnits(claims.filter(({ origin }) => origin === line)))
}

const sumReductions = (order: OrderRecord): number =>
  sumBy(getCurrent(order).quote.lines, ({ reduction = 0 }) => reduction)

/**
 * Returns the units that each line of an edit adds in the place of those that the last edit has removed. They
 * continue their old line, and get its text and what staff had taken off it.
 */
function claimDropped(tables: OrderRows, draft: Draft, order: OrderRecord, claims: readonly Claim[][]) {
  const { history, lineMetadata } = order
  const last = history.findLastIndex(isStaffEdit)
  if (draft.edit === undefined || history[last]?.credit === undefined) return claims.map(() => [])
  const before = { ...getOrderAtRevision(order, last), lineMetadata }
  const after = { ...getOrderAtRevision(order, last + 1), lineMetadata }
  const old = getCurrent(before)
  const lines = draft.lines.map((one, row) => ({ ...one, quantity: one.quantity - sumUnits(claims[row]!) }))
  // A reduction that has moved to another line must not be given twice.
  let lost = Math.max(0, sumReductions(before) - sumReductions(after))
  return claimUnits(tables, { lines }, before, countDropped(tables, before, after)).map((own) =>
    own.map(({ origin, units }) => {
      const index = old.lines.findIndex(({ line }) => line === origin)
      const { quantity, reduction: whole = 0 } = old.quote.lines[index]!
      const reduction = Math.min(lost, Math.ceil((whole * units) / quantity))
      lost -= reduction
      return { origin, units, reduction }
    }),
  )
}

/** Returns whether an edit removes a line's text or reduction, which its undo would need. */
export function dropsTerms(order: OrderRecord, parts: readonly Part[]): boolean {
  const { lines, quote } = getCurrent(order)
  return lines.some(({ line, quantity, metadata }, index) => {
    const taken = sumBy(parts, (part) => (part.origin === line ? part.taken : 0))
    return quote.lines[index]!.reduction ? taken < quantity : taken === 0 && metadata !== undefined
  })
}

/**
 * Returns the first part of each line of a draft, and then all further ones. Units leave their line if their
 * variant, price or tax changes. Those that have shipped keep their price and tax.
 * @param isTaxedAnew Whether the place of taxation changes.
 */
export function listParts(
  tables: OrderRows,
  draft: Draft,
  order: OrderRecord | null,
  isTaxedAnew: boolean,
): Part[] {
  if (order === null) return draft.lines.map((wanted, row) => ({ ...wanted, ...unclaimed, row }))
  const shipped = countReturnable(order)
  const removed = draft.edit === undefined ? [] : listRemoved(order)
  const continued = new Set<number>()
  const claimsByRow = claimUnits(tables, draft, order, countReplaced(draft, order))
  const dropped = claimDropped(tables, draft, order, claimsByRow)
  const parts = claimsByRow.flatMap((claims, row) => {
    const wanted = draft.lines[row]!
    const toPart = (origin: number, quantity: number): Part => {
      const old = order.lines[origin]
      const agreed =
        old && keepsPrice(tables, wanted.variant, old)
          ? old.unitPrice
          : removed.find(({ variant }) => variant === wanted.variant)?.unitPrice
      const { variant, unitPrice = agreed, metadata = order.lineMetadata?.[origin] ?? undefined } = wanted
      return { ...unclaimed, row, origin, variant, quantity, unitPrice, metadata }
    }
    const claimed = claims.flatMap(({ origin, units }) => {
      const part = toPart(origin, units)
      const { variant, unitPrice } = order.lines[origin]!
      const canStay = draft.edit !== undefined && variant === part.variant && !continued.has(origin)
      const isRepriced = isTaxedAnew || unitPrice !== part.unitPrice
      const staying = canStay ? Math.min(units, isRepriced ? shipped[origin]! : units) : 0
      if (staying > 0) continued.add(origin)
      return [
        { ...part, quantity: staying, taken: staying, staying, unitPrice },
        { ...part, quantity: units - staying, taken: units - staying },
      ]
    })
    const restored = dropped[row]!.map(({ origin, units, reduction }) => ({
      ...toPart(origin, units),
      reduction,
    }))
    const all = [...claims, ...dropped[row]!]
    const added = toPart(all.at(-1)?.origin ?? wanted.line ?? -1, wanted.quantity - sumUnits(all))
    return [...claimed, ...restored, added].filter(({ quantity }) => quantity > 0)
  })
  const rows = Array.from(Map.groupBy(withShares(order, parts), ({ row }) => row).values(), (own) =>
    isTaxedAnew && own[0]!.staying > 0 ? [own[0]!, ...join(own.slice(1))] : join(own),
  )
  return [...rows.map((own) => own[0]!), ...rows.flatMap((own) => own.slice(1))]
}
