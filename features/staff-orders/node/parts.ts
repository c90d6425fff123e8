/**
 * Matches the lines of a draft with the units of the existing order. A draft line that "continues" an order
 * line takes over its units, with their agreed price, discount and metadata. For example, changing a shirt's
 * size from M to L continues the shirt's line.
 */

import { sum, sumBy } from 'es-toolkit/math'
import type { Discount } from '#node/shop/discounts/discount.ts'
import { getQuote, getRemainder } from '#node/shop/orders/ledger/credits.ts'
import { getCurrent } from '#node/shop/orders/ledger/current.ts'
import { findLatest } from '#node/shop/orders/ledger/events.ts'
import { listExchanges } from '#node/shop/orders/ledger/exchanges.ts'
import { countReturnable } from '#node/shop/orders/ledger/places.ts'
import { getOrderAtRevision } from '#node/shop/orders/ledger/state-machine.ts'
import type { OrderRecord, OrderLine } from '#node/shop/orders/order.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import { sumByLine } from '#node/shop/orders/shipments/shipments.ts'
import { valueKept } from '#node/shop/quotes/credits.ts'
import { allocate, scale } from '#node/shop/quotes/rounding.ts'
import type { VariantId } from '#util/ids.ts'
import type { Draft } from './draft.ts'
import { isSameProduct, priceOtherVariant } from './variants.ts'

/**
 * Units of one draft line that have the same price and metadata, and so become one line of the order. Most
 * draft lines are a single part. Without `unitPrice`, the catalog's price applies. Amounts are in minor
 * units.
 */
export type Part = Omit<Draft['lines'][number], 'line'> & {
  /**
   * `row` is the index of the draft's line. `origin` is the index of the order's line that the part
   * continues, or -1.
   */
  readonly row: number
  readonly origin: number
  /**
   * `taken` is the number of units that the part takes over from the order. `staying` is how many of those
   * remain in their original order line.
   */
  readonly taken: number
  readonly staying: number
  /**
   * The discounts on the units that are taken over: `given` by the discount code, and `reduction` by a
   * promotion or by staff.
   */
  readonly given: number
  readonly reduction: number
  /** The group's percentage that a new item gets. Its saving is not yet in `reduction`. */
  readonly promotion?: Discount | undefined
  /** Set if the part is a gift that the order has, or had before its last edit. */
  readonly isGift?: true | undefined
  /**
   * The agreed price before a switch between pickup and delivery. If it is set, `unitPrice` is the price in
   * the shop's country, from which an export may deduct the tax.
   */
  readonly formerPrice?: number
}

/** The group's percentage for the new items of a draft's line, by the index of that line. */
export type RowPromotions = ReadonlyMap<number, Discount>

/** Units of an order's line that a draft's line takes over. */
type Claim = { readonly origin: number; readonly units: number }

const sumUnits = (claims: readonly Claim[]): number => sumBy(claims, (claim) => claim.units)

const unclaimed = { origin: -1, taken: 0, staying: 0, given: 0, reduction: 0 }

/** Returns the code of the promotion that a part gets, or whose reduction or gift it takes over from `order`. */
export function findPromotion(order: OrderRecord | null, part: Part): string | undefined {
  if (part.promotion !== undefined) return part.promotion.code
  return part.reduction > 0 || part.isGift ? order?.quote?.lines[part.origin]?.promotion : undefined
}

/**
 * Returns how many units of each order line a draft replaces: all remaining units in an edit, or the returned
 * units in an exchange.
 */
export function countReplaced({ edit, exchange }: Draft, order: OrderRecord): readonly number[] {
  const kept = getRemainder(order).quantities
  if (edit !== undefined) return kept
  const named = (exchange?.lines ?? []).filter(({ line }) => line < kept.length)
  return sumByLine(order, named).map((units, line) => Math.min(units, kept[line]!))
}

/**
 * Returns, for each draft line, the units of the order that it takes over. A draft line that names no order
 * line first takes units of the same variant, and then unclaimed units of the same product.
 * @param replaced How many units of each order line can be taken.
 */
function claimUnits(
  { variants }: OrderRows,
  draft: Pick<Draft, 'lines'>,
  order: OrderRecord,
  replaced: readonly number[],
): Claim[][] {
  const free = [...replaced]
  const claims = draft.lines.map((): Claim[] => [])
  // Read each variant once, up front, because the matching below compares it with several lines.
  const known = new Map(
    [...draft.lines, ...order.lines].map(({ variant }) => [variant, variants.get(variant)]),
  )
  const byProduct = Map.groupBy(free.keys(), (origin) => known.get(order.lines[origin]!.variant)?.handle)
  /** Returns the order lines of a variant's product, and those whose variant was deleted, in order. */
  const listOrigins = (variant: VariantId): number[] =>
    [known.get(variant)?.handle, undefined]
      .flatMap((handle) => byProduct.get(handle) ?? [])
      .sort((a, b) => a - b)
  const claim = (
    fits: (wanted: Draft['lines'][number], origin: number, isFirst: boolean) => boolean,
  ): void => {
    for (const [row, wanted] of draft.lines.entries()) {
      const own = claims[row]!
      let missing = wanted.quantity - sumUnits(own)
      if (missing === 0) continue
      for (const origin of wanted.line === undefined ? listOrigins(wanted.variant) : [wanted.line]) {
        const units = Math.min(missing, free[origin] ?? 0)
        if (units === 0 || !fits(wanted, origin, own.length === 0)) continue
        own.push({ origin, units })
        free[origin]! -= units
        missing -= units
      }
    }
  }
  const catalog = { variants: { get: (id: VariantId) => known.get(id) ?? null } }
  const isSame = (variant: VariantId, origin: number): boolean => order.lines[origin]!.variant === variant
  claim(({ variant, line }, origin) => line !== undefined && isSame(variant, origin))
  // Units with a promotion can become another size, but not another product, which would get the promotion.
  claim(
    ({ variant, line }, origin) =>
      line !== undefined &&
      (!order.quote?.lines[origin]!.promotion || isSameProduct(catalog, variant, order.lines[origin]!)),
  )
  // If a variant is in several lines, such as two mugs with different engravings, first pair each draft line
  // with an order line of its own.
  claim(
    ({ variant }, origin, isFirst) => isFirst && isSame(variant, origin) && free[origin] === replaced[origin],
  )
  claim(({ variant }, origin) => isSame(variant, origin))
  claim(({ variant }, origin) => isSameProduct(catalog, variant, order.lines[origin]!))
  return claims
}

/**
 * Returns the parts with `given` and `reduction` set to their shares of the discounts on the order lines that
 * they continue.
 */
function withShares(order: OrderRecord, parts: readonly Part[]): Part[] {
  const { lines, quote } = getCurrent(order)
  const remainder = getRemainder(order)
  const staying = order.lines.map((_line, line) => {
    const own = parts.filter(({ origin }) => origin === line)
    return (
      sumBy(own, (part) => part.staying) || remainder.quantities[line]! - sumBy(own, (part) => part.taken)
    )
  })
  const going = staying.map((units, line) => remainder.quantities[line]! - units)
  // Value the units that leave a line with the same rounding as a credit for them. Otherwise changing an
  // item's size could change the total by a cent.
  const values = valueKept(getQuote(order), remainder, going)
  const step = quote.amountStep ?? 1
  const shared = [...parts]
  for (const [index, { line, quantity, unitPrice }] of lines.entries()) {
    const own = parts.filter(({ origin }) => origin === line)
    if (own.every(({ taken }) => taken === 0)) continue
    const moving = own.map((part) => part.taken - part.staying)
    const weights = [...moving, going[line]! - sum(moving)].map((units) => units * step)
    const divide = (whole: number, kept: number): number[] => {
      const shares = allocate(Math.max(0, whole - kept), weights, step)
      return own.map((part, at) => (part.staying > 0 ? kept : shares[at]!))
    }
    const { discount, reduction = 0 } = quote.lines[index]!
    const discounts = divide(discount, staying[line]! * unitPrice - values[line]!)
    const reductions =
      reduction === discount ? discounts : divide(reduction, scale(reduction, staying[line]!, quantity, step))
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
 * Merges the adjacent parts of a draft line that have the same price and metadata. Units with a reduction
 * are not merged. Otherwise the reduction would be spread over all units, and removing a full-price
 * unit would remove some of it.
 */
function join(parts: readonly Part[]): Part[] {
  const describe = ({ unitPrice, metadata, isGift, promotion }: Part): string =>
    JSON.stringify([unitPrice, metadata, isGift, promotion?.id])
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

/**
 * Returns an earlier version's `lines` if their prices hold for `order`, and otherwise none. They don't hold if
 * only one of the two has the shop's tax deducted, as after a switch between an export and a pickup.
 */
function keepComparable(order: OrderRecord, earlier: OrderRecord, lines: OrderLine[]): OrderLine[] {
  return !order.quote?.isHomeTaxDeducted === !earlier.quote?.isHomeTaxDeducted ? lines : []
}

/**
 * Returns the lines that the order's last edit removed. If staff add such a variant again, it gets its old
 * price, so that the edit can be undone exactly.
 */
function listRemoved(order: OrderRecord): OrderLine[] {
  const last = findLatest(order, 'edited')
  if (last === undefined) return []
  const kept = new Set(getCurrent(order).lines.map((line) => line.variant))
  const before = getOrderAtRevision(order, last.index)
  return keepComparable(
    order,
    before,
    getCurrent(before).lines.filter(({ variant }) => !kept.has(variant)),
  )
}

/**
 * Returns the lines that the customer returned for an exchange, followed by those that they returned for each
 * earlier exchange in its chain, as far as their prices hold for `order`. The list is empty for any other order.
 */
function listReturned(tables: OrderRows, order: OrderRecord, { id, exchangeFor } = order): OrderLine[] {
  if (exchangeFor === undefined) return []
  const first = tables.orders.read(exchangeFor.order)
  const { entry, credit } = listExchanges(first).find((exchange) => exchange.order === id)!
  const then = getOrderAtRevision(first, entry + 1)
  const lines = credit.lines.map(({ line }) => then.lines[line]!)
  return [...keepComparable(order, then, lines), ...listReturned(tables, order, first)]
}

/**
 * Returns how many units of each line an edit's credit removed from the order. Units that only moved
 * to another line, as in a change of size, don't count.
 */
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
 * Returns, for each line of an edit, the units that put back what the previous edit removed. These units
 * continue their old order line, so they regain its metadata and any reduction by staff.
 */
function claimDropped(tables: OrderRows, draft: Draft, order: OrderRecord, claims: readonly Claim[][]) {
  const { lineMetadata } = order
  const last = findLatest(order, 'edited')
  if (draft.edit === undefined || last?.credit === undefined) return claims.map(() => [])
  const before = { ...getOrderAtRevision(order, last.index), lineMetadata }
  const after = { ...getOrderAtRevision(order, last.index + 1), lineMetadata }
  const old = getCurrent(before)
  const lines = draft.lines.map((one, row) => ({ ...one, quantity: one.quantity - sumUnits(claims[row]!) }))
  // Restore at most the price reductions by staff that the previous edit removed. A reduction that only moved
  // to another line is still in the order, and must not be given twice.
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

/**
 * Returns whether an edit removes a gift, a line's metadata or a reduction. The old line must then stay
 * stored, so that a later edit can restore them.
 */
export function dropsTerms(order: OrderRecord, parts: readonly Part[]): boolean {
  const { lines, quote } = getCurrent(order)
  return lines.some(({ line, quantity, metadata, isGift }, index) => {
    const taken = sumBy(parts, (part) => (part.origin === line ? part.taken : 0))
    return quote.lines[index]!.reduction || isGift ? taken < quantity : taken === 0 && metadata !== undefined
  })
}

/**
 * Splits the lines of a draft into parts. The result starts with the first part of each line, followed by all
 * further parts. Units move to a new order line if their variant, price or tax changes, except that shipped
 * units keep their price and tax.
 * @param isTaxedAnew Whether the place of taxation changes, as between pickup and delivery.
 */
export function listParts(
  tables: OrderRows,
  draft: Draft,
  order: OrderRecord | null,
  isTaxedAnew: boolean,
  promotions: RowPromotions,
): Part[] {
  if (order === null)
    return draft.lines.map((wanted, row) => ({
      ...wanted,
      ...unclaimed,
      row,
      promotion: promotions.get(row),
    }))
  const shipped = countReturnable(order)
  const earlier = [...listRemoved(order), ...listReturned(tables, order)].filter(({ isGift }) => !isGift)
  const continued = new Set<number>()
  const claimsByRow = claimUnits(tables, draft, order, countReplaced(draft, order))
  const dropped = claimDropped(tables, draft, order, claimsByRow)
  const parts = claimsByRow.flatMap((claims, row) => {
    const wanted = draft.lines[row]!
    const toPart = (origin: number, quantity: number, isAdded = false): Part => {
      // A gift is a single unit. Units that are added to its line cost the catalog's price.
      const old = isAdded && order.lines[origin]?.isGift ? undefined : order.lines[origin]
      // A variant that the customer had before gets the price that it had then. So changing back to the first
      // size restores the first price, whatever the catalog says now.
      const agreed =
        [old, ...earlier].find((line) => line?.variant === wanted.variant)?.unitPrice ??
        (old && priceOtherVariant(tables, wanted.variant, old, order.conversion))
      const {
        variant,
        unitPrice = old?.isGift ? 0 : agreed,
        metadata = order.lineMetadata?.[origin] ?? undefined,
      } = wanted
      const isGift = unitPrice === 0 ? old?.isGift : undefined
      const isContinued = !isAdded && (old!.variant === variant || isSameProduct(tables, variant, old!))
      const promotion = isContinued ? undefined : promotions.get(row)
      return { ...unclaimed, row, origin, variant, quantity, unitPrice, metadata, isGift, promotion }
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
    const added = toPart(all.at(-1)?.origin ?? wanted.line ?? -1, wanted.quantity - sumUnits(all), true)
    return [...claimed, ...restored, added].filter(({ quantity }) => quantity > 0)
  })
  const rows = Array.from(Map.groupBy(withShares(order, parts), ({ row }) => row).values(), (own) =>
    isTaxedAnew && own[0]!.staying > 0 ? [own[0]!, ...join(own.slice(1))] : join(own),
  )
  return [...rows.map((own) => own[0]!), ...rows.flatMap((own) => own.slice(1))]
}
