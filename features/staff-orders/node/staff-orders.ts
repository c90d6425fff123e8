import { hash } from 'node:crypto'
import type { Core } from '#node/core/core.ts'
import { formatInstant } from '#node/core/log/outcome.ts'
import { query } from '#node/core/module.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import type { PaymentMethod } from '#node/shop/orders/payment-methods.ts'
import { computeOrderId } from '#node/shop/orders/placing/checkout.ts'
import { readToday } from '#node/shop/quotes/today.ts'
import { requireFound } from '#util/errors.ts'
import type { CommandId, OrderId, UserId, VariantId } from '#util/ids.ts'
import { createOrder, editOrder, loadSubject, requestPayment, setPaymentMethod } from './commands.ts'
import { draftSchema, previewSchema, type Draft, type Preview } from './draft.ts'
import { planDraft } from './plan.ts'

const previewQuery = query('order-preview', {
  level: 1,
  request: draftSchema,
  response: previewSchema.nullable(),
})

/**
 * Hashes a draft, to recognize a retry of the same request. Parsing it first puts the keys in a fixed order.
 * `paymentMethod`, `isOnInvoice`, `locale` and `ignorePacking` are left out, because their defaults may change between retries.
 */
function hashDraft({
  paymentMethod: _paymentMethod,
  isOnInvoice: _isOnInvoice,
  locale: _locale,
  ignorePacking: _ignorePacking,
  ...draft
}: Draft): string {
  return hash('sha256', JSON.stringify(draftSchema.parse(draft))).slice(0, 32)
}

type Choices = {
  readonly paymentMethod?: string | undefined
  readonly isOnInvoice?: boolean | undefined
  readonly locale?: string | undefined
}

/** Hashes the fields that `hashDraft` leaves out, as a request has named them. */
function hashChoices({ paymentMethod, isOnInvoice, locale }: Choices): string {
  return hash('sha256', JSON.stringify([isOnInvoice ? 'on-invoice' : paymentMethod, locale])).slice(0, 16)
}

/** Creates, edits and exchanges orders for staff. The returned orders have no personal data. */
export class StaffOrderService {
  readonly #context: Core<OrderRows>

  constructor(context: Core<OrderRows>) {
    this.#context = context
    const { clusterTime, log, stores } = context
    log.handleQuery(previewQuery, async (draft) => {
      await stores.shop.products.preloadInSlices(draft.lines, context.clock)
      const subject = loadSubject(stores.shop, draft)
      if (subject === null) return null
      const labelDeleted = (variant: VariantId) => stores.shop.variants.getLabel(variant)
      const plan = planDraft(
        stores.shop,
        { ...subject, labelDeleted },
        formatInstant(clusterTime.calendarMs()),
      )
      const { lines, parts, items, current, shippingOptions, credited, balance, rejection } = plan
      return {
        conversion: subject.conversion,
        lines,
        origins: parts.map((part) => part.origin),
        quote: items.quote,
        current,
        shippingOptions: [...shippingOptions],
        ...(plan.unrouted.length > 0 && { unrouted: plan.unrouted }),
        credited,
        balance,
        ...(plan.difference !== undefined && { difference: plan.difference }),
        rejection,
      }
    })
  }

  /**
   * Prices and checks a draft, and changes nothing.
   * @throws `not-found` for an unknown order, `no-primary`
   */
  async preview(draft: Draft): Promise<Preview> {
    return requireFound(
      await this.#context.log.query(previewQuery, draft, { prefersPrimary: true }),
      'there is no such order',
    )
  }

  /**
   * Creates an order or an exchange, once per idempotency `key` of the staff member `by`.
   * @param chosen What the request itself has named, where the draft has the shop's defaults.
   * @throws `conflict` with `errors` by field, `total-changed`, `key-reused` with the `order` of that key,
   * `not-found`, `precondition-failed`, `no-primary`, `outcome-unknown`
   */
  async create(draft: Draft, key: string, by: string, chosen: Choices = draft): Promise<OrderRecord> {
    const id = computeOrderId(`staff ${by}` as UserId, key)
    return await this.#context.log.submit(createOrder, {
      id,
      draft: this.#withDay(draft),
      hash: hashDraft(draft) + (this.#context.log.supports({ level: 5 }) ? hashChoices(chosen) : ''),
      by,
    })
  }

  /**
   * Replaces the items of the order `draft.edit`. Repeating the same edit of the same revision has no further
   * effect. Throws the same errors as `create`.
   */
  edit(draft: Draft & { edit: { revision: number } }, by: string): Promise<OrderRecord> {
    return this.#context.log.submit(editOrder, { draft: this.#withDay(draft), hash: hashDraft(draft), by })
  }

  /**
   * Changes how an unpaid order will be paid. Idempotent.
   * @throws `conflict`, `not-found`, `precondition-failed`, `no-primary`, `outcome-unknown`
   */
  setPaymentMethod(
    base: NonNullable<Draft['edit']>,
    choice: { readonly paymentMethod: PaymentMethod; readonly isOnInvoice?: true | undefined },
    by: string,
  ): Promise<OrderRecord> {
    return this.#context.log.submit(setPaymentMethod, { ...base, ...choice, by })
  }

  /**
   * Emails the customer how to pay the amount due. Calls with the same `command` id send only one email.
   * @throws `conflict`, `not-found`, `no-primary`
   */
  async requestPayment(order: OrderId, command?: CommandId): Promise<void> {
    await this.#context.log.propose(requestPayment, command, { order })
  }

  #withDay<Given extends Draft>(draft: Given): Given {
    return { ...draft, today: readToday(this.#context) }
  }
}
