import { expect } from 'vitest'
import type { ImportResponse } from '#features/imports/schemas.ts'
import { workbookType } from '#http/core/csv/choices.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import { type TestNode, asAdmin, fetchFrom, startShop } from '#test/fixtures/shop.ts'
import type { Handle } from '#util/ids.ts'

/** An import's report, or the problem of a refused file. */
type Report = ImportResponse & { detail?: string; line?: number; column?: number }

/** Each shop gets its own seed, so that an export tells them apart. */
let shopCount = 0

/** Starts an empty shop, with functions that import a file and read the result. */
export async function startImportingShop(currency = 'USD') {
  const { app } = await startShop({ seed: (shopCount += 1), nodeConfig: { currency } })
  const load = async (file: string | Uint8Array, query = '', type = 'text/csv'): Promise<Report> => {
    const body = new Uint8Array(Buffer.from(file))
    return JSON.parse(
      (await fetchFrom(app, `/api/admin/import${query}`, { body, type, headers: asAdmin })).text,
    ) as Report
  }
  const confirm = async (preview: string): Promise<Report> => {
    const path = `/api/admin/imports/${preview}/confirm`
    const { json } = await fetchFrom(app, path, { method: 'POST', headers: asAdmin })
    const read = async () =>
      (await fetchFrom(app, `/api/admin/imports/${String(json['id'])}`, { headers: asAdmin })).json
    await expect.poll(async () => (await read())['state']).toBe('done')
    return (await read())['answer'] as unknown as Report
  }
  const product = (handle: string): Product => app.node.catalog.product(handle as Handle) as Product
  const prices = (handle: string): number[] => product(handle).variants.map(({ price }) => price.amount)
  const exported = async (): Promise<string> =>
    (await fetchFrom(app, '/api/admin/export', { headers: asAdmin })).text
  return { app, load, confirm, product, prices, exported }
}

/** Returns a report's warnings, one per line, each followed by the handles of its products. */
export function listWarnings({ warnings = [] }: Report): string {
  return warnings
    .map(({ message, products }) => `${message} ${products.map(({ handle }) => handle).join()}`)
    .join('\n')
}

/** Removes the checksums of the values from an export. They change with the values, and name the shop. */
export function withoutNotes(file: string): string {
  return file.replaceAll(/was [a-z]+_[a-z._]+/g, '')
}

/** Returns the products that match a query, such as `&vendor=Loom`, as a workbook. */
export async function exportWorkbook({ app, url }: TestNode, query = ''): Promise<Uint8Array<ArrayBuffer>> {
  const response = await app.fetch(
    new Request(`${url}/api/admin/export?format=xlsx${query}`, { headers: asAdmin }),
  )
  return new Uint8Array(await response.arrayBuffer())
}

/** Imports a workbook, and returns the report. */
export async function importWorkbook(app: TestNode, body: Uint8Array<ArrayBuffer>) {
  return (
    await fetchFrom(app, '/api/admin/import', { body, headers: { ...asAdmin, 'content-type': workbookType } })
  ).json
}
