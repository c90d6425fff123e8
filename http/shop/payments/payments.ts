import type { NodeApi } from '../../../node/api.ts'
import { getAmountDue, getDeadline, isUnpaid } from '../../../node/shop/orders/ledger.ts'
import type { OrderRecord } from '../../../node/shop/orders/order.ts'
import {
  getInstructions,
  paymentSetting,
  type PaymentMethod,
  type PaymentSettings,
} from '../../../node/shop/orders/payment-methods.ts'
import type { SettingValue } from '../../../node/shop/settings/setting.ts'
import { invalidRequest } from '../../../node/util/field-errors.ts'
import type { OrderLinks } from '../orders/order-links.ts'
import type { PaymentProvider } from './provider.ts'

/** How to pay what is due for an order. */
export type HowToPay = {
  readonly method: PaymentMethod
  /** In minor units of the order's currency. */
  readonly amount: number
  /** What a transfer must name: the order number. */
  readonly reference: string
  /** The merchant's plain text, with line breaks. It may be empty. */
  readonly instructions: string
  /** Where to pay online. Null for the other methods. */
  readonly url: string | null
  /** When the order expires without a payment. */
  readonly payBy: string | null
}

/** The shop's payment methods, and how an order is paid with them. */
export class Payments {
  /** Null if the shop takes no online payments. */
  readonly provider: PaymentProvider | null
  readonly #settings: NodeApi['settings']
  readonly #links: OrderLinks

  constructor({ settings }: Pick<NodeApi, 'settings'>, links: OrderLinks, provider: PaymentProvider | null) {
    this.provider = provider
    this.#settings = settings
    this.#links = links
  }

  settings(): SettingValue<PaymentSettings> {
    return this.#settings.read(paymentSetting)
  }

  /**
   * Replaces the manual methods, if `revision` is null or current. Returns the new revision.
   * @throws `invalid-request`, and like `SettingsService.write`
   */
  async configure(value: PaymentSettings, revision: number | null): Promise<number> {
    const settings = this.#settings
    if (value.bankTransfer.enabled && value.bankTransfer.instructions === '')
      throw invalidRequest('bank transfer needs instructions', [
        { path: 'bankTransfer.instructions', message: 'enter the account that shoppers should pay into' },
      ])
    if (revision !== null) return await settings.write(paymentSetting, value, revision)
    return await settings.readModifyWrite(
      () => this.settings(),
      (current) => settings.write(paymentSetting, value, current.revision),
    )
  }

  /** Returns the methods that the checkout offers. The first is the default. `isDelivered` is false if nothing is shipped. */
  listMethods(isDelivered = true): PaymentMethod[] {
    const { bankTransfer, onDelivery } = this.settings().value
    return [
      ...(this.provider === null ? [] : ['online' as const]),
      ...(bankTransfer.enabled ? ['bank-transfer' as const] : []),
      ...(onDelivery.enabled && isDelivered ? ['on-delivery' as const] : []),
    ]
  }

  /** Returns an order's method. An order that was placed without one is paid online if the shop has a provider. */
  getMethod({ paymentMethod }: OrderRecord): PaymentMethod | null {
    return paymentMethod ?? (this.provider === null ? null : 'online')
  }

  /** Returns whether an order must be paid before it ships, and is not. */
  isAwaited(order: OrderRecord): boolean {
    return (this.getMethod(order) ?? 'on-delivery') !== 'on-delivery' && isUnpaid(order)
  }

  /** Returns whether an order may have to be paid before it ships: the shop has a provider, or has set up a manual method. */
  mayAwaitPayment(): boolean {
    return this.provider !== null || this.settings().revision > 0
  }

  /** Returns how to pay for an order, or null if nothing is due or the shop has no way to take the payment. */
  howToPay(order: OrderRecord): HowToPay | null {
    return this.listWays(order)[0] ?? null
  }

  /**
   * Returns the ways to pay for an order, its own method first. An order by transfer can also be paid online. The reverse is
   * not offered, because a transfer would miss the deadline of an online payment.
   */
  listWays(order: OrderRecord): HowToPay[] {
    const own = this.getMethod(order)
    const amount = getAmountDue(order)
    if (own === null || amount === 0 || order.isPaymentProcessing === true) return []
    const methods: PaymentMethod[] = own === 'bank-transfer' ? [own, 'online'] : [own]
    return methods
      .filter((method) => method !== 'online' || this.provider !== null)
      .map((method) => ({
        method,
        amount,
        reference: order.number ?? '',
        instructions: getInstructions(this.settings().value, method),
        url: method === 'online' ? this.#link(order) : null,
        payBy: getDeadline(order),
      }))
  }

  /** Returns the URL at which to pay for an order, or null unless it awaits an online payment. */
  urlFor(order: OrderRecord): string | null {
    return this.howToPay(order)?.url ?? null
  }

  #link(order: OrderRecord): string {
    const links = this.#links
    return (
      this.provider?.link?.(order) ??
      `${links.shopUrl}/orders/${order.id}/pay?token=${links.sign('payment', order)}`
    )
  }
}
