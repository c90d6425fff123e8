import type { Connection } from '#node/core/sqlite/connection.ts'
import type { Meta } from '#node/core/sqlite/meta.ts'
import type { SettingRows, SettingsTable } from '#node/shop/settings/settings-table.ts'
import { initialCurrency, type Currency } from '#util/currencies.ts'
import type { LogIndex } from '#util/ids.ts'
import type { Message } from '#util/message.ts'
import { toIdentity, type SellingCurrency } from './conversion.ts'
import type { FurtherCurrency } from './further.ts'

/** The `shop.db` rows of the currency module. */
export type CurrencyRows = SettingRows & { readonly currency: CurrencyTable }

/**
 * The row of `settings` with the further currencies. The generic command `records.write` accepts no name with
 * a dot, so it can't overwrite this row.
 */
const settingName = 'currency.further'

/** Stores the shop's own currency in table `meta`, and its further currencies in a row of `settings`. */
export class CurrencyTable {
  readonly #meta: Meta
  readonly #settings: SettingsTable
  readonly #guards: ((code: string) => Message | null)[] = []
  readonly #deletionGuards: ((code: string) => Message | null)[] = []
  readonly #selling = new WeakMap<FurtherCurrency, SellingCurrency>()
  /** Undefined until the cluster is created. */
  #own: SellingCurrency | undefined
  /** The parsed row. `newestIndex` is the newest revision of any setting when the row was last read. */
  #further: { newestIndex: LogIndex; json: string; list: readonly FurtherCurrency[] } | null = null

  constructor(connection: Connection, meta: Meta, settings: SettingsTable) {
    this.#meta = meta
    this.#settings = settings
    connection.onReset('records', () => (this.#further = null))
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
    this.#own = undefined
  }

  /** Returns the shop's own currency, or the default currency before the cluster is created. */
  own(): SellingCurrency {
    if (this.#own !== undefined) return this.#own
    const stored = this.get()
    return stored === null ? toIdentity(initialCurrency(null)) : (this.#own = toIdentity(stored))
  }

  /** Returns the further currencies, including those that are switched off, in the order of their addition. */
  listFurther(): readonly FurtherCurrency[] {
    const newestIndex = this.#settings.newestIndex()
    if (this.#further?.newestIndex !== newestIndex) {
      const json = this.#settings.get(settingName)?.json ?? '[]'
      const list = this.#further?.json === json ? this.#further.list : (JSON.parse(json) as FurtherCurrency[])
      this.#further = { newestIndex, json, list }
    }
    return this.#further.list
  }

  findFurther(code: string): FurtherCurrency | null {
    return this.listFurther().find((currency) => currency.code === code) ?? null
  }

  setFurther(list: readonly FurtherCurrency[], index: LogIndex): void {
    this.#settings.put(settingName, list, index)
    this.#further = null
  }

  /**
   * Returns a currency with today's rule and book rate, even if it is switched off. A code that the shop does
   * not have, as in a refused order, gets its usual digits and converts nothing.
   */
  resolve(code: string): SellingCurrency {
    const own = this.own()
    if (code === own.code) return own
    const further = this.findFurther(code)
    if (further === null) return toIdentity(initialCurrency(code))
    return this.#selling.getOrInsertComputed(further, ({ rate, step, less, bookRate, digits }) => ({
      code,
      rate,
      step,
      less,
      bookRate,
      digits,
      ownDigits: own.digits,
    }))
  }

  /** Returns a currency in which the shop takes new orders, or null. */
  findOffered(code: string): SellingCurrency | null {
    return code === this.own().code || this.findFurther(code)?.isEnabled ? this.resolve(code) : null
  }

  /** Records that amounts are stored in a currency, so that it is never deleted. */
  markUsed(code: string, index: LogIndex): void {
    if (!this.findFurther(code)?.isUsed) this.#change(code, { isUsed: true }, index)
  }

  /** Records that the shop owes goods in a currency. If it is switched off, the dashboard then asks staff. */
  markOwed(code: string, index: LogIndex): void {
    if (this.findOffered(code) === null) this.#change(code, { isOwed: true }, index)
  }

  #change(code: string, fields: Partial<FurtherCurrency>, index: LogIndex): void {
    if (this.findFurther(code) === null) return
    this.setFurther(
      this.listFurther().map((one) => (one.code === code ? { ...one, ...fields } : one)),
      index,
    )
  }

  /** Adds a check that returns why a currency can't be switched off, or null if it can. */
  guardSwitchOff(guard: (code: string) => Message | null): void {
    this.#guards.push(guard)
  }

  /** Adds a check that returns why an unused currency can't be deleted, or null if it can. */
  guardDeletion(guard: (code: string) => Message | null): void {
    this.#deletionGuards.push(guard)
  }

  /** Returns why an unused currency can't be deleted, or null. */
  findDeletionObstacle(code: string): Message | null {
    return this.#deletionGuards.map((guard) => guard(code)).find(Boolean) ?? null
  }

  /** Returns why a currency can't be switched off, or null. */
  findObstacle(code: string): Message | null {
    return this.#guards.map((guard) => guard(code)).find(Boolean) ?? null
  }
}
