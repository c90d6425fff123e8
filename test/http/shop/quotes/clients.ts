/** Clients for the pages and endpoints of checkout settings and discount codes. */

import { initialCheckoutSettings } from '#node/shop/quotes/checkout-settings.ts'
import { asAdmin, fetchFrom, startShop, type TestNode, type TestResponse } from '#test/fixtures/shop.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'

/** The values of a form. */
export type Fields = { readonly [name: string]: string }

/** Opens the admin of a German shop, whose locale writes a decimal comma. */
export async function openAdmin() {
  const { app } = await startShop()
  await fetchFrom(app, '/api/admin/shop', { method: 'PUT', headers: asAdmin, json: { locale: 'de' } })
  await app.node.quotes.configure({ ...initialCheckoutSettings, country: 'DE', timeZone: 'Europe/Berlin' })
  const clerk = await AdminClient.at(app)
  const open = async (path: string): Promise<Fields> => readFields(await clerk.get(path))
  return {
    app,
    clerk,
    open,
    settings: () => app.node.quotes.settings().value,
    fill: async (path: string, fields: Fields) =>
      await clerk.post(path, { ...(await open(path)), ...fields }),
    ratePaths: async (list: string) =>
      [...(await clerk.get(list)).text.matchAll(/href="(\/admin\/[\w/]+\/[0-9a-f]{16})"/g)].map(
        ([, path]) => path!,
      ),
  }
}

/** Returns what a browser would submit for the page’s settings form. */
export function readFields({ text }: TestResponse): Fields {
  const checked = text.replace(/<input\s+type="radio"(?![^>]*\schecked)[^>]*>/g, '')
  return readFormFields(checked, 'settings-form')
}

/** Returns the names of the fields that have an error. */
export function listErrors({ text }: TestResponse): string[] {
  return [...text.matchAll(/id="(\w+)-error"/g)].map(([, name]) => name!)
}

/** Returns a function that sends requests below `/api/admin/BASE`. */
export function createClient(app: TestNode, base: string) {
  return async (method: string, path = '', json?: unknown, headers: object = {}) =>
    await fetchFrom(app, `/api/admin/${base}${path}`, { method, json, headers: { ...asAdmin, ...headers } })
}

/** Returns the type and data of each matching event. */
export async function readEvents(app: TestNode, types: string): Promise<unknown[]> {
  const { json } = await fetchFrom(app, `/api/admin/events?types=${types}`, { headers: asAdmin })
  return json['items']!.map(({ type, data }) => [type, data])
}
