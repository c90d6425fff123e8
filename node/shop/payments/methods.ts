import type { CurrencyService } from '#node/shop/currency/currencies.ts'
import { getAmountToPay } from '#node/shop/orders/ledger/due.ts'
import { isUnpaid } from '#node/shop/orders/ledger/ledger.ts'
import { getDeadline } from '#node/shop/orders/ledger/lifecycle.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import {
  type PaymentMethod,
  type PaymentSettings,
  paymentSetting,
  getInstructions,
  type Purchase,
  type WayToPay,
} from '#node/shop/orders/payment-methods.ts'
import { getUncollectable } from '#node/shop/orders/shipments/cash-on-delivery.ts'
import type { SettingValue } from '#node/shop/settings/setting.ts'
import type { SettingsService } from '#node/shop/settings/settings.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { usesCurrency } from '#util/local-currencies.ts'
import type { GatewayDefinition } from './gateway.ts'

/** The part of `GatewayService` that decides whether an order can be paid online. */
type Gateways = {
  list(): readonly GatewayDefinition[]
  listOffered(purchase: Purchase): readonly GatewayDefinition[]
}

/** The shop's payment methods, and how an order is paid with them. */
export class PaymentMethodService {
  readonly #settings: SettingsService
  readonly #gateways: Gateways
  readonly #currencies: CurrencyService

  constructor(settings: SettingsService, gateways: Gateways, currencies: CurrencyService) {
    this.#currencies = currencies
    this.#settings = settings
    this.#gateways = gateways
  }

  /** Whether the shop takes online payments. */
  get hasProvider(): boolean {
    return this.#gateways.list().length > 0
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
    const { enabled, account, instructions } = value.bankTransfer
    if (enabled && account === undefined && instructions === '')
      throw invalidRequest('bank transfer needs an account or instructions', [
        { path: 'bankTransfer.instructions', message: 'enter the account that shoppers should pay into' },
      ])
    if (revision !== null) return await settings.write(paymentSetting, value, revision)
    return await settings.readModifyWrite(
      () => this.settings(),
      (current) => settings.write(paymentSetting, value, current.revision),
    )
  }

  /**
   * Returns whether a transfer in a currency has somewhere to go. A further currency needs its own account,
   * because a bank would convert a transfer to the main account at its own rate, or return it.
   */
  #hasAccount(currency = ''): boolean {
    const further = this.#currencies.findFurther(currency)
    return further === null || further.account !== undefined
  }

  /**
   * Returns whether a currency can be collected on delivery in a country, or in any of the method's countries if
   * it is undefined. A further currency can be collected only where it is used.
   */
  canCollect(currency: string | undefined, country: Purchase['country']): boolean {
    if (currency === undefined || this.#currencies.findFurther(currency) === null) return true
    const countries = country === undefined ? this.settings().value.onDelivery.countries : [country ?? '']
    return countries?.some((one) => usesCurrency(one, currency)) ?? true
  }

  /** Returns the methods that the checkout offers. The first is the default. */
  listMethods({ total, currency, requiresShipping = true, country }: Purchase = {}): PaymentMethod[] {
    const { bankTransfer, onDelivery } = this.settings().value
    const isCharged = this.#gateways.listOffered({ total, currency }).length > 0
    const isListed = country === undefined || (onDelivery.countries?.includes(country ?? '') ?? true)
    const isServed = isListed && this.canCollect(currency, country)
    return [
      ...(isCharged ? ['online' as const] : []),
      ...(bankTransfer.enabled && this.#hasAccount(currency) ? ['bank-transfer' as const] : []),
      ...(onDelivery.enabled && requiresShipping && isServed ? ['on-delivery' as const] : []),
    ]
  }

  /**
   * Returns whether a purchase can be ordered: it is free, or a payment method accepts it, or the shop has no
   * methods at all and collects the money on its own.
   */
  isPayable(purchase: Purchase): boolean {
    if (purchase.total === 0 || this.listMethods(purchase).length > 0) return true
    return !this.hasProvider && this.listMethods().length === 0
  }

  /**
   * Returns an order's method. An order that was placed without one is paid online if the shop has a
   * provider.
   */
  getMethod({ paymentMethod }: OrderRecord): PaymentMethod | null {
    return paymentMethod ?? (this.hasProvider ? 'online' : null)
  }

  /** Returns whether an order is unpaid, and must be paid before it ships. */
  isAwaited(order: OrderRecord): boolean {
    const shipsUnpaid = order.paymentMethod === 'on-delivery' || order.isOnInvoice === true
    return (!shipsUnpaid || order.requiresShipping === false) && isUnpaid(order)
  }

  /**
   * Returns the ways to pay for an order, its own method first. The list is empty if the customer is not
   * asked for money (`getAmountToPay`), or if the shop has no way to take it, and must arrange the payment
   * itself.
   *
   * An order by bank transfer can also be paid
   * online. An online order normally can't be paid by transfer, because the money would arrive after its
   * short deadline. Transfer is offered instead only if no gateway accepts the amount due.
   *
   * With payment on delivery, if no parcel is left to collect a part of the order's money, that part is paid
   * by transfer. If the shop takes no transfers, there is no way to pay until staff change the order's
   * method.
   */
  listWays(order: OrderRecord): WayToPay[] {
    if (getAmountToPay(order) === 0) return []
    const uncollectable = getUncollectable(order)
    const amount = uncollectable || getAmountToPay(order)
    const { currency } = order
    const offered = this.listMethods({ total: amount, currency })
    // An order that was placed without a method can be paid by transfer, once the shop takes transfers.
    const own = order.isShopperActionNeeded
      ? 'online'
      : (this.getMethod(order) ?? offered.find((method) => method === 'bank-transfer'))
    if (own === undefined) return []
    const isOnline = offered.includes('online')
    const first =
      own === 'online' && !isOnline && offered.includes('bank-transfer') && this.hasProvider
        ? 'bank-transfer'
        : own
    const methods: PaymentMethod[] = first === 'bank-transfer' && isOnline ? [first, 'online'] : [first]
    const possible = uncollectable > 0 ? offered.filter((method) => method === 'bank-transfer') : methods
    return possible
      .filter((method) => method !== 'online' || this.hasProvider)
      .filter((method) => method !== 'bank-transfer' || this.#hasAccount(currency))
      .map((method) => ({
        method,
        amount,
        reference: order.number ?? '',
        ...getInstructions(this.settings().value, method, this.#currencies.findFurther(currency)),
        payBy: getDeadline(order),
      }))
  }
}
