/** Freezes a cart into an intent, shows the intent as a pending order, and turns its decision into an outcome. */
import type { OrderRows } from './orders-table.ts'
import { hash as hashOnce } from 'node:crypto'
import type { CartDocument, CartLine, IntentLine, OrderIntent, OrderOutcome } from '../../crdt/cart.ts'
import { titleLengthMax } from '../../crdt/cart.ts'
import { fullTitle } from '../catalog/product.ts'
import { inOneText, orderIntentSchema, personalOf } from './order.ts'
import type { OrderRecord, OrderRequest, PersonalData } from './order.ts'
import { findEvidence, stripIntent } from './refusals.ts'
import { instantText } from '../log/outcome.ts'
import { atShownPrices, cartHash, cartTotal, readShownCart } from '../carts/rules.ts'
import { Fault, assert } from '../kit/faults.ts'
import { compiled } from '../kit/id-schemas.ts'
import type { OrderId, Tag, UserId } from '../kit/ids.ts'

/** 128 bits: keys of all shoppers never meet. */
const orderIdDigits = 32

function hashOf(parts: readonly unknown[]): string {
  return hashOnce('sha256', JSON.stringify(parts), 'hex')
}

/** One key of one user is one order, wherever and however often it is sent. */
export function orderIdOf(user: UserId, key: string): OrderId {
  return `o${hashOf(['order', user, key]).slice(0, orderIdDigits)}` as OrderId
}

/** Hash of what was asked: the same key with another one is `key-reused`. It is the same whichever release hashes it. */
function requestHash({ hash, contact, note }: OrderRequest): string {
  const { name, email, address } = inOneText(contact ?? {})
  return hashOf(['order-request', hash, [name ?? null, email ?? null, address ?? null], note ?? null])
}

/** False for another request under the same key. An order cancelled before the log saw it knows no request. */
export function isSameRequest(bodyHash: string, request: OrderRequest): boolean {
  return bodyHash === '' || bodyHash === requestHash(request)
}

export function keyReused(): Fault {
  return new Fault('key-reused', 'this Idempotency-Key was used for another order')
}

type FreezeInput = {
  readonly user: UserId
  readonly id: OrderId
  readonly request: OrderRequest
  readonly complete: boolean
  readonly catalog: Pick<OrderRows, 'products' | 'versions'>
  readonly currency: string
  readonly nowMs: number
}

/** An intent for the log. `evidence` is the part of it for which this node expects a refusal, or null. */
export type Proposal = { readonly intent: OrderIntent; readonly evidence: OrderIntent | null }

type Freezing =
  /** Can be frozen; `isRefusal`: the log is to refuse it, if it knows no better. */
  | ({ readonly kind: 'intent'; readonly isRefusal: boolean } & Proposal)
  /** Not all of the cart is known here: what differs may only be missing, so nothing can be decided. */
  | { readonly kind: 'incomplete' }

type Frozen = Pick<OrderIntent, 'cartHash' | 'lines' | 'tags' | 'dots' | 'verdict'>
type Seen = Pick<Frozen, 'cartHash' | 'lines'> & { readonly isShown: boolean }

/** The lines with the titles and prices of this node's catalog. */
function pricedNow(lines: readonly CartLine[], catalog: FreezeInput['catalog']): IntentLine[] {
  return lines.map(({ sku, quantity }) => {
    const info = catalog.products.sku(sku)
    const title = info === null ? sku : fullTitle(info)
    return {
      sku,
      quantity,
      unitPrice: info?.price ?? 0,
      title: title.slice(0, titleLengthMax).toWellFormed(),
    }
  })
}

/** At the prices that the shopper agreed to, if nothing but prices differs from what was shown. */
function asShown(lines: readonly CartLine[], { request, catalog, currency }: FreezeInput): Seen {
  const current = pricedNow(lines, catalog)
  const shown = readShownCart(request.hash)
  const atShown = atShownPrices(current, shown.prices)
  // The log decides about prices, and tells old and new ones.
  const priced = atShown !== null && cartHash(atShown, currency) === shown.hash ? atShown : current
  const seenHash = cartHash(priced, currency)
  return { cartHash: seenHash, lines: priced, isShown: priced.length > 0 && seenHash === shown.hash }
}

function frozenNow(document: CartDocument, input: FreezeInput): Frozen {
  const { lines, tags, dots } = document.checkout()
  const { isShown, ...seen } = asShown(lines, input)
  if (isShown || (lines.length > 0 && input.request.hash === '*'))
    return { ...seen, tags, dots, verdict: 'agreed' }
  return { ...seen, tags: [], dots: [], verdict: lines.length === 0 ? 'empty-cart' : 'cart-changed' }
}

/** An order already took this very cart. The log refuses it again, and names that order. */
function soldBefore(document: CartDocument, input: FreezeInput): Frozen | null {
  for (const { lines, tags, dots } of document.ordered()) {
    const { isShown, ...seen } = asShown(lines, input)
    if (isShown) return { ...seen, tags, dots, verdict: 'agreed' }
  }
  return null
}

/** Faults: `too-large` for a cart that no order can hold. */
export function freeze(document: CartDocument, input: FreezeInput): Freezing {
  const { user, id, request, catalog, currency, nowMs } = input
  const now = frozenNow(document, input)
  const sold = now.verdict === 'agreed' ? null : soldBefore(document, input)
  if (now.verdict !== 'agreed' && sold === null && !input.complete) return { kind: 'incomplete' }
  const { cartHash: seenHash, lines, tags, dots, verdict } = sold ?? now
  if (verdict === 'agreed' && cartTotal(lines) === Number.MAX_SAFE_INTEGER)
    throw new Fault('too-large', 'the total of this cart is more than can be counted exactly')
  const intent = compiled(orderIntentSchema).safeParse({
    id,
    user,
    bodyHash: requestHash(request),
    cartHash: seenHash,
    currency,
    lines,
    tags,
    dots,
    ...personalOf(request),
    catalogVersion: catalog.versions.current().version,
    verdict,
    createdAtMs: Math.floor(nowMs),
  })
  // An intent that does not parse would stop every voter at its log entry, so it must not get there.
  if (!intent.success) throw new Fault('too-large', 'this cart is too large for one order')
  const whole = intent.data as OrderIntent
  if (verdict !== 'agreed')
    return { kind: 'intent', intent: stripIntent(whole), evidence: null, isRefusal: true }
  const evidence = findEvidence(whole, catalog.products, sold !== null)
  return { kind: 'intent', intent: whole, evidence, isRefusal: sold !== null }
}

/** An intent found in a cart, checked before it may go to the log; null when no log entry may hold it. */
export function checkedIntent(intent: OrderIntent): OrderIntent | null {
  const parsed = compiled(orderIntentSchema).safeParse(intent)
  return parsed.success ? (parsed.data as OrderIntent) : null
}

/** The order as its shopper sees it while nothing is decided. */
export function pendingOrder(intent: OrderIntent): OrderRecord {
  const createdAt = instantText(intent.createdAtMs)
  const lines = intent.lines.map(({ sku, title, quantity, unitPrice }) => ({
    sku,
    title: title ?? sku,
    quantity,
    unitPrice,
  }))
  const total = lines.reduce((sum, line) => sum + line.quantity * line.unitPrice, 0)
  return {
    id: intent.id,
    number: null,
    user: intent.user,
    status: 'pending',
    bodyHash: intent.bodyHash,
    currency: intent.currency,
    lines,
    total: Number.isSafeInteger(total) ? total : 0,
    catalogVersion: intent.catalogVersion,
    createdAt,
    history: [{ status: 'pending', at: createdAt, by: 'user' }],
    ...personalOf(intent),
  }
}

/** The log's answers leave out personal data. The caller has it. */
export function withContact(order: OrderRecord, known: PersonalData): OrderRecord {
  return { ...personalOf(known), ...order }
}

/** The decision for the cart. `tags`: the entries that the order took. Two homes may have frozen different ones under one key. */
export function outcomeOf(
  {
    status,
    reason,
    soldTags,
  }: Pick<OrderRecord, 'status' | 'soldTags'> & { reason?: string | null | undefined },
  tags: readonly Tag[],
): OrderOutcome {
  assert(status !== 'pending', 'the log answers only with what it decided')
  if (status === 'refused') return { status, reason: reason ?? 'cart-changed', soldTags: soldTags ?? {} }
  // The entries of an order that was cancelled after it was placed stay sold.
  return tags.length > 0 ? { status: 'placed', tags } : { status: 'cancelled' }
}
