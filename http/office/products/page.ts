/** The page of one product: edit, preview, create, delete, go back. The log refuses a form that was filled from an older version. */
import { randomUUID } from 'node:crypto'
import { html } from 'hono/html'
import type { Product, ProductChange, ProductFields } from '../../../node/catalog/product.ts'
import { Fault, isFault } from '../../../node/kit/faults.ts'
import type { Handle } from '../../../node/kit/ids.ts'
import { parseHandle } from '../../../node/kit/ids.ts'
import { commandIdOf, invalidRequest, pathHandle } from '../../kit/input.ts'
import { problemKinds } from '../../kit/problems.ts'
import type { Html, View } from '../../page/layout.ts'
import type { Page } from '../../page/pages.ts'
import { readForm, seeOther } from '../../page/pages.ts'
import { alert, hidden, table } from '../../page/parts.ts'
import type { Shop } from '../../shop.ts'
import type { OfficeVisit } from '../guard.ts'
import { office } from '../guard.ts'
import { failureText, when } from '../parts.ts'
import { readProductForm } from '../pictures/pages.ts'
import { fieldsOf } from './documents.ts'
import type { Draft, Errors } from './draft.ts'
import { draftOf, errorsOf, handleOf, plainBreaks, readDraft, withVariants } from './draft.ts'
import { productForm } from './form.ts'
import { productHistory, productHref, versionOf } from './history.ts'
import { runChange } from './routes.ts'

const newPath = '/admin/new'
const noErrors: Errors = {}

function productOf(shop: Shop, handle: Handle): Product | null {
  const text = shop.replica.catalog.productJson(handle)
  return text === null ? null : (JSON.parse(text) as Product)
}

/** Fault `not-found`. */
function productAt(shop: Shop, handle: Handle): Product {
  const product = productOf(shop, handle)
  if (product === null) throw new Fault('not-found', 'there is no such product')
  return product
}

/** Where the saved product differs from this form. */
function differences(draft: Draft, saved: Draft): Html {
  const names = new Set([...Object.keys(saved), ...Object.keys(draft)])
  for (const name of ['version', 'key', 'handle']) names.delete(name)
  const different = [...names].filter((name) => plainBreaks(draft[name]) !== plainBreaks(saved[name]))
  if (different.length === 0) return html`<p>The saved product matches this form.</p>`
  const rows = different.map((name) => [name, saved[name] ?? '', draft[name] ?? ''])
  return table('striped', ['Field', 'Saved now', 'In this form'], rows)
}

function deleteForm({ handle, title, catalogVersion }: Product): Html {
  return html`<details class="import">
    <summary role="button" class="secondary outline">Delete</summary>
    <form method="post" action="${productHref(handle)}/delete">
      ${hidden({ key: randomUUID(), version: String(catalogVersion) })}
      <p>The product leaves the shop. Orders that were placed keep their lines.</p>
      <button class="secondary">Delete ${title}</button>
    </form>
  </details>`
}

/** A form as it comes back: with what was typed, and what is wrong with it. */
type Typed = { readonly draft: Draft; readonly errors?: Errors; readonly message?: Html | string }

function formHtml(
  shop: Shop,
  handle: Handle | null,
  { draft, errors = noErrors }: Typed,
  aside: Html | '',
): Html {
  const { catalog } = shop.replica
  const action = handle === null ? newPath : productHref(handle)
  const categories = catalog.categories().map(({ name }) => name)
  const currency = catalog.currency().code
  // A new product has no name yet.
  const preview = `${productHref(handle ?? '-')}/preview`
  return productForm({ draft, errors, action, key: randomUUID(), currency, preview, categories, aside })
}

function savedHref(handle: Handle): string {
  return `${productHref(handle)}?saved=true`
}

async function editView(shop: Shop, product: Product, typed?: Typed, isSaved = false): Promise<View> {
  const { handle, title, status, catalogVersion, updatedAt } = product
  const { message = null, ...shown } = typed ?? { draft: draftOf(product, shop.replica.catalog.currency()) }
  const link = html`<a href="/products/${encodeURIComponent(handle)}">See it in the shop</a>`
  const body = html`<nav class="crumbs" aria-label="breadcrumb"><a href="/admin/products">Products</a></nav>
    <header class="page-head">
      <h1>${title} <span class="badge ${status}">${status}</span></h1>
      <div class="toolbar">
        <span>${status === 'active' ? link : ''} <small>changed ${when(shop, updatedAt)}</small></span>
        ${deleteForm(product)}
      </div>
    </header>
    ${isSaved ? html`<p class="notice" role="status">Saved.</p>` : ''} ${alert(message)}
    ${formHtml(shop, handle, shown, '')} ${await productHistory(shop, handle, catalogVersion)}`
  return { title, body, scripts: ['pictures.js'] }
}

function newView(shop: Shop, typed: Typed): View {
  const body = html`<nav class="crumbs" aria-label="breadcrumb"><a href="/admin/products">Products</a></nav>
    <header class="page-head"><h1>New product</h1></header>
    ${alert(typed.message ?? null)} ${formHtml(shop, null, typed, '')}`
  return { title: 'New product', body, scripts: ['pictures.js'] }
}

/** One that was deleted still has its history, and comes back from there. */
async function deletedView(shop: Shop, handle: Handle): Promise<View> {
  const body = html`<nav class="crumbs" aria-label="breadcrumb"><a href="/admin/products">Products</a></nav>
    <h1>${handle} <small>is not in the shop</small></h1>
    ${await productHistory(shop, handle, null)}`
  return { title: handle, body, status: 404 }
}

/** The catalog version that the form was filled from. */
function seenVersion({ version = '' }: Draft): number {
  if (!/^\d{1,15}$/.test(version)) throw invalidRequest('form: version: not a catalog version')
  return Number(version)
}

/** The same form sent twice is one change. */
async function save({ shop, staff }: OfficeVisit, { key = '' }: Draft, change: ProductChange): Promise<void> {
  await runChange(shop, change, staff.name, commandIdOf('office', [key, change]))
}

const notSaved = 'Not saved yet. Look at what is marked below.'

/** The form again, with a reason for people. Throws what is no fault. */
function failed(draft: Draft, error: unknown): Typed & { readonly status: number } {
  const message = `Not saved. ${failureText(error)}`
  const fault = error as Fault
  return { draft, message, errors: errorsOf(draft, fault.message), status: problemKinds[fault.code].status }
}

/** The form with more lines; nothing is saved. */
function expanded(draft: Draft): Typed {
  const after = withVariants(draft)
  return after === null
    ? {
        draft,
        message: 'These are too many variants: a product has at most 500. Take fewer options or values.',
      }
    : { draft: after, message: 'Here are the variants. Look at prices and SKUs, then save.' }
}

async function saveProduct(visit: OfficeVisit): Promise<Response | View> {
  const { shop, context } = visit
  const handle = pathHandle(context)
  const { draft, remark } = await readProductForm(visit)
  const before = productAt(shop, handle)
  if (remark !== null) return await editView(shop, before, { draft, message: remark })
  if (draft['step'] === 'variants') return await editView(shop, before, expanded(draft))
  const currency = shop.replica.catalog.currency()
  const read = readDraft(draft, before, currency)
  if ('errors' in read)
    return {
      ...(await editView(shop, before, { draft, errors: read.errors, message: notSaved })),
      status: 400,
    }
  try {
    await save(visit, draft, {
      op: 'replace',
      handle,
      fields: fieldsOf(read.body, currency),
      ifMatch: seenVersion(draft),
    })
    return seeOther(shop, savedHref(handle))
  } catch (error) {
    const saved = productAt(shop, handle)
    if (!isFault(error) || error.code !== 'precondition-failed') {
      const { status, ...typed } = failed(draft, error)
      return { ...(await editView(shop, saved, typed)), status }
    }
    const message = html`Not saved: somebody else changed this product meanwhile. The history below tells who.
      ${differences(draft, draftOf(saved, currency))} Save again to replace it with this form, or
      <a href="${productHref(handle)}">start from what is saved</a>.`
    const version = String(saved.catalogVersion)
    return { ...(await editView(shop, saved, { draft: { ...draft, version }, message })), status: 412 }
  }
}

/** Made from the title when none was typed. Null for one that can't be. */
function newHandle(draft: Draft): Handle | null {
  try {
    return parseHandle((draft['handle'] ?? '').trim() || handleOf(draft['title'] ?? ''))
  } catch {
    return null
  }
}

async function createProduct(visit: OfficeVisit): Promise<Response | View> {
  const { shop } = visit
  const { draft, remark } = await readProductForm(visit)
  if (remark !== null) return newView(shop, { draft, message: remark })
  if (draft['step'] === 'variants') return newView(shop, expanded(draft))
  const handle = newHandle(draft)
  const currency = shop.replica.catalog.currency()
  const read = readDraft(draft, null, currency)
  if ('errors' in read || handle === null) {
    const own = handle === null ? { handle: 'Use letters, digits and dashes, like linen-shirt.' } : noErrors
    const errors = 'errors' in read ? { ...own, ...read.errors } : own
    return { ...newView(shop, { draft, errors, message: notSaved }), status: 400 }
  }
  try {
    await save(visit, draft, {
      op: 'replace',
      handle,
      fields: fieldsOf(read.body, currency),
      ifMatch: 'none',
    })
    return seeOther(shop, savedHref(handle))
  } catch (error) {
    if (isFault(error) && error.code === 'precondition-failed') {
      const errors = { handle: `Another product is called ${handle} in its address. Choose another name.` }
      return { ...newView(shop, { draft: { ...draft, handle }, errors, message: notSaved }), status: 400 }
    }
    const { status, ...typed } = failed(draft, error)
    return { ...newView(shop, typed), status }
  }
}

async function deleteProduct(visit: OfficeVisit): Promise<Response | View> {
  const { shop, context } = visit
  const handle = pathHandle(context)
  const draft = await readForm(context)
  try {
    await save(visit, draft, { op: 'delete', handle, ifMatch: seenVersion(draft) })
    return seeOther(shop, '/admin/products')
  } catch (error) {
    if (!isFault(error)) throw error
    const product = productAt(shop, handle)
    const isChanged = error.code === 'precondition-failed'
    const message = `Not deleted. ${isChanged ? 'Somebody else changed this product. Look at the change first.' : failureText(error)}`
    const draftNow = draftOf(product, shop.replica.catalog.currency())
    return {
      ...(await editView(shop, product, { draft: draftNow, message })),
      status: problemKinds[error.code].status,
    }
  }
}

/** Brings an earlier version back, as a new change that can be undone like any other. */
async function bringBack(visit: OfficeVisit): Promise<Response | View> {
  const { shop, context } = visit
  const handle = pathHandle(context)
  const form = await readForm(context)
  const earlier = versionOf(shop, handle, seenVersion({ version: form['to'] ?? '' }))
  if (earlier === null) throw new Fault('not-found', 'this version of the product is no longer kept')
  const { handle: _handle, catalogVersion: _version, updatedAt: _updatedAt, ...fields } = earlier
  const ifMatch = form['version'] === undefined ? 'none' : seenVersion(form)
  try {
    await save(visit, form, { op: 'replace', handle, fields: fields satisfies ProductFields, ifMatch })
    return seeOther(shop, productHref(handle))
  } catch (error) {
    const now = productOf(shop, handle)
    if (now === null || !isFault(error)) throw error
    const reason =
      error.code === 'precondition-failed'
        ? 'Somebody else changed the product meanwhile.'
        : failureText(error)
    const draft = draftOf(now, shop.replica.catalog.currency())
    return {
      ...(await editView(shop, now, { draft, message: `Nothing was brought back. ${reason}` })),
      status: problemKinds[error.code].status,
    }
  }
}

export const productPages: readonly Page[] = [
  office.get(newPath, ({ shop }) => newView(shop, { draft: { status: 'draft' } })),
  office.post(newPath, createProduct),
  office.get('/admin/products/:handle', ({ shop, context }) => {
    const handle = pathHandle(context)
    const product = productOf(shop, handle)
    const isSaved = context.req.query('saved') === 'true'
    return product === null ? deletedView(shop, handle) : editView(shop, product, undefined, isSaved)
  }),
  office.post('/admin/products/:handle', saveProduct),
  office.post('/admin/products/:handle/delete', deleteProduct),
  office.post('/admin/products/:handle/back', bringBack),
]
