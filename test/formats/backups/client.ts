/** Starts the shop that is recorded, and sends it requests. */

import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { connectPayPal } from '#test/fixtures/paypal/connection.ts'
import { until } from '#test/fixtures/real-cluster.ts'
import { adminToken, fetchFrom, type Json, type TestRequest } from '#test/fixtures/shop.ts'
import { StripeConnection } from '#test/fixtures/stripe/connection.ts'
import { photo } from '#test/sim/machines/image-hosts.ts'
import { openShopAt, type ApiRequest } from './exchanges.ts'

/** A running shop. */
export type Shop = Awaited<ReturnType<typeof openShopAt>>

/** The shop's account at Stripe. */
export const stripe = new StripeConnection()
/** The shop's account at PayPal. */
export const paypal = connectPayPal()
/** What only the holder of a secret can ask. */
export const privateReads: ApiRequest[] = []
/** The shop that `open` has started last. */
export let shop: Shop

/** Sends a request below /api/, by default as the admin, and asserts that it succeeds. */
export async function call(route: string, json?: unknown, more: TestRequest = {}): Promise<Json> {
  const [method = '', path = ''] = route.split(' ')
  const replaces =
    /^PUT admin\/(synonyms|back|payment|mail|shop|pages|legal|home|snippets|checkout|invoice|alerts|lang)/
  const headers = { 'idempotency-key': randomUUID(), ...(replaces.test(route) && { 'if-match': '*' }) }
  const response = await fetchFrom(shop.app, `/api/${path}`, {
    method,
    json,
    token: adminToken,
    headers,
    ...more,
  })
  assert(response.status < 300, `${route}: ${response.text}`)
  return response.json
}

/** Imports a file of any kind. */
export function importCsv(body: string, query = ''): Promise<Json> {
  return call(`POST admin/import${query}`, undefined, { type: 'text/csv', body })
}

/**
 * Waits until the shop has sent its emails. Call it before the shop closes, because a simulated node can't
 * interrupt the rendering of an email, which would then read the closed database.
 */
export async function finishMail(): Promise<void> {
  await shop.skip(5_000)
  await until('the emails are sent', async () => {
    const queues: readonly Json[] = (await call('GET admin/mail'))['queues']!
    return queues.every(({ waiting }) => Number(waiting) === 0)
  })
}

/** Starts the shop as `openShopAt` does, with Stripe, PayPal, a mail server and a host of images. */
export async function open(nowMs: number, file: Uint8Array | null): Promise<Shop> {
  shop = await openShopAt(nowMs, file, { gateways: [stripe.gateway, paypal.port], speed: 5 })
  const { network } = shop.cluster
  network.hasSmtp = () => true
  network.imageHosts.respond = (url) =>
    url.includes('rug') ? photo(url) : { kind: 'no-response', reason: 'refused' }
  return shop
}
