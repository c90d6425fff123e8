/** A customer's language reaches everything that is meant for the customer. */

import { Ajv2020 } from 'ajv/dist/2020.js'
import { describe, expect, test } from 'vitest'
import { subscribersModule } from '#features/subscribers/node/module.ts'
import { setLanguages, translate } from '#test/fixtures/languages.ts'
import { asAdmin, fetchFrom, guest, stockedShop, type TestNode } from '#test/fixtures/shop.ts'
import { ada, Shopper } from '#test/fixtures/shopper.ts'
import { contact, readMails } from '#test/http/shop/mail/mailbox.ts'
import { startTranslatedShop } from './translated-shop.ts'

const { email } = ada
const page = { headers: { accept: 'text/html' } }

describe('a subscriber', () => {
  /** Subscribes on the pages below `prefix`, and returns the export with the path that unsubscribes. */
  async function subscribe(app: TestNode, prefix: string) {
    const shopper = new Shopper(app)
    await shopper.open(`${prefix}/`)
    await shopper.send(`${prefix}/subscribe`, { email })
    await shopper.open(
      /shop\.example(\S*\/subscribe\/confirm\S+)/.exec((await readMails(app)).at(-1)!.text)![1]!,
    )
    await shopper.send(`${prefix}/subscribe/confirm`)
    const { text } = await fetchFrom(app, '/api/admin/subscribers/export', { headers: asAdmin })
    return { csv: text.trim(), path: /shop\.example([^\s,"]+)/.exec(text)![1]! }
  }

  test('has a language in the export and the API, and unsubscribes in that language', async () => {
    const app = await startTranslatedShop()
    const { csv, path } = await subscribe(app, '/fr')
    expect(csv).toMatch(/,Language\r?\n.*,fr$/)
    const shopper = new Shopper(app)
    expect((await shopper.open(path)).text).toMatch(/<html lang="fr"[^]*ada@/)
    const { json } = await fetchFrom(app, '/api/admin/subscribers', { headers: asAdmin })
    expect(json['items']).toMatchObject([{ locale: 'fr' }])
  })

  test('unsubscribes in the same language of another region, if that has replaced the language', async () => {
    const app = await startTranslatedShop()
    const { path } = await subscribe(app, '/fr')
    await setLanguages(app, { 'fr-CH': true })
    expect((await new Shopper(app).open(path)).text).toMatch(/<html lang="fr-CH"[^]*ada@/)
  })

  test('confirms in the same language of another region, if that has replaced the language', async () => {
    const app = await startTranslatedShop()
    const shopper = new Shopper(app)
    await shopper.open('/fr/')
    await shopper.send('/fr/subscribe', { email })
    const [path] = /\/fr\/subscribe\/confirm\S+/.exec((await readMails(app)).at(-1)!.text)!
    await setLanguages(app, { 'fr-CH': true })
    expect((await shopper.open(path)).text).toContain('<html lang="fr-CH"')
    await shopper.send('/fr-ch/subscribe/confirm')
    const { subscribers } = app.node.servicesOf(subscribersModule)
    expect(await subscribers.find(email)).toMatchObject({ status: 'subscribed' })
  })

  test('can unsubscribe with one click after the language was removed, and return in another', async () => {
    const app = await startTranslatedShop()
    const { path } = await subscribe(app, '/fr')
    await setLanguages(app, {})
    await fetchFrom(app, path, {
      type: 'application/x-www-form-urlencoded',
      body: 'List-Unsubscribe=One-Click',
    })
    const { subscribers } = app.node.servicesOf(subscribersModule)
    expect(await subscribers.find(email)).toMatchObject({ status: 'unsubscribed' })
    expect((await subscribe(app, '')).csv).toMatch(/shop\.example\/unsubscribe\S+,en$/)
  })
})

test('the withdrawal form of a removed language has the same language of another region', async () => {
  const app = await startTranslatedShop()
  await setLanguages(app, { 'fr-CH': true })
  const { text } = await new Shopper(app).open('/fr/withdraw')
  expect(text).toMatch(/<html lang="fr-CH"[^]*action="\/fr-ch\/withdraw/)
})

test('a URL in an unpublished language leads to the same language of another region', async () => {
  const { app } = await stockedShop()
  await setLanguages(app, { 'fr-CH': true, de: true, 'en-GB': true })
  const locations = {
    '/fr/products/lamp': '/fr-ch/products/lamp',
    '/fr/products?q=lamp': '/fr-ch/products?q=lamp',
    '/fr/product/lamp': '/fr-ch/products/lamp',
    '/fr': '/fr-ch/',
    '/de-at/products/lamp': '/de/products/lamp',
    '/en/products/lamp': '/products/lamp',
    '/it/products/lamp': '/products/lamp',
  }
  for (const [path, location] of Object.entries(locations))
    expect((await fetchFrom(app, path, page)).headers.get('location'), path).toBe(location)
})

/** Starts a shop with French, and a product with one option. `readFeed` returns the Google feed. */
async function startWithOption(name: string) {
  const { app } = await stockedShop()
  await setLanguages(app, { fr: true })
  const variants = [{ sku: 'CAP', options: { [name]: 'One' }, price: { amount: 900, currency: 'USD' } }]
  const json = { title: 'Cap', variants }
  await fetchFrom(app, '/api/admin/products/cap', { method: 'PUT', headers: asAdmin, json })
  return { app, readFeed: async () => (await fetchFrom(app, '/feeds/google.xml')).text }
}

test.each([
  ['Tamaño', 'size'],
  ['Rozmiar', 'size'],
  ['Färg', 'color'],
])('the feed takes the option %s as the %s', async (name, attribute) => {
  const { readFeed } = await startWithOption(name)
  expect(await readFeed()).toContain(`<g:${attribute}>One`)
})

test('the feed takes an option as the size once a translation of its name says so', async () => {
  const { app, readFeed } = await startWithOption('Boyut')
  expect(await readFeed()).not.toContain('<g:size>One')
  await translate(app, 'fr', { Boyut: 'Taille' }, 'option')
  expect(await readFeed()).toContain('<g:size>One')
})

type Operation = {
  parameters?: { name: string }[]
  responses: { [status: string]: { content?: { 'application/json'?: { schema: object } } } }
}

test('the OpenAPI document describes every field of each translated response', async () => {
  const app = await startTranslatedShop()
  const { token } = await guest(app)
  const { json: document } = await fetchFrom(app, '/openapi.json')
  const paths = document['paths'] as unknown as { [path: string]: { [method: string]: Operation } }
  const ajv = new Ajv2020({ strict: false, validateFormats: false, allErrors: true })
  // Forbid undeclared fields in each object. A part of an `allOf` is checked together with the other parts.
  const { schemas } = document['components'] as unknown as { schemas: { [name: string]: object } }
  const close = (schema: unknown, isPart = false): unknown => {
    if (Array.isArray(schema)) return schema.map((one) => close(one, isPart))
    if (typeof schema !== 'object' || schema === null) return schema
    if ('$ref' in schema) return close(schemas[String(schema.$ref).split('/').at(-1)!], isPart)
    const entries = Object.entries(schema).map(([key, value]) => [key, close(value, key === 'allOf')])
    const isClosed = !isPart && ('properties' in schema || 'allOf' in schema)
    return { ...Object.fromEntries(entries), ...(isClosed && { unevaluatedProperties: false }) }
  }
  const bodies: { [path: string]: object } = {
    '/api/cart/items': { sku: 'SHIRT-S', quantity: 1 },
    '/api/cart/quote': { contact },
    '/api/orders': { hash: '*', contact },
  }
  await fetchFrom(app, '/api/cart/items', { token, json: bodies['/api/cart/items']! })
  await fetchFrom(app, '/api/admin/pages/about', {
    method: 'PUT',
    headers: asAdmin,
    json: { title: 'About', text: '' },
  })
  const checked = []
  let order = ''
  // Sort the paths, so that the cart is read before it is ordered.
  for (const path of Object.keys(paths).toSorted())
    for (const [method, { parameters = [], responses }] of Object.entries(paths[path]!)) {
      const isTranslated = parameters.some(({ name }) => name === 'language') && !path.includes('/admin/')
      const hasJson = Object.entries(responses).some(
        ([status, one]) => status < '3' && one.content?.['application/json'],
      )
      if (!isTranslated || !hasJson || (method !== 'get' && !(method === 'post' && path in bodies))) continue
      const url = path
        .replace('{handle}', path.includes('/collections/') ? 'picks' : 'shirt')
        .replace('{name}', 'about')
        .replace('{id}', order)
      const wanted = { q: 'shirt', facets: 'true', products: 'shirt', language: 'fr' }
      const query = Object.entries(wanted).filter(([key]) => parameters.some(({ name }) => name === key))
      const isKeyed = path === '/api/orders'
      const { status, json } = await fetchFrom(app, `${url}?${new URLSearchParams(query).toString()}`, {
        token,
        ...(method === 'post' && {
          json: bodies[path]!,
          headers: isKeyed ? { 'idempotency-key': 'key' } : {},
        }),
      })
      expect(status, path).toBeLessThan(300)
      if (isKeyed && method === 'post') order = String(json['id'])
      const validate = ajv.compile(close(responses[status]!.content!['application/json']!.schema) as object)
      expect(validate(json) ? [] : validate.errors, path).toEqual([])
      checked.push(path)
    }
  expect(checked).toEqual(expect.arrayContaining(['/api/products/{handle}', ...Object.keys(bodies)]))
})
