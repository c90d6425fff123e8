/**
 * Marks the sample's products and settings as sample data, so that the dashboard can point them out and
 * remove them.
 */

import { parse } from 'csv-parse/sync'
import type { ClusterClient } from '#cli/client.ts'
import { sampleCollections, samplePromotionCode } from './collections.ts'
import { readSampleCatalog, sampleCode, sampleName } from './shop.ts'

/** Marks the sample products as sample data. Call it right after their import. @throws CliError */
export async function markSampleProducts(client: ClusterClient): Promise<void> {
  const rows: { Handle: string }[] = parse(readSampleCatalog(2), { columns: true })
  await client.writeJson('POST', '/api/admin/sample', {
    products: [...new Set(rows.map((row) => row.Handle))],
  })
}

/**
 * Marks the discounts, collections and settings of the sample shop as sample data.
 *
 * Checkout and payment settings are marked only if they contain `sampleName`. If an earlier launch was
 * interrupted, the merchant may have entered their own settings since.
 * @throws CliError
 */
export async function markSampleSettings(client: ClusterClient): Promise<void> {
  const isSample = async (path: string): Promise<boolean> =>
    JSON.stringify(await client.getAdmin(`/api/admin/${path}`)).includes(sampleName)
  await client.writeJson('POST', '/api/admin/sample', {
    discounts: [sampleCode, samplePromotionCode],
    collections: Object.keys(sampleCollections),
    settings: [
      'home',
      ...((await isSample('checkout-settings')) ? ['seller', 'shippingRates', 'taxRates', 'currencies'] : []),
      ...((await isSample('payment-methods')) ? ['payments'] : []),
    ],
  })
}
