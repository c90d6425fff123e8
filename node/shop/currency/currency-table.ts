import type { Meta } from '../../core/sqlite/meta.ts'
import { legacyCurrency, type Currency } from '../../util/currencies.ts'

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
    return this.#meta.get<string | null>('currency', null)
  }

  /** Returns the currency with the minor-unit digits of its amounts, or null before the cluster is created. */
  get(): Currency | null {
    const code = this.code()
    if (code === null) return null
    return { code, digits: this.#meta.get('currency_digits', legacyCurrency(code).digits) }
  }

  /** Stores the currency. Without `digits` (decimal places), reads assume what releases before 0.6.0 used for it. */
  set(code: string, digits?: number): void {
    this.#meta.set('currency', code)
    if (digits !== undefined) this.#meta.set('currency_digits', digits)
  }
}
