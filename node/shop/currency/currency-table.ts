import type { Meta } from '#node/core/sqlite/meta.ts'
import type { Currency } from '#util/currencies.ts'

/** The `shop.db` rows of the currency module. */
export type CurrencyRows = { readonly currency: CurrencyTable }

/** Stores the shop's currency in table `meta`. */
export class CurrencyTable {
  readonly #meta: Meta

  constructor(meta: Meta) {
    this.#meta = meta
  }

  /** Returns the currency code, or null before the cluster is created. */
  code(): string | null {
    return this.get()?.code ?? null
  }

  /**
   * Returns the currency with the minor-unit digits of its amounts, or null before the cluster is created.
   */
  get(): Currency | null {
    return this.#meta.get<Currency | null>('currency', null)
  }

  set({ code, digits }: Currency): void {
    this.#meta.set('currency', { code, digits })
  }
}
