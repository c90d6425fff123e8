import type { Core } from '#node/core/core.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import type { SettingsService } from '#node/shop/settings/settings.ts'
import { requireValid } from '#util/field-errors.ts'
import type { VariantId } from '#util/ids.ts'
import { trackReads } from '#util/read-set.ts'
import { configureShippingClasses } from './commands.ts'
import type { QuoteRows } from './pricing-table.ts'
import type { ShippingClasses } from './shipping-classes.ts'
import { findShippingClassErrors } from './validation.ts'

/** Reads the shipping classes from this node's rows, and changes them through the log. */
export class ShippingClassService {
  readonly #context: Core<QuoteRows>
  readonly #settings: SettingsService
  /** Returns the local classes, which normally lag by under a second. */
  readonly read = trackReads({
    version: () => this.#context.shop.settings.newestIndex(),
    read: () => this.#context.shop.pricing.shippingClasses(),
    fingerprint: ({ revision }) => revision,
  })

  constructor(context: Core<QuoteRows>, settings: SettingsService) {
    this.#context = context
    this.#settings = settings
  }

  /** The value of `read`, for callers that don't need its revision. */
  get all(): ShippingClasses {
    return this.read().value
  }

  /** Returns the names of the classes of an order's lines, each once. A deleted class has its id. */
  listNames(lines: readonly { readonly shippingClass?: string | undefined }[]): string[] {
    const ids = new Set(lines.flatMap(({ shippingClass }) => shippingClass ?? []))
    return [...ids].map((id) => this.all.classes.find((one) => one.id === id)?.name ?? id)
  }

  /** Returns a variant's class, if it has one and needs shipping. */
  findForVariant(variant: VariantId): string | undefined {
    return this.#context.shop.pricing.shippingClass(variant)
  }

  /** Returns up to `count` products that have a class. */
  listProducts(id: string, count: number): Pick<Product, 'handle' | 'title'>[] {
    return this.#context.shop.products.listWithShippingClass(id, count)
  }

  /**
   * Replaces the classes if `revision` is current, and returns the new revision.
   * @throws `invalid-request` with `errors` by field, `conflict`, `precondition-failed`, `too-large`,
   * `no-primary`, `outcome-unknown`
   */
  async write(value: ShippingClasses, revision: number): Promise<number> {
    requireValid(findShippingClassErrors(value))
    const next = await this.#context.log.submit(configureShippingClasses, { value, revision })
    await this.#settings.waitForRevision(next.revision)
    return next.revision
  }
}
