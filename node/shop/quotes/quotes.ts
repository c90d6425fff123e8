import { compact, minBy } from 'es-toolkit/array'
import type { Core } from '#node/core/core.ts'
import { formatInstant } from '#node/core/log/outcome.ts'
import type { CartView } from '#node/shop/carts/cart.ts'
import { cartTotal, withShownGifts, withShownTotal, encodeCartToken } from '#node/shop/carts/pricing.ts'
import type { Measurement } from '#node/shop/catalog/unit-price.ts'
import type { PriceContext } from '#node/shop/currency/prices.ts'
import {
  getDiscountStatus,
  type Advertised,
  type AppliedDiscount,
  type Discount,
  type DiscountRefusal,
} from '#node/shop/discounts/discount.ts'
import type { DiscountService } from '#node/shop/discounts/discounts.ts'
import { createScope, type FilterCache } from '#node/shop/discounts/scope.ts'
import type { GroupId } from '#node/shop/groups/group.ts'
import type { GroupService } from '#node/shop/groups/groups.ts'
import type { SettingsService } from '#node/shop/settings/settings.ts'
import type { StockRows } from '#node/shop/stock/stock-table.ts'
import type { StoreId } from '#node/shop/stock/stores.ts'
import { hourMs } from '#util/durations.ts'
import { ignoreExpected } from '#util/errors.ts'
import { requireValid } from '#util/field-errors.ts'
import type { UserId, VariantId } from '#util/ids.ts'
import { LruMap } from '#util/lru.ts'
import type { OrderAmount } from '#util/money.ts'
import { trackReads } from '#util/read-set.ts'
import { TimeSlice } from '#util/timing.ts'
import {
  canCarryGift,
  delaysParcel,
  findGuestBasket,
  listGiftVariants,
  listQuotes,
  type BestQuoteRows,
} from './best-quote.ts'
import { getHome, listShippingCountries, type CheckoutSettings } from './checkout-settings.ts'
import { submitSettings } from './commands.ts'
import { areStocksInDoubt, findLacking, guessLevels, isSoldOutEverywhere } from './known-stock.ts'
import { quoteQuery } from './messages.ts'
import { hasOption } from './offer.ts'
import { canBeGift, listPromotions } from './promotions.ts'
import type { QuoteChoices, QuoteResult } from './quote.ts'
import { listRateClasses } from './tax-rate.ts'
import { startScheduledRates } from './tax-schedule.ts'
import { findClassRate, findTax, type DestinationTax, type TaxRules } from './tax.ts'
import { readToday } from './today.ts'
import { findSettingsErrors } from './validation.ts'

/** What a shopper enters for a quote. `discountCode` comes from `normalizeCode`. */
export type QuoteRequest = Omit<
  QuoteChoices,
  'discount' | 'promotions' | 'ownShipping' | 'overridesFilters' | 'listLacking' | 'currency'
> & {
  readonly discountCode?: string | undefined
}

/** A cart's quote, in the cart's currency. An order with this `hash` is placed only at these prices and this total. */
export type CartQuote = QuoteResult & {
  readonly hash: string
  /** The cart's items that can be ordered. Only they count, and `quote.lines` begins with a line for each. */
  readonly items: CartView['items']
  /** Why the entered code does not apply. The quote is then computed without the code. */
  readonly discountRefusal: DiscountRefusal | null
  /**
   * The total with a promotion that was skipped, because no payment method accepts that total. Absent if none
   * was skipped. An order that is placed without an expected total still gets the skipped promotion.
   */
  readonly unpayableTotal?: number
}

/** A quote as the primary sends it. */
type PricedCart = Omit<CartQuote, 'items'>

/** Returns the hash with which a shopper agrees to a cart, its total and its gifts. */
function toHash(cart: CartView, total: number, gifts: readonly VariantId[]): string {
  if (gifts.length > 0) return withShownGifts(withShownTotal(cart.hash, total), gifts)
  return total === cart.total ? cart.hash : withShownTotal(cart.hash, total)
}

/** Completes the quote of a cart's `orderable` part. An order is compared with the whole cart. */
function toCartQuote(
  cart: CartView,
  orderable: CartView,
  priced: PricedCart,
  gifts = listGiftVariants(priced.quote),
): CartQuote {
  return { ...priced, items: orderable.items, hash: toHash(cart, priced.quote.total, gifts) }
}

/** Returns whether a payment method can take a total in minor units. */
type PayableCheck = (purchase: { total: number; requiresShipping: boolean; currency: string }) => boolean

/** After this time without the primary's quote, the shopper gets this node's. */
const primaryTimeoutMs = 500
const refusedUsersMax = 10_000

const homeTaxes = new WeakMap<TaxRules, DestinationTax>()

/** Prices carts from this node's catalog and settings, and changes the settings. */
export class QuoteService {
  readonly #context: Core<BestQuoteRows & StockRows>
  readonly #settings: SettingsService
  readonly #discounts: DiscountService
  readonly #groups: GroupService
  /** Returns the local checkout settings, which normally lag by under a second. */
  readonly settings = trackReads({
    version: () => this.#context.shop.settings.newestIndex(),
    read: () => this.#context.shop.pricing.settings(),
    fingerprint: ({ revision }) => revision,
  })
  /**
   * For each shopper, the monotonic time at which the primary last refused an order because it disagreed with
   * their quote.
   */
  readonly #refusedAtMs = new LruMap<UserId, number>(refusedUsersMax)
  #isPayable: PayableCheck = () => true
  /** The collections' filters as of a log index. Each card of a list tests up to 1,000 of them. */
  #advertised = { index: -1, filters: new Map() as FilterCache }

  /**
   * Returns the active promotions that an order of only this variant can earn, if it is large enough. A
   * cached page that has read them is rendered again when they change, also if one starts or ends by the
   * clock.
   */
  readonly listAdvertised = this.#trackAdvertised(() => true)
  /** Like `listAdvertised`, with only the promotions of free shipping. The cards of a list need no others. */
  readonly listAdvertisedShipping = this.#trackAdvertised(({ value }) => value.type === 'free-shipping')

  constructor(
    context: Core<BestQuoteRows & StockRows>,
    settings: SettingsService,
    discounts: DiscountService,
    groups: GroupService,
  ) {
    this.#context = context
    this.#settings = settings
    this.#discounts = discounts
    this.#groups = groups
    startScheduledRates(context)
    context.log.handleQuery(quoteQuery, ({ cart, ...request }) =>
      this.#quoteLocally(cart, request, context.shop.groups.findForUser(cart.user)?.group.id),
    )
  }

  /** The value of `settings`, for callers that don't need its revision. */
  get checkoutSettings(): CheckoutSettings {
    return this.settings().value
  }

  /**
   * Sets the check of whether any payment method accepts a total. A quote skips promotions while its
   * total fails that check.
   */
  setPayableCheck(isPayable: PayableCheck): void {
    this.#isPayable = isPayable
  }

  /** Returns the settings with the imported tax rates. */
  taxRules(): TaxRules {
    this.settings()
    return this.#context.shop.pricing.rules()
  }

  /** Returns a variant's weight, or null if it has none or was deleted. */
  weightGrams(variant: VariantId): number | null {
    return this.#context.shop.pricing.weightGrams(variant)
  }

  /**
   * Returns a variant's measurement, such as 500 ml, from which its price per unit of measure is computed, or
   * null.
   */
  measurement(variant: VariantId): Measurement | null {
    return this.#context.shop.pricing.measurement(variant)
  }

  /**
   * Returns the tax rate of a class at the shop's own location, as a percentage. Null is the standard class.
   */
  homeTaxRate(taxClass: string | null): string {
    const home = homeTaxes.getOrInsertComputed(this.taxRules(), (rules) =>
      findTax(rules, getHome(rules.settings)),
    )
    return findClassRate(home, taxClass)?.rate ?? '0'
  }

  /** Returns the tax rate of each of a cart's items at the shop's own location, as a percentage. */
  listHomeTaxRates({ items }: CartView): string[] {
    return this.#context.shop.pricing.quote(items, {}).quote.lines.map((line) => line.rate)
  }

  /** Returns the tax classes that the tax rates name, sorted. */
  taxClasses(): string[] {
    return listRateClasses(this.checkoutSettings.taxRates).sort()
  }

  /**
   * Replaces the checkout settings, and returns the new revision. `revision` is a precondition. `postalRates`
   * replaces the imported tax rates, and `settings.postalRates` must then describe them.
   * @throws `invalid-request` with `errors` by field, `precondition-failed`, `too-large`, `no-primary`,
   * `outcome-unknown`
   */
  async configure(settings: CheckoutSettings, revision?: number, postalRates?: string): Promise<number> {
    requireValid(findSettingsErrors(settings))
    const next = await submitSettings(this.#context, { settings, postalRates, revision })
    await this.#settings.waitForRevision(next)
    return next
  }

  /**
   * Returns the countries to which a cart can be ordered, or null for all: the shop ships everywhere, or
   * nothing is shipped.
   */
  listCountries(cart: CartView): string[] | null {
    const countries = listShippingCountries(this.#context.shop.pricing.checkoutSettings)
    return countries !== null && this.requiresShipping(cart) ? countries : null
  }

  /** Returns whether the shop sells an item that needs no shipping, which can be ordered from any country. */
  sellsWithoutShipping(): boolean {
    return this.#context.shop.products.hasItemWithoutShipping()
  }

  /** Returns whether a cart has an item that is shipped. */
  requiresShipping({ items }: { readonly items: readonly { readonly variant: VariantId }[] }): boolean {
    return items.some(({ variant }) => this.#context.shop.pricing.requiresShipping(variant))
  }

  /**
   * Applies `change` to the newest settings and stores the result, and retries after a concurrent change.
   * Throws the errors of `configure` and of `change`.
   */
  async update(change: (newest: CheckoutSettings) => CheckoutSettings, postalRates?: string): Promise<void> {
    await this.#settings.readModifyWrite(
      () => this.settings(),
      async ({ value, revision }) => await this.configure(change(value), revision, postalRates),
    )
  }

  /**
   * Prices a cart without a code, but with the shop's promotions. With no choices, it estimates the
   * first shipping method to the shop's own location. The other methods are listed with the same discounts.
   * `group` is the result of `findGroup`.
   */
  estimate(whole: CartView, choices: Omit<QuoteRequest, 'discountCode'> = {}, group?: GroupId): CartQuote {
    const cart = this.selectNextOrder(whole)
    const orderable = this.#omitUnavailable(cart)
    const { priced } = this.#price(orderable, choices, group)
    // Leave a gift out of the hash if only voters know whether it is in stock. Otherwise this node would give
    // out the same hash again after each refusal.
    const gifts = listGiftVariants(priced.quote).filter((gift) => !this.#isGiftInDoubt(gift, orderable))
    return toCartQuote(cart, orderable, priced, gifts)
  }

  /**
   * Prices a cart as the primary will. A valid code is used only if it lowers the total.
   * @throws `no-primary` if there is a code and no voter responds
   */
  async quote(whole: CartView, request: QuoteRequest): Promise<CartQuote> {
    const cart = this.selectNextOrder(whole)
    const orderable = this.#omitUnavailable(cart)
    const options = { prefersPrimary: true, isLinearizable: false, timeoutMs: primaryTimeoutMs }
    const group = await this.findGroup(cart.user)
    const quoted = this.#mayDifferFromPrimary(orderable, group)
      ? await this.#context.log
          .query(quoteQuery, { cart: orderable, ...request }, options)
          .catch(ignoreExpected)
      : null
    return toCartQuote(cart, orderable, quoted ?? (await this.#quoteLocally(orderable, request, group)))
  }

  /**
   * Returns the group whose promotions a shopper gets. If no voter responds in time, the shopper sees a guest's
   * prices, at which a member can order too.
   */
  async findGroup(user: UserId): Promise<GroupId | undefined> {
    return (await this.#groups.findForUser(user, primaryTimeoutMs).catch(ignoreExpected))?.group.id
  }

  /** Returns whether a variant is the amount of a gift card. */
  readonly isGiftCard = (variant: VariantId): boolean => this.#context.shop.pricing.isGiftCard(variant)

  /** Returns a variant's price in today's catalog, or 0 if it was deleted. */
  priceVariant(variant: VariantId, context: PriceContext): OrderAmount {
    return this.#context.shop.pricing.priceVariant(variant, context)
  }

  /** Returns whether a cart has a gift card. */
  buysGiftCards({ items }: CartView): boolean {
    return items.some(({ variant }) => this.isGiftCard(variant))
  }

  /** Returns the part of a cart that its next order takes: its gift cards if it has any, and else all of it. */
  selectNextOrder(cart: CartView): CartView {
    if (!this.buysGiftCards(cart)) return cart
    const items = cart.items.filter(({ variant }) => this.isGiftCard(variant))
    return { ...cart, items, total: cartTotal(items), hash: encodeCartToken(items, cart.currency) }
  }

  /** Returns the cart without the items that are sold out or not for sale. */
  #omitUnavailable(cart: CartView): CartView {
    const { shop } = this.#context
    const items = cart.items.filter(({ variant, forSale }) => forSale && !isSoldOutEverywhere(shop, variant))
    return items.length === cart.items.length ? cart : { ...cart, items, total: cartTotal(items) }
  }

  /**
   * Records that the primary has refused a shopper's total, shipping method or code. For the next hour, this
   * node asks the primary for that shopper's quotes. The primary may have other pricing rules under the same
   * version number, as after a hotfix.
   */
  noteRefusal(user: UserId): void {
    this.#refusedAtMs.set(user, this.#context.clock.monotonicMs())
  }

  /** Returns the tracked function that lists those promotions of a variant that `isWanted` accepts. */
  #trackAdvertised(isWanted: (promotion: Discount) => boolean): (variant: VariantId) => Advertised[] {
    const listWanted = (): Discount[] => this.#listActive().filter(isWanted)
    return trackReads({
      version: () => {
        const { availability, products, records } = this.#context.shop
        const active = listWanted().map((discount) => discount.revision)
        if (active.length === 0) return ''
        return `${active.join()} ${availability.version} ${products.changeCount} ${records.newestIndex()} ${this.#readToday()}`
      },
      read: (variant: VariantId): Advertised[] => {
        const { shop } = this.#context
        const wanted = listWanted()
        if (wanted.length === 0 || shop.pricing.isGiftCard(variant)) return []
        const index = shop.records.newestIndex()
        if (index !== this.#advertised.index) this.#advertised = { index, filters: new Map() }
        const scope = createScope(shop, [{ variant }], undefined, this.#advertised.filters)
        const canEarn = ({ value }: Discount): boolean => {
          if (value.type === 'free-shipping') return shop.pricing.requiresShipping(variant)
          if (value.type !== 'gift') return true
          // If the gift is the variant itself, the paid units may take the last of a low stock.
          const isContested = value.variant === variant && shop.availability.isLow(variant)
          if (delaysParcel(shop, value.variant, [{ variant }], this.#readToday)) return false
          if (!this.#carriesGiftAtHome(value.variant, variant)) return false
          return (
            shop.pricing.requiresShipping(variant) && this.#countKnownStock(value.variant) > 0 && !isContested
          )
        }
        return wanted.filter((one) => canEarn(one) && scope.listCovered(one).length > 0)
      },
      fingerprint: (promotions) => JSON.stringify(promotions),
    })
  }

  /** Returns whether a gift travels with one unit of a variant, by the default method within the shop's country. */
  #carriesGiftAtHome(gift: VariantId, variant: VariantId): boolean {
    const { shop } = this.#context
    if (shop.pricing.shippingClass(gift) === undefined) return true
    const lines = [{ variant, quantity: 1, unitPrice: shop.pricing.priceVariant(variant, {}) }]
    return canCarryGift(shop, gift, lines, shop.pricing.quote(lines, {}).quote.shippingMethod, {})
  }

  /**
   * Returns whether this node can't tell that a gift has a unit left after the paid lines and the other gifts
   * have theirs. Only voters know the quantity.
   */
  #isGiftInDoubt(gift: VariantId, { items }: CartView): boolean {
    const { shop } = this.#context
    if (shop.replicationMode() === 'log') return false
    return shop.availability.isLow(gift) || items.some(({ variant }) => variant === gift)
  }

  /**
   * Returns whether this node may price a cart differently than the primary. If so, the quote must come from
   * the primary, or the shopper would see the same wrong total again after every refusal.
   */
  #mayDifferFromPrimary(cart: CartView, group: GroupId | undefined): boolean {
    const { clock, log, members, release, selfId, shop } = this.#context
    const primary = log.primary()?.id ?? selfId
    if (primary === selfId) return false
    const isGuessed = (lines: readonly { variant: VariantId; quantity: number }[]): boolean =>
      shop.replicationMode() !== 'log' && areStocksInDoubt(shop, lines)
    const isInDoubt = ({ value }: Discount): boolean =>
      value.type === 'gift' &&
      (this.#isGiftInDoubt(value.variant, cart) || isGuessed([{ variant: value.variant, quantity: 1 }]))
    if (this.#listActive(group).some(isInDoubt) || isGuessed(cart.items)) return true
    const sinceRefusalMs = clock.monotonicMs() - (this.#refusedAtMs.peek(cart.user) ?? -Infinity)
    return members.get(primary)?.release !== release || sinceRefusalMs < hourMs
  }

  async #quoteLocally(
    cart: CartView,
    { discountCode, ...choices }: QuoteRequest,
    group: GroupId | undefined,
  ): Promise<PricedCart> {
    const { clock, shop } = this.#context
    const found =
      discountCode === undefined
        ? undefined
        : await this.#discounts.check(
            discountCode,
            cart.total,
            cart.user,
            shop.currency.resolve(cart.currency),
          )
    const { priced, isDiscounted, findPayable } = this.#price(cart, choices, group, found)
    if (!isDiscounted || choices.destination === undefined) return priced
    // If an extension replaces the merchant's rates, a method that only a discount makes free is
    // missing from a quote without that discount. List that method too, so that the shopper can return to it.
    const byDefault = choices.offer?.replacesRates ? findPayable(undefined) : priced
    const missing = byDefault.shippingOptions.filter(({ name }) => !hasOption(priced.shippingOptions, name))
    // Price each other shipping option as if the shopper had chosen it. Whether a code is used can differ
    // by method: a free-shipping code saves nothing on a method that it does not cover.
    const shippingOptions = await new TimeSlice(clock).map(
      [...missing, ...priced.shippingOptions],
      (option) =>
        option.name === priced.quote.shippingMethod?.name
          ? option
          : (findPayable(option.name).shippingOptions.find((item) => item.name === option.name) ?? option),
    )
    return { ...priced, shippingOptions }
  }

  /** Returns the active promotions for a member of `group`, or else for everybody. */
  #listActive(group?: GroupId): Discount[] {
    const { shop, clusterTime } = this.#context
    const promotions = shop.discounts.listOffered(group)
    const at = promotions.length === 0 ? '' : formatInstant(clusterTime.calendarMs())
    return promotions.filter((promotion) => getDiscountStatus(promotion, at) === 'active')
  }

  readonly #readToday = (): string => readToday(this.#context)

  /** Returns the units of a gift that are in stock. A voter counts them as the state machine does. */
  readonly #countStock = (variant: VariantId, store?: StoreId): number => {
    const { shop } = this.#context
    if (shop.replicationMode() === 'log') return shop.stock.get(variant, store)?.quantity ?? Infinity
    return store === undefined ? this.#countKnownStock(variant) : guessLevels(shop)(variant, store)!.quantity
  }

  /**
   * Returns the units of a gift that are in stock, as far as every node knows them. That is Infinity for a
   * variant that can't be oversold, until the variant sells out.
   */
  #countKnownStock(variant: VariantId): number {
    const { availability, variants } = this.#context.shop
    if (!canBeGift(variants.get(variant)) || this.isGiftCard(variant) || availability.isSoldOut(variant))
      return 0
    return availability.getBackorderThreshold(variant) ?? Infinity
  }

  /**
   * Prices a cart. `code` is the result of checking the entered code, if there is one. `findPayable` prices
   * the same cart with another shipping method.
   */
  #price(
    cart: CartView,
    choices: QuoteChoices,
    group: GroupId | undefined,
    code?: AppliedDiscount | DiscountRefusal,
  ) {
    const { shop, clusterTime } = this.#context
    const currency = shop.currency.resolve(cart.currency)
    const scope = createScope(shop, cart.items, currency)
    const found =
      code && ('reason' in code ? code : (scope.apply(code) ?? ({ reason: 'no-eligible-items' } as const)))
    const [discount, discountRefusal] = found && 'reason' in found ? [undefined, found] : [found, null]
    const promotions = listPromotions(shop, scope, formatInstant(clusterTime.calendarMs()), currency, group)
    const basket = {
      lines: cart.items,
      promotions,
      countStock: this.#countStock,
      readToday: this.#readToday,
      ways: new Map(),
    }
    const isPayable = ({ quote: { total } }: QuoteResult): boolean =>
      this.#isPayable({ total, requiresShipping: this.requiresShipping(cart), currency: cart.currency })
    const levels = shop.replicationMode() === 'log' ? shop.stock.createReader() : guessLevels(shop)
    const listLacking = findLacking(shop, cart.items, levels)
    const findPayable = (shippingMethod: string | undefined) => {
      const chosen = { ...choices, shippingMethod, discount, currency, listLacking }
      const quotes = listQuotes(shop, basket, chosen)
      const best = quotes.next().value!
      if (promotions.length === 0 || isPayable(best)) return best
      // Don't search if the promotions are not the cause, as with a total above a gateway's limit. Anybody
      // can fill such a cart, and the search would price that cart once per promotion and shipping method.
      if (!isPayable(shop.pricing.quote(cart.items, chosen))) return best
      // No payment method accepts the best total, and the shopper can't remove a promotion. So use the next
      // quote that can be paid. The state machine accepts the total of any of these quotes.
      // A guest's first such quote may be lower than a member's.
      const guest = findGuestBasket(basket)
      const found = [quotes.find(isPayable), guest && listQuotes(shop, guest, chosen).find(isPayable)]
      const other = minBy(compact(found), ({ quote }) => quote.total)
      return other === undefined ? best : { ...other, unpayableTotal: best.quote.total }
    }
    const result = findPayable(choices.shippingMethod)
    const priced: PricedCart = {
      ...result,
      hash: toHash(cart, result.quote.total, listGiftVariants(result.quote)),
      discountRefusal,
    }
    return { priced, isDiscounted: promotions.length > 0 || discount !== undefined, findPayable }
  }
}
