import { chunk } from 'es-toolkit/array'
import { sum } from 'es-toolkit/math'
import type { Core } from '#node/core/core.ts'
import { formatInstant } from '#node/core/log/outcome.ts'
import type { CatalogService } from '#node/shop/catalog/catalog.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import { findFormerPrice } from '#node/shop/catalog/variant.ts'
import { priceVariant } from '#node/shop/currency/prices.ts'
import { getDiscountStatus, type DiscountFields } from '#node/shop/discounts/discount.ts'
import { createScope } from '#node/shop/discounts/scope.ts'
import type { GroupId } from '#node/shop/groups/group.ts'
import type { VariantId } from '#util/ids.ts'
import { TimeSlice } from '#util/timing.ts'
import type { BestQuoteRows } from './best-quote.ts'
import { findMemberOffers } from './member-offers.ts'
import { computeMemberSaving, findMemberPercent, type CartLine } from './promotions.ts'

/** The most variants whose collections are read in one step. */
const variantsPerStepMax = 200

/** Tells members and staff what a group's percentages do to the prices of single units. */
export class MemberPriceService {
  readonly #context: Core<BestQuoteRows>
  readonly #catalog: CatalogService
  /** The reduced variants as of a catalog version. A form counts them again after each keystroke. */
  #reduced: { readonly version: number; readonly lines: Promise<CartLine[]> } | null = null

  constructor(context: Core<BestQuoteRows>, catalog: CatalogService) {
    this.#context = context
    this.#catalog = catalog
  }

  /**
   * Returns what a member pays for one unit of each variant, in minor units of a currency. It leaves out the
   * variants that are not for sale, or that cost a member no less than a guest.
   */
  list(group: GroupId, variants: readonly VariantId[], currencyCode: string): Map<VariantId, number> {
    const { clusterTime, shop } = this.#context
    const currency = shop.currency.resolve(currencyCode)
    const lines = variants
      .filter((variant) => shop.variants.get(variant)?.status === 'active')
      .map((variant) => ({
        variant,
        quantity: 1,
        unitPrice: shop.pricing.priceVariant(variant, { currency }),
        regularPrice: shop.pricing.priceRegular(variant, { currency }),
      }))
    const at = formatInstant(clusterTime.calendarMs())
    const offers = findMemberOffers(shop, lines, {
      group,
      at,
      currency,
      step: shop.pricing.amountStep(currency),
    })
    return new Map(Array.from(offers, ([line, { saving }]) => [line.variant, line.unitPrice - saving]))
  }

  /** Returns a text that changes whenever a result of `list` for a group may change, also by the clock. */
  version(group: GroupId): string {
    const { clusterTime, shop } = this.#context
    const at = formatInstant(clusterTime.calendarMs())
    const active = shop.discounts
      .listOffered(group)
      .filter((one) => one.group === group && getDiscountStatus(one, at) === 'active')
    return `${this.#catalog.version()} ${shop.records.newestIndex()} ${active.map(({ id }) => id).join()}`
  }

  /**
   * Counts the variants for sale that a group's percentage covers, but whose reduced price is already as low.
   * It returns 0 for any other discount.
   */
  async countUnsaved(discount: Omit<DiscountFields, 'code'>): Promise<number> {
    const { clock, shop } = this.#context
    const percent = findMemberPercent(discount)
    if (percent === undefined) return 0
    const step = shop.pricing.amountStep()
    const unsaved = (await this.#listReduced()).filter(
      (line) => computeMemberSaving(percent, line, step) === 0,
    )
    const counts = await new TimeSlice(clock).map(
      chunk(unsaved, variantsPerStepMax),
      (lines) => createScope(shop, lines).listCovered(discount).length,
    )
    return sum(counts)
  }

  #listReduced(): Promise<CartLine[]> {
    const version = this.#catalog.version()
    if (this.#reduced?.version !== version) this.#reduced = { version, lines: this.#readReduced() }
    return this.#reduced.lines
  }

  async #readReduced(): Promise<CartLine[]> {
    const found = await new TimeSlice(this.#context.clock).map(this.#catalog.allProductJson(), (json) => {
      const product = json.includes('"compareAtPrice":{') ? (JSON.parse(json) as Product) : null
      return (product?.status === 'active' ? product.variants : []).flatMap((variant): CartLine[] => {
        const regularPrice = findFormerPrice(variant)?.amount
        if (regularPrice === undefined) return []
        const unitPrice = priceVariant({ price: variant.price.amount, isGiftCard: false }, {})
        return [{ variant: variant.id, quantity: 1, unitPrice, regularPrice }]
      })
    })
    return found.flat()
  }
}
