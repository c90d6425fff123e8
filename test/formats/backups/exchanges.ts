/** Requests to a restored shop, and its responses in a form that two releases can agree on. */

import assert from 'node:assert'
import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { parse } from 'csv-parse/sync'
import type { GatewayPort } from '#node/shop/payments/port.ts'
import { bootFromBackup } from '#test/fixtures/backups.ts'
import { installExport } from '#test/fixtures/extensions.ts'
import { adminToken, createTestNode, type TestNode } from '#test/fixtures/shop.ts'
import { newCluster } from '#test/fixtures/simulated-cluster.ts'
import { readAttachedXml } from '#test/http/shop/invoices/documents.ts'
import { wallStartMs } from '#test/sim/machines/scheduler.ts'
import { extensions } from './extension.ts'

/** A request. Without `token` it is the admin's, or with `login` that account's. */
export type ApiRequest = {
  readonly route: string
  readonly json?: unknown
  readonly token?: string
  readonly login?: { readonly email: string; readonly password: string }
}
/** A request, and what a release responded. */
export type Exchange = ApiRequest & { readonly status: number; readonly body: unknown }
/** Sends an HTTP request to a node. */
export type Fetch = (path: string, init: RequestInit) => Response | Promise<Response>

const publicUrl = 'https://shop.test'
/** Some days after the last change of the recorded shop. */
export const restoredAtMs = Date.UTC(2026, 1, 8)

/** Fields that depend on the random id of the restored cluster, or on when the request is made. */
const unstableFields = new Set(['catalogVersion', 'attempts', 'nextAttemptAt', 'deliveries'])

const hash = (bytes: Uint8Array | string): string => createHash('sha256').update(bytes).digest('hex')

/**
 * Returns the path of a release's backup, and what that release responded after restoring it. `name` is the
 * release's version, or the absolute path of a recording without its extension.
 */
export function readRecording(name: string): { path: string; exchanges: Exchange[] } {
  const stem = resolve(import.meta.dirname, name)
  const lines = readFileSync(`${stem}.jsonl`, 'utf8').trimEnd().split('\n')
  return { path: `${stem}.backup`, exchanges: lines.map((line) => JSON.parse(line) as Exchange) }
}

/**
 * Leaves out what a restore changes: it holds orders and their documents for review, without a deadline, and
 * it happens on a later day.
 */
export function omitReview(responses: unknown): unknown {
  const fields = new Set(['holds', 'Holds', 'payBy', 'confirmBy', 'held', 'withheld', 'asOf'])
  return JSON.parse(JSON.stringify(responses), (key, value: unknown) => (fields.has(key) ? undefined : value))
}

/**
 * Returns the reads that a real node answers in the same way each time. Retries change the state of downloads
 * and webhooks, and reads change the audit log and a key's last use.
 */
export function listStableReads(exchanges: readonly Exchange[]): Exchange[] {
  return exchanges.filter(
    ({ route }) => route.startsWith('GET') && !/remote-images|webhooks|audit-log|keys/.test(route),
  )
}

function toFetch({ app, url }: TestNode): Fetch {
  return (path, init) => app.fetch(new Request(url + path, init), {})
}

function parseJson(text: string): unknown {
  return JSON.parse(text, (key, value: unknown) => (unstableFields.has(key) ? undefined : value))
}

/**
 * Returns what a PDF shows, without its embedded files and fonts: the drawing commands of its pages, and the
 * tables that map their glyphs to characters.
 */
function readPdfPages(bytes: Uint8Array): string {
  const streams =
    Buffer.from(bytes)
      .toString('latin1')
      .match(/(?<=\nstream\n)[^]*?(?=\nendstream)/g) ?? []
  const shown = streams.filter((stream) => /\] TJ\n|beginbfrange/.test(stream))
  assert(shown.length >= 2, 'a PDF has a page with text, and a font')
  // Leave out the commands that set a color, because older releases repeat them for every text. They also put a
  // space between the characters of a ligature, such as `<0066 0069>` for "fi".
  return shown
    .map((stream) =>
      stream.includes('beginbfrange')
        ? stream.replaceAll(/(?<=<[\da-f]*)([\da-f]{4})(?=(?:[\da-f]{4})+>)/g, '$1 ')
        : stream,
    )
    .toSorted()
    .join('')
    .replaceAll(/^.* (cs|scn)\n/gim, '')
}

async function readBody(response: Response): Promise<unknown> {
  const type = response.headers.get('content-type') ?? ''
  // The wording of an error is no part of the API.
  if (!response.ok) return { type: ((await response.json()) as { type: string }).type }
  if (type.includes('csv')) return parse(await response.text(), { columns: true, bom: true })
  if (/jsonl|ndjson/.test(type)) return (await response.text()).match(/.+/g)?.map(parseJson) ?? []
  if (type.includes('json')) return parseJson(await response.text())
  const bytes = await response.bytes()
  const xml = readAttachedXml(bytes)
  const pdf = type === 'application/pdf' && { pagesSha256: hash(readPdfPages(bytes)) }
  return { type, sha256: hash(bytes), ...pdf, ...(xml !== undefined && { xmlSha256: hash(xml) }) }
}

/** Sends a request. A CSV file becomes its records, and any other file its hash. */
export async function exchange(fetch: Fetch, request: ApiRequest, admin = adminToken): Promise<Exchange> {
  const { route, json, login } = request
  // A restore suspends the API keys until the staff and the keys are confirmed.
  if (request.token?.startsWith('souk_'))
    await exchange(fetch, { route: 'POST /api/admin/staff-settings/finish-review' }, admin)
  const session = login && (await exchange(fetch, { route: 'POST /api/session', json: login, token: '' }))
  const token = session ? (session.body as { token: string }).token : (request.token ?? admin)
  const [method = '', path = ''] = route.split(' ')
  const response = await fetch(path, {
    method,
    headers: {
      ...(token && { authorization: `Bearer ${token}` }),
      ...(json !== undefined && { 'content-type': 'application/json' }),
    },
    body: json === undefined ? null : JSON.stringify(json),
  })
  return { ...request, status: response.status, body: await readBody(response) }
}

type ShopOptions = { gateways?: readonly GatewayPort[]; speed?: number; seed?: number }

/** Starts a shop of one node at `nowMs`, from a backup unless `file` is null. Its time runs at `speed`. */
export async function openShopAt(
  nowMs: number,
  file: Uint8Array | null,
  { gateways, speed = 1, seed = nowMs / 100_000 }: ShopOptions = {},
) {
  const cluster = newCluster({ nodes: 1, seed, gateways })
  const host = cluster.host('n1')
  const loaded = await Promise.all(extensions.map((extension) => installExport(extension)))
  const handleEvent: TestNode['app']['handleEvent'] = (...call) => app.app.handleEvent(...call)
  host.ports = { ...host.ports, extensionCode: { loaded, handleEvent } }
  await cluster.runFor(nowMs - wallStartMs)
  await (file === null ? cluster.boot(60_000) : bootFromBackup(cluster, file, { nowMs }))
  const app = createTestNode(host, { publicUrl, extensions: loaded })
  // The node finishes the work that the backup interrupted, so that no response depends on the machine's
  // speed.
  await cluster.runFor(60_000)
  let stop = cluster.scheduler.runInRealTime(speed)
  return {
    cluster,
    app,
    fetch: toFetch(app),
    /** Lets time pass at once. */
    async skip(durationMs: number) {
      await stop()
      await cluster.runFor(durationMs)
      stop = cluster.scheduler.runInRealTime(speed)
    },
    async [Symbol.asyncDispose]() {
      await app.app.close()
      await stop()
      cluster.close()
    },
  }
}

type Cart = { items?: { available: boolean }[]; hash: string }
type SalesReport = { totals: object; items: { sku?: string }[] }

/** Since 1.0.0, a cart in which nothing is available has no shipping, and so costs nothing. */
function changeCart(cart: Cart): object {
  if (cart.items?.length !== 1 || cart.items[0]!.available) return cart
  const free = {
    shipping: null,
    missingForFreeShipping: null,
    taxes: [],
    tax: { amount: 0 },
    total: { amount: 0 },
  }
  return { ...cart, ...free, hash: cart.hash.replace(/\.490$/, '') }
}

/**
 * Since 1.0.0, a unit counts as returned only if it came back, and otherwise keeps its cost. An exchange
 * does not count as another order.
 */
function changeSalesReport({ totals, items, ...report }: SalesReport): object {
  const changes: Record<string, object> = {
    LAMP: { returned: 1 },
    TEA: { margin: { amount: 14_260 } },
    COURSE: { returned: 0 },
  }
  return {
    ...report,
    totals: { ...totals, orders: 54, returned: 2, margin: { amount: 14_183 } },
    items: items.map((item) => ({ ...item, ...changes[item.sku ?? ''] })),
  }
}

/** Since 1.1.0, the export's references have no comma for a gift card, which has no reference. */
function changeExport(rows: unknown): unknown {
  return JSON.parse(JSON.stringify(rows), (key, value: unknown) =>
    key === 'Payment reference' ? String(value).replace(/^, /, '') : value,
  )
}

/** Returns a recorded body with the changes that were made on purpose since its release. */
export function addChanges(version: string, { route, body }: Exchange): unknown {
  // A PDF's bytes depend on the release, for example on how it embeds its fonts. Its pages and its XML must
  // still be the same. The oldest recordings have no `pagesSha256`, but the tests that run an old release
  // compare that too.
  if (route.endsWith('/pdf'))
    return Object.fromEntries(Object.entries(body as object).filter(([name]) => name !== 'sha256'))
  if (version === '1.0.0') return route.startsWith('GET /api/admin/orders/export') ? changeExport(body) : body
  if (route === 'GET /api/cart') return changeCart(body as Cart)
  if (version === '1.0.0-rc.5' && route.startsWith('GET /api/admin/reports/sales'))
    return changeSalesReport(body as SalesReport)
  if (route === 'GET /api/admin/setup') {
    const { steps, sample } = body as { steps: { id: string }[]; sample: object }
    const added = ['alerts', 'backups'].filter((id) => steps.every((step) => step.id !== id))
    return {
      ...(body as object),
      sample: { ...sample, currencies: 0 },
      steps: [...steps, ...added.map((id) => ({ id, status: 'open' }))],
    }
  }
  if (version === '1.0.0-rc.4' && route === 'GET /api/admin/languages/fr/texts?kind=products') {
    // Since 1.0.0-rc.5, the title "Tea" is listed although another kind of text has the same wording. And a
    // text is outdated only if its edit was recorded, which 1.0.0-rc.4 did not do.
    const { items } = body as { items: { place: string; state: string }[] }
    const tea = { place: 'products/tea/title', state: 'translated', translation: 'Thé' }
    const changed = items.flatMap((item) => {
      if (item.state === 'outdated') return { place: item.place, state: 'missing' }
      return item.place === 'products/tea/seoTitle' ? [tea, item] : item
    })
    return {
      ...(body as object),
      items: changed,
      counts: { missing: 9, outdated: 0, translated: 1, unused: 1 },
    }
  }
  if (version === '1.0.0-rc.2' && route === 'GET /api/admin/subscribers/export')
    return (body as { Email: string }[]).map(({ Email: email, ...others }) => ({ email, ...others }))
  if (version !== '1.0.0-rc.1') return body
  if (route === 'GET /api/admin/month-end?month=2026-01') {
    // The balances are now those of January 31. S-000004 was paid, and another order was placed, in February.
    const changed = structuredClone(body) as { balances: { unpaid: { amount: { amount: number } } } }
    changed.balances.unpaid.amount.amount += 1_289 - 13_788
    return changed
  }
  return body
}
