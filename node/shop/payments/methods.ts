import { invalidRequest } from '../../util/field-errors.ts'
import { isUnpaid, getAmountDue, getDeadline } from '../orders/ledger.ts'
import type { OrderRecord } from '../orders/order.ts'
import {
  type PaymentMethod,
  type PaymentSettings,
  paymentSetting,
  getInstructions,
  type WayToPay,
} from '../orders/payment-methods.ts'
import type { SettingValue } from '../settings/setting.ts'
import type { SettingsService } from '../settings/settings.ts'

/** The shop's payment methods, and how an order is paid with them. */
export class PaymentMethodService {
  /** Whether the shop takes online payments. */
  readonly hasProvider: boolean
  readonly #settings: SettingsService

  constructor(settings: SettingsService, hasProvider: boolean) {
    this.#settings = settings
    this.hasProvider = hasProvider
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
      ...(this.hasProvider ? ['online' as const] : []),
      ...(bankTransfer.enabled ? ['bank-transfer' as const] : []),
      ...(onDelivery.enabled && isDelivered ? ['on-delivery' as const] : []),
    ]
  }

  /** Returns an order's method. An order that was placed without one is paid online if the shop has a provider. */
  getMethod({ paymentMethod }: OrderRecord): PaymentMethod | null {
    return paymentMethod ?? (this.hasProvider ? 'online' : null)
  }

  /** Returns whether an order must be paid before it ships, and is not. */
  isAwaited(order: OrderRecord): boolean {
    return (this.getMethod(order) ?? 'on-delivery') !== 'on-delivery' && isUnpaid(order)
  }

  /** Returns whether an order may have to be paid before it ships: the shop has a provider, or has set up a manual method. */
  mayAwaitPayment(): boolean {
    return this.hasProvider || this.settings().revision > 0
  }

  /**
   * Returns the ways to pay for an order, its own method first. An order by transfer can also be paid online. The reverse is
   * not offered, because a transfer would miss the deadline of an online payment.
   */
  listWays(order: OrderRecord): WayToPay[] {
    const own = this.getMethod(order)
    const amount = getAmountDue(order)
    if (own === null || amount === 0 || order.isPaymentProcessing === true) return []
    const methods: PaymentMethod[] = own === 'bank-transfer' ? [own, 'online'] : [own]
    return methods
      .filter((method) => method !== 'online' || this.hasProvider)
      .map((method) => ({
        method,
        amount,
        reference: order.number ?? '',
        instructions: getInstructions(this.settings().value, method),
        payBy: getDeadline(order),
      }))
  }
}
