/** One change to many products in the back office: asked for beside the list, previewed, then made. */
import { randomUUID } from 'node:crypto'
import { html } from 'hono/html'
import { z } from 'zod'
import { isFault } from '../../../node/kit/faults.ts'
import type { BulkAnswer } from '../../kit/documents.ts'
import { check, invalidRequest } from '../../kit/input.ts'
import { productFormSizeBytesMax } from '../../kit/limits.ts'
import { parsePrice } from '../../kit/price.ts'
import { queryText } from '../../page/format.ts'
import type { Html, View } from '../../page/layout.ts'
import type { Page } from '../../page/pages.ts'
import { readForm } from '../../page/pages.ts'
import { alert, hidden, select } from '../../page/parts.ts'
import type { Shop } from '../../shop.ts'
import type { OfficeVisit } from '../guard.ts'
import { office } from '../guard.ts'
import { differenceTable } from '../imports/differences.ts'
import { failureText, picked } from '../parts.ts'
import { changeMany } from './bulk.ts'
import { productHref } from './history.ts'
import { bulkBody } from './bulk-body.ts'
import type { BulkBody } from './bulk-body.ts'

const actions = [
  ['active', 'Publish'],
  ['draft', 'Make drafts'],
  ['archived', 'Archive'],
  ['price-percent', 'Change prices by percent'],
  ['price-add', 'Add to prices'],
  ['price-set', 'Set prices to'],
] as const

type Filter = { readonly [name: string]: string }

/** Changes the ticked products, or all that the filter finds, on whatever page of the list. */
export function bulkActions({ sort: _sort, ...filter }: Filter, total: number, currency: string): Html {
  return html`<div class="actions work" role="toolbar" aria-label="Change many products">
    ${hidden(filter)}
    <span class="count" role="status"></span>
    ${select('action', 'Change', actions)}
    <input
      name="value"
      inputmode="decimal"
      autocomplete="off"
      aria-label="By how much: percent, or ${currency}"
      placeholder="Like -10 or 12.50"
    />
    <button name="scope" value="ticked">Preview for the ticked</button>
    <button name="scope" value="all" class="secondary outline">
      Preview for all ${total.toLocaleString('en')}
    </button>
  </div>`
}

/** A signed amount in the shop's currency. Fault `invalid-request`. */
function amountOf(shop: Shop, text: string): number {
  const { digits } = shop.replica.catalog.currency()
  const amount = parsePrice(text.replace(/^[-+]/, ''), digits)
  if (typeof amount === 'string') throw invalidRequest(text === '' ? 'say by how much' : amount)
  return text.startsWith('-') ? -amount : amount
}

function changeOf(shop: Shop, action: string, value: string): unknown {
  switch (action) {
    case 'price-percent':
      if (!/^[-+]?\d+(\.\d+)?$/.test(value)) throw invalidRequest('write the percentage like -10 or 7.5')
      return { kind: action, percent: Number(value) }
    case 'price-add':
    case 'price-set':
      return { kind: action, amount: amountOf(shop, value) }
    default:
      return { kind: 'status', status: action }
  }
}

const formSchema = z.looseObject({
  action: z.string().max(20),
  value: z.string().trim().max(20).default(''),
  scope: z.enum(['ticked', 'all']).default('all'),
  version: z
    .string()
    .regex(/^\d{1,15}$/)
    .optional(),
  key: z.string().max(200).optional(),
})
const prices = ['minPrice', 'maxPrice']

type Wish = {
  readonly body: BulkBody
  readonly label: string
  /** The form again, so that a second one can agree to what was previewed. */
  readonly form: Filter
  readonly filter: Filter
  readonly isPreview: boolean
  readonly key: string | undefined
}

/** Faults `invalid-request`. */
function wishOf(shop: Shop, form: Filter): Wish {
  const { action, value, scope, version, key, ...rest } = check(formSchema, form, 'form')
  const handles = picked(form)
  const filter = Object.fromEntries(
    Object.entries(rest as Filter).filter(([name]) => !name.startsWith('pick.')),
  )
  if (scope === 'ticked' && handles.length === 0) throw invalidRequest('tick the products first')
  const given = Object.entries(filter).map(([name, text]) => [
    name,
    prices.includes(name) ? Number(text) : text,
  ])
  const which = scope === 'ticked' ? { handles } : { filter: Object.fromEntries(given) as object }
  const seen = version === undefined ? {} : { catalogVersion: Number(version) }
  const label = actions.find(([name]) => name === action)?.[1] ?? action
  return {
    body: check(bulkBody, { ...which, change: changeOf(shop, action, value), ...seen }, 'form'),
    label: action === 'price-percent' ? `${label.replace(' by percent', '')} by ${value} %` : label,
    form: { ...rest, ...form, scope },
    filter,
    // The first form has no version, and gets a preview. The second agrees to that preview.
    isPreview: version === undefined,
    key,
  }
}

function leftHtml({ rejected }: BulkAnswer): Html | '' {
  if (rejected.length === 0) return ''
  const items = rejected
    .slice(0, 500)
    .map(({ handle, reason }) => html`<li><a href="${productHref(handle)}">${handle}</a>: ${reason}</li>`)
  return html`<h2>Left as they are</h2>
    <ul>
      ${items}
    </ul>`
}

function productsText(count: number): string {
  return `${count.toLocaleString('en')} ${count === 1 ? 'product' : 'products'}`
}

async function bulkView({ shop, context, staff }: OfficeVisit): Promise<View> {
  const form = await readForm(context, productFormSizeBytesMax)
  const back = (filter: Filter): Html =>
    html`<p><a href="/admin/products${queryText(filter)}">Back to the products</a></p>`
  try {
    const { body, label, form: asked, filter, isPreview, key } = wishOf(shop, form)
    const answer = await changeMany(shop, body, { dryRun: isPreview, key, by: staff.name })
    const { updated, unchanged, rejected, catalogVersion } = answer
    const agreed = { ...asked, version: String(catalogVersion), key: randomUUID() }
    const agree = html`<form method="post" action="/admin/bulk" class="agree">
      ${hidden(agreed)}<button>Change ${productsText(updated)}</button>
    </form>`
    const counted = [
      `${productsText(updated)} ${isPreview ? 'would change' : 'changed'}`,
      unchanged === 0 ? '' : `${unchanged} already so`,
      rejected.length === 0 ? '' : `${rejected.length} left as they are`,
    ].filter((text) => text !== '')
    return {
      title: label,
      body: html`<h1>${label}: ${isPreview ? 'preview' : 'done'}</h1>
        <p role="status">${counted.join(', ')}.</p>
        ${isPreview && updated > 0 ? agree : ''} ${leftHtml(answer)} ${differenceTable(shop, answer)}
        ${back(filter)}`,
    }
  } catch (error) {
    const isWrong = isFault(error) && error.code === 'invalid-request'
    // The same key goes on where it stopped, and changes nothing twice.
    const again = html`<form method="post" action="/admin/bulk">
      ${hidden(form)}<button>Try again</button>
    </form>`
    const body = html`<h1>Change products</h1>
      ${alert(failureText(error))} ${isWrong ? '' : again} ${back({})}`
    return { title: 'Products', body, status: isWrong ? 400 : 503 }
  }
}

export const bulkPages: readonly Page[] = [office.post('/admin/bulk', bulkView)]
