/** The sample shop of a new cluster: a catalog, checkout settings, some stock and a discount code. */

import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { ClusterClient } from '#cli/client.ts'
import { CliError } from '#cli/errors.ts'
import { progress } from '#cli/local/caller.ts'
import { importFile } from '#cli/upload.ts'
import { initialCurrency } from '#util/currencies.ts'

/** An amount as the API writes it. */
type Money = { readonly amount: number; readonly currency: string; readonly digits: number }

/** The sample's discount code. */
export const sampleCode = 'WELCOME10'
/** The name of the sample's seller and of its bank account. */
export const sampleName = 'Souk Sample Shop'

/**
 * The sample's stock, by SKU. The products that the documentation's examples order have no stock tracking.
 */
const quantities = {
  'JWL-ANK-AMB-SIL': 24,
  'JWL-ANK-AMB-GPL': 12,
  'JWL-ANK-AMB-BRA': 40,
  'JWL-BNG-AMB-SIL': 3,
  'JWL-BNG-AMB-GPL': 1,
  'JWL-BNG-AMB-BRA': 2,
  'JWL-PEN-AMB': 0,
}

/** The sample's payment methods, as the body of a request. */
export const samplePaymentMethods = {
  bankTransfer: {
    enabled: true,
    instructions:
      `${sampleName}\nIBAN XX00 0000 0000 0000 0000 00\n` +
      'This is a sample account. Please do not send money.',
  },
  onDelivery: { enabled: true, instructions: 'Please have the exact amount ready in cash.' },
}

const american = {
  country: 'US',
  region: 'NY',
  timeZone: 'America/New_York',
  pricesIncludeTax: false,
  address: { address: '1 Bazaar Street', city: 'Albany', region: 'NY', postalCode: '12207' },
  taxRates: [
    { country: 'US', rate: '0' },
    { country: 'US', region: 'NY', rate: '8' },
    { country: 'US', region: 'NY', postalPrefix: '100', rate: '8.875' },
    { country: 'US', region: 'NJ', rate: '6.625' },
  ],
}
const german = {
  country: 'DE',
  timeZone: 'Europe/Berlin',
  pricesIncludeTax: true,
  address: { address: 'Basarstraße 1', city: 'Berlin', postalCode: '10115' },
  taxRates: [
    { country: 'DE', rate: '19' },
    { country: 'DE', taxClass: 'Reduced', rate: '7' },
    { country: 'AT', rate: '20' },
    { country: 'FR', rate: '20' },
  ],
}
const british = {
  country: 'GB',
  timeZone: 'Europe/London',
  pricesIncludeTax: true,
  address: { address: '1 Bazaar Street', city: 'London', postalCode: 'E1 6AN' },
  taxRates: [{ country: 'GB', rate: '20' }],
}

/** The further currency of a sample shop, by the shop's own currency. Its prices end in .90. */
const furtherCurrencies = new Map([
  ['USD', { code: 'EUR', rate: '0.92', bookRate: '0.9' }],
  ['GBP', { code: 'EUR', rate: '1.2', bookRate: '1.17' }],
  ['EUR', { code: 'CHF', rate: '0.98', bookRate: '0.94' }],
])

/** Returns the sample catalog as CSV. In a currency without decimals, a price of 74.90 becomes 7490. */
export function readSampleCatalog(digits: number): string {
  const csv = readFileSync(new URL('./catalog.csv', import.meta.url), 'utf8')
  return digits === 0 ? csv.replace(/(?<=,\d+)\.(?=\d\d,)/g, '') : csv
}

/** Returns the sample's checkout settings, as the body of a request. */
export function createSampleSettings({ currency, digits }: Omit<Money, 'amount'>): object {
  const { address, ...place } = currency === 'EUR' ? german : currency === 'GBP' ? british : american
  const money = (cents: number) => ({ amount: cents * 10 ** Math.max(0, digits - 2), currency })
  const countries = [place.country]
  return {
    ...place,
    seller: { name: sampleName, ...address, note: 'This is a sample invoice. Please do not pay it.' },
    shippingRates: [
      {
        name: 'Standard',
        countries,
        price: money(690),
        freeFrom: money(10_000),
        deliveryDays: { min: 3, max: 5 },
      },
      { name: 'Express', countries, price: money(1_490), deliveryDays: { min: 1, max: 2 } },
      { name: 'International', countries: ['*'], price: money(2_490), deliveryDays: { min: 7, max: 14 } },
    ],
  }
}

/**
 * Imports the sample catalog.
 * @throws CliError
 */
export async function importSampleCatalog(client: ClusterClient, currency: string): Promise<void> {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'souk-sample-'))
  const path = join(directory.path, 'catalog.csv')
  writeFileSync(path, readSampleCatalog(initialCurrency(currency).digits))
  const file = { path, type: 'text/csv', isDryRun: false, by: null } as const
  const { created, updated, unchanged, rejected } = await importFile(client, file)
  if (rejected.length > 0) throw new CliError(`the sample catalog was rejected: ${JSON.stringify(rejected)}`)
  progress(`sample catalog loaded: ${created + updated + unchanged} products`)
}

/**
 * Adds the sample's stock, checkout settings, payment methods and discount code, each only if the shop has
 * none yet. A further currency comes with the code.
 * @throws CliError
 */
export async function addSampleCheckout(client: ClusterClient): Promise<void> {
  const list = async <Item>(path: string): Promise<Item[]> =>
    (await client.getAdmin<{ items: Item[] }>(`/api/admin/${path}`)).items
  const write = (method: string, path: string, body: object, headers = {}): Promise<unknown> =>
    client.writeJson(method, `/api/admin/${path}`, body, headers)

  const price = (await list<{ variants: { price: Money }[] }>('products?limit=1'))[0]?.variants[0]?.price
  if (price === undefined) return
  const variants = await list<{ sku: string; tracked: boolean }>('stock?q=amber&limit=200')
  const changes = Object.entries(quantities)
    .filter(([sku]) => variants.some((variant) => variant.sku === sku && !variant.tracked))
    .map(([sku, quantity]) => ({ sku, quantity, expectedQuantity: null }))
  if (changes.length > 0) await write('POST', 'stock', { changes }, { 'idempotency-key': 'sample-stock' })
  const initialize = async (path: string, body: object): Promise<void> => {
    const current = await client.getStream(`/api/admin/${path}`, { headers: client.adminHeaders() })
    await current.body?.cancel()
    const unset = '"0"'
    if (current.headers.get('etag') === unset) await write('PUT', path, body, { 'if-match': unset })
  }
  await initialize('checkout-settings', createSampleSettings(price))
  await initialize('payment-methods', samplePaymentMethods)
  if ((await list('discounts?limit=1')).length > 0) return
  await write('PUT', `discounts/${sampleCode}`, { value: { type: 'percent', percent: '10' } })
  const { code, ...rates } = furtherCurrencies.get(price.currency) ?? {}
  if (code !== undefined) await write('PATCH', `currencies/${code}`, { ...rates, step: 100, less: 10 })
  progress(`sample rates and stock added; try the discount code ${sampleCode} at checkout`)
}
