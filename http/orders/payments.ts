/** The way to the payment page and back. The page is another program, and knows an order by a signed reference. */
import { z } from 'zod'
import { Fault } from '../../node/kit/faults.ts'
import { orderIdSchema } from '../../node/kit/id-schemas.ts'
import type { OrderId } from '../../node/kit/ids.ts'
import type { OrderRecord } from '../../node/orders/order.ts'
import { isUnpaid } from '../../node/orders/order.ts'
import type { TokenSigner } from '../guard/tokens.ts'
import { seal, unseal } from '../guard/tokens.ts'
import { paymentLinkLifetimeMs } from '../kit/limits.ts'

/** The payment page, and the shop to which it sends shoppers back. */
export type PaymentAddresses = { readonly page: string; readonly shop: string }

/** Browsers keep separate cookies for these two names of one machine. */
const otherLoopbackHost = new Map([
  ['localhost', '127.0.0.1'],
  ['127.0.0.1', 'localhost'],
])

/** It names the order alone, so it opens nothing else to whoever holds it. */
const referenceSchema = z.object({ o: orderIdSchema, e: z.int() })

export class Payments {
  readonly #signer: TokenSigner
  /** Null: the shop sends nobody to pay. */
  readonly #addresses: PaymentAddresses | null
  readonly #now: () => number

  constructor(signer: TokenSigner, addresses: PaymentAddresses | null, now: () => number) {
    this.#signer = signer
    this.#addresses = addresses
    this.#now = now
  }

  /** Shoppers pay before the shop sends anything. */
  get isFirst(): boolean {
    return this.#addresses !== null
  }

  /** Where this order is paid; null when there is nothing to pay there. */
  urlFor(order: Pick<OrderRecord, 'id' | 'status' | 'payment' | 'total'>): string | null {
    if (this.#addresses === null || !isUnpaid(order)) return null
    const url = new URL(this.#addresses.page)
    const reference = { o: order.id, e: this.#now() + paymentLinkLifetimeMs }
    url.searchParams.set('reference', seal(this.#signer, 'payment', reference))
    return url.href
  }

  /** Fault `not-found` for a reference that is forged, or too old. */
  orderOf(reference: string): OrderId {
    const { success, data } = referenceSchema.safeParse(unseal(this.#signer, 'payment', reference))
    if (success && data.e > this.#now()) return data.o
    throw new Fault('not-found', 'this is no reference to an order, or it is too old')
  }

  /** The shopper's page of the order, which says whether the payment has arrived. */
  returnUrl(id: OrderId, query = ''): string {
    return `${this.#addresses?.shop ?? ''}/orders/${id}${query}`
  }

  /**
   * Returns a return URL under the other name of the loopback address, where the shopper's session may be. Null for any other URL,
   * also for the result, so that redirects cannot loop.
   */
  findOtherReturnUrl(requested: string): string | null {
    if (this.#addresses === null) return null
    const { hostname, pathname, search, searchParams } = new URL(requested)
    const url = new URL(`${this.#addresses.shop}${pathname}${search}`)
    const other = otherLoopbackHost.get(hostname)
    if (other === undefined || hostname !== url.hostname || !searchParams.has('new')) return null
    url.hostname = other
    return url.href
  }
}
