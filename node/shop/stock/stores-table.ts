import type { Database } from '#node/core/module.ts'
import { Table } from '#node/core/state/table.ts'
import type { SettingValue } from '#node/shop/settings/setting.ts'
import type { SettingsTable } from '#node/shop/settings/settings-table.ts'
import type { LogIndex, VariantId } from '#util/ids.ts'
import type { Message } from '#util/message.ts'
import { storesSetting, type Store, type StoreId } from './stores.ts'

/** Returns why a store can't be deleted, or null. */
type DeletionGuard = (store: Store) => Message | null

/** The list of stores, which every node has, and the table `store_stock`, with each quantity that is not 0. */
export class StoreTable extends Table {
  readonly #settings: SettingsTable
  readonly #guards: DeletionGuard[] = []
  /** The parsed setting. `newestIndex` is the newest revision of any setting when it was read. */
  #cached: { readonly newestIndex: LogIndex; readonly setting: SettingValue<readonly Store[]> } | null = null

  constructor(database: Database, settings: SettingsTable) {
    super(database)
    this.#settings = settings
    this.connection.onReset('records', () => (this.#cached = null))
  }

  /** Returns the stores. The revision is 0 if they were never set. */
  read(): SettingValue<readonly Store[]> {
    const newestIndex = this.#settings.newestIndex()
    if (this.#cached?.newestIndex !== newestIndex) {
      const row = this.#settings.get(storesSetting.name)
      const { stores } = row ? (JSON.parse(row.json) as typeof storesSetting.initial) : storesSetting.initial
      this.#cached = { newestIndex, setting: { value: stores, revision: row?.revision ?? 0 } }
    }
    return this.#cached.setting
  }

  find(id: StoreId | undefined): Store | undefined {
    return id === undefined ? undefined : this.read().value.find((store) => store.id === id)
  }

  put(stores: readonly Store[], index: LogIndex): void {
    this.#settings.put(storesSetting.name, { stores }, index)
    this.#cached = null
  }

  /** Lets a later module keep a store that it refers to from being deleted. */
  guardDeletion(guard: DeletionGuard): void {
    this.#guards.push(guard)
  }

  /** Returns why a later module needs the store, or null. */
  findUse(store: Store): Message | null {
    return this.#guards.map((guard) => guard(store)).find((reason) => reason !== null) ?? null
  }

  getQuantity(variant: VariantId, store: StoreId): number {
    const sql = 'SELECT quantity FROM store_stock WHERE variant = ? AND store = ?'
    return this.connection.oneValue<number>(sql, variant, store) ?? 0
  }

  setQuantity(variant: VariantId, store: StoreId, quantity: number): void {
    const sql = 'INSERT OR REPLACE INTO store_stock (variant, store, quantity) VALUES (?, ?, ?)'
    if (quantity !== 0) this.connection.run(sql, variant, store, quantity)
    else this.connection.run('DELETE FROM store_stock WHERE variant = ? AND store = ?', variant, store)
  }

  /** Returns a variant's quantities that are not 0, in the order of the stores' ids. */
  listQuantities(variant: VariantId): { store: StoreId; quantity: number }[] {
    const sql = 'SELECT store, quantity FROM store_stock WHERE variant = ? ORDER BY store'
    return this.connection.all(sql, variant)
  }

  /** Returns whether a store has units of a variant that is in the catalog. */
  hasUnits(store: StoreId): boolean {
    const sql = `SELECT 1 FROM store_stock WHERE store = ? AND quantity > 0
      AND EXISTS (SELECT 1 FROM variants WHERE id = variant) LIMIT 1`
    return this.connection.exists(sql, store)
  }

  /** Returns the variants of which a store's quantity is not 0. */
  listVariants(store: StoreId): VariantId[] {
    return this.connection.column('SELECT variant FROM store_stock WHERE store = ?', store)
  }
}
