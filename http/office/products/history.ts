/** The history of product changes with their authors, and the way back to an earlier version. */
import { randomUUID } from 'node:crypto'
import { html } from 'hono/html'
import type { CatalogHistoryEntry, Product } from '../../../node/catalog/product.ts'
import { withoutAbsent } from '../../../node/kit/id-schemas.ts'
import { isFault } from '../../../node/kit/faults.ts'
import type { Handle } from '../../../node/kit/ids.ts'
import type { Endpoint } from '../../endpoint.ts'
import { administrator } from '../../endpoint.ts'
import { catalogHistoryDocument, listOf } from '../../kit/documents.ts'
import { checkQuery, pathHandle } from '../../kit/input.ts'
import { historyQuery, pageQuery } from '../../kit/schemas.ts'
import type { Html } from '../../page/layout.ts'
import type { Page } from '../../page/pages.ts'
import { hidden, more, table } from '../../page/parts.ts'
import type { Shop } from '../../shop.ts'
import { filled, office } from '../guard.ts'
import { when } from '../parts.ts'
import { changeHtml } from './changes.ts'

/** Changes shown under the form of a product. */
const newestShown = 10

export function productHref(handle: string): string {
  return `/admin/products/${encodeURIComponent(handle)}`
}

function whoHtml(shop: Shop, { by, at }: CatalogHistoryEntry): Html {
  return html`${by}<small>${when(shop, at)}</small>`
}

function historyTable(shop: Shop, items: readonly CatalogHistoryEntry[]): Html {
  if (items.length === 0) return html`<p class="nothing">No changes are kept.</p>`
  const rows = items.map((entry) => [
    whoHtml(shop, entry),
    html`<a href="${productHref(entry.handle)}">${entry.handle}</a>`,
    changeHtml(shop.words, entry.change, entry.fields),
  ])
  return table('list history', ['Who', 'Product', 'What'], rows)
}

/** The product as a version left it, which nodes keep for some 2,000 versions. */
export function versionOf(shop: Shop, handle: Handle, version: number): Product | null {
  const text = shop.replica.catalog.productAt(handle, version)
  return text === null ? null : (JSON.parse(text) as Product)
}

/** Goes back to what the product was after that change. `current`: its version now, null when it is deleted. */
function backForm(shop: Shop, { handle, version }: CatalogHistoryEntry, current: number | null): Html | '' {
  if (version === current || versionOf(shop, handle, version) === null) return ''
  return html`<form method="post" action="${productHref(handle)}/back">
    ${hidden({ key: randomUUID(), to: String(version), version: current === null ? '' : String(current) })}
    <button class="secondary outline">Bring this back</button>
  </form>`
}

/** Only voters know the history. The product's form works without them. */
export async function productHistory(shop: Shop, handle: Handle, current: number | null): Promise<Html> {
  try {
    const { items, next } = await shop.replica.catalog.history({ handle, limit: newestShown })
    const rows = items.map((entry) => [
      whoHtml(shop, entry),
      changeHtml(shop.words, entry.change, entry.fields),
      entry.version === current ? html`<small>as it is now</small>` : backForm(shop, entry, current),
    ])
    return html`<section id="history">
      <h2>History</h2>
      ${rows.length === 0 ? html`<p class="nothing">No changes are kept.</p>` : table('list history', [], rows)}
      ${more('/admin/history', { handle }, next)}
    </section>`
  } catch (error) {
    if (!isFault(error) || error.code !== 'no-primary') throw error
    return html`<section id="history">
      <h2>History</h2>
      <p>No server that knows the history can be reached.</p>
    </section>`
  }
}

export const historyPages: readonly Page[] = [
  office.get('/admin/history', async ({ shop, context }) => {
    const query = checkQuery(filled(context), historyQuery)
    const { items, next } = await shop.replica.catalog.history(withoutAbsent(query))
    const { handle, limit } = query
    const all = html`<p class="chosen"><a href="/admin/history">Only ${handle} ×</a></p>`
    const body = html`<header class="page-head"><h1>Changes of products</h1></header>
      ${handle === undefined ? '' : all} ${historyTable(shop, items)}
      ${more('/admin/history', { handle, limit: String(limit) }, next)}`
    return { title: 'Changes', body }
  }),
]

const described = { answers: { 200: listOf(catalogHistoryDocument) }, problems: ['no-primary'] } as const

export const historyRoutes: readonly Endpoint[] = [
  administrator.get('/api/admin/history', {
    ...described,
    summary: 'Changes of the catalog, the newest first (the last 200,000 are kept)',
    query: historyQuery,
    handler: async ({ shop, query }) =>
      shop.answers.json(await shop.replica.catalog.history(withoutAbsent(query))),
  }),
  administrator.get('/api/admin/products/{handle}/history', {
    ...described,
    summary: 'Changes of one product, the newest first; also of one that is deleted',
    query: pageQuery,
    problems: ['not-found', 'no-primary'],
    handler: async ({ shop, context, query }) => {
      const wanted = { ...withoutAbsent(query), handle: pathHandle(context) }
      return shop.answers.json(await shop.replica.catalog.history(wanted))
    },
  }),
]
