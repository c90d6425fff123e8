import type { CurrencyRows } from '#node/shop/currency/currency-table.ts'
import type { SettingRows } from '#node/shop/settings/settings-table.ts'
import type { CopyRequestTable } from './copy-requests-table.ts'
import type { HistoryTable } from './history-table.ts'
import type { LastImportTable } from './last-imports-table.ts'
import type { ProductTable } from './products-table.ts'
import type { VariantTable } from './variants-table.ts'

/** The `shop.db` tables available to the catalog and the modules that depend on it. */
export type CatalogRows = SettingRows &
  CurrencyRows & {
    readonly products: ProductTable
    readonly variants: VariantTable
    readonly history: HistoryTable
    readonly copyRequests: CopyRequestTable
    readonly lastImports: LastImportTable
  }
