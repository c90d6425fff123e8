/** The admin pages of one product. Forms carry the version that they were loaded from, so a concurrent edit is rejected. */
import { randomUUID } from 'node:crypto'
import { html } from 'hono/html'
import type { Product, ProductChange, ProductFields } from '../../../node/shop/catalog/product.ts'
import { SoukError, isSoukError } from '../../../node/util/errors.ts'
import { parseHandle, type Handle } from '../../../node/util/ids.ts'
import { commitProductChange } from '../../api/admin/products.ts'
import { computeCommandId, invalidRequest, pathHandle } from '../../common/input.ts'
import { problemKinds } from '../../common/problems.ts'
import type { AppContext } from '../../context.ts'
import { toProductFields } from '../../import-export/product-input.ts'
import { alert, hidden, table } from '../../ui/components.ts'
import type { Html, View } from '../../ui/layout.ts'
import { readForm, seeOther } from '../../ui/pages.ts'
import { describeError, relativeTime } from '../components.ts'
import { readProductForm } from '../images/pages.ts'
import { adminPage, type AdminVisit } from '../login.ts'
import {
  toDraft,
  mapRejectionToInput,
  slugify,
  normalizeNewlines,
  readDraft,
  generateVariants,
  type Draft,
  type Errors,
} from './draft.ts'
import { productForm } from './form.ts'
import { productHistory, productHref, findProductVersion } from './history.ts'

const newPath = '/admin/new'
const noErrors: Errors = {}

function findProduct(shop: AppContext, handle: Handle): Product | null {
  const text = shop.node.catalog.productJson(handle)
  return text === null ? null : (JSON.parse(text) as Product)
}

/** @throws `not-found` */
function requireProduct(shop: AppContext, handle: Handle): Product {
  const product = findProduct(shop, handle)
  if (product === null) throw new SoukError('not-found', 'there is no such product')
  return product
}

/** Lists the fields in which the form differs from the stored product. */
function differences(draft: Draft, saved: Draft): Html {
  const names = new Set([...Object.keys(saved), ...Object.keys(draft)])
  for (const name of ['version', 'key', 'handle']) names.delete(name)
  const different = [...names].filter(
    (name) => normalizeNewlines(draft[name]) !== normalizeNewlines(saved[name]),
  )
  if (different.length === 0) return html`<p>The saved product matches this form.</p>`
  const rows = different.map((name) => [name, saved[name] ?? '', draft[name] ?? ''])
  return table('striped', ['Field', 'Saved version', 'Your version'], rows)
}

function deleteForm({ handle, title, catalogVersion }: Product): Html {
  return html`<details class="import">
    <summary role="button" class="secondary outline">Delete</summary>
    <form method="post" action="${productHref(handle)}/delete">
      ${hidden({ key: randomUUID(), version: String(catalogVersion) })}
      <p>This removes the product from the shop. Existing orders are not affected.</p>
      <button class="secondary">Delete ${title}</button>
    </form>
  </details>`
}

/** A submitted form that is shown again, with its errors. */
type FormState = { readonly draft: Draft; readonly errors?: Errors; readonly message?: Html | string }

function formHtml(
  shop: AppContext,
  handle: Handle | null,
  { draft, errors = noErrors }: FormState,
  aside: Html | '',
): Html {
  const { catalog } = shop.node
  const action = handle === null ? newPath : productHref(handle)
  const categories = catalog.categories().map(({ name }) => name)
  const currency = catalog.currency().code
  // A new product has no handle yet.
  const preview = `${productHref(handle ?? '-')}/preview`
  return productForm({ draft, errors, action, key: randomUUID(), currency, preview, categories, aside })
}

function savedHref(handle: Handle): string {
  return `${productHref(handle)}?saved=true`
}

async function editView(
  shop: AppContext,
  product: Product,
  typed?: FormState,
  isSaved = false,
): Promise<View> {
  const { handle, title, status, catalogVersion, updatedAt } = product
  const { message = null, ...shown } = typed ?? { draft: toDraft(product, shop.node.catalog.currency()) }
  const link = html`<a href="/products/${encodeURIComponent(handle)}">View in shop</a>`
  const body = html`<nav class="breadcrumbs" aria-label="breadcrumb">
      <a href="/admin/products">Products</a>
    </nav>
    <header class="page-head">
      <h1>${title} <span class="badge ${status}">${status}</span></h1>
      <div class="toolbar">
        <span
          >${status === 'active' ? link : ''} <small>updated ${relativeTime(shop, updatedAt)}</small></span
        >
        ${deleteForm(product)}
      </div>
    </header>
    ${isSaved ? html`<p class="notice" role="status">Saved.</p>` : ''} ${alert(message)}
    ${formHtml(shop, handle, shown, '')} ${await productHistory(shop, handle, catalogVersion)}`
  return { title, body, scripts: ['images.js'] }
}

function newView(shop: AppContext, typed: FormState): View {
  const body = html`<nav class="breadcrumbs" aria-label="breadcrumb">
      <a href="/admin/products">Products</a>
    </nav>
    <header class="page-head"><h1>New product</h1></header>
    ${alert(typed.message ?? null)} ${formHtml(shop, null, typed, '')}`
  return { title: 'New product', body, scripts: ['images.js'] }
}

/** A deleted product still shows its history, from which it can be restored. */
async function deletedView(shop: AppContext, handle: Handle): Promise<View> {
  const body = html`<nav class="breadcrumbs" aria-label="breadcrumb">
      <a href="/admin/products">Products</a>
    </nav>
    <h1>${handle} <small>does not exist or was deleted</small></h1>
    ${await productHistory(shop, handle, null)}`
  return { title: handle, body, status: 404 }
}

/** Returns the catalog version that the form was loaded from. */
function seenVersion({ version = '' }: Draft): number {
  if (!/^\d{1,15}$/.test(version)) throw invalidRequest('form: version: not a catalog version')
  return Number(version)
}

/** The command id is derived from the form's idempotency key, so a double submission is applied once. */
async function save({ shop, staff }: AdminVisit, { key = '' }: Draft, change: ProductChange): Promise<void> {
  await commitProductChange(shop, change, staff.name, computeCommandId('office', [key, change]))
}

const notSaved = 'Not saved. Correct the errors below.'

/** Returns the form state that reports a failed save. Rethrows anything but a SoukError. */
function toFailedState(draft: Draft, error: unknown): FormState & { readonly status: number } {
  const message = `Not saved. ${describeError(error)}`
  const soukError = error as SoukError
  return {
    draft,
    message,
    errors: mapRejectionToInput(draft, soukError.message),
    status: problemKinds[soukError.code].status,
  }
}

/** Adds the generated variant rows to the form without saving. */
function expandVariants(draft: Draft): FormState {
  const after = generateVariants(draft)
  return after === null
    ? {
        draft,
        message: 'A product can have at most 500 variants. Use fewer options or values.',
      }
    : { draft: after, message: 'Variants generated. Review the prices and SKUs, then save.' }
}

async function saveProduct(visit: AdminVisit): Promise<Response | View> {
  const { shop, context } = visit
  const handle = pathHandle(context)
  const { draft, remark } = await readProductForm(visit)
  const before = requireProduct(shop, handle)
  if (remark !== null) return await editView(shop, before, { draft, message: remark })
  if (draft['step'] === 'variants') return await editView(shop, before, expandVariants(draft))
  const currency = shop.node.catalog.currency()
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
      fields: toProductFields(read.body, currency),
      ifMatch: seenVersion(draft),
    })
    return seeOther(shop, savedHref(handle))
  } catch (error) {
    const saved = requireProduct(shop, handle)
    if (!isSoukError(error) || error.code !== 'precondition-failed') {
      const { status, ...typed } = toFailedState(draft, error)
      return { ...(await editView(shop, saved, typed)), status }
    }
    const message = html`Not saved. Someone else changed this product while you were editing; see the history
      below. ${differences(draft, toDraft(saved, currency))} Save again to overwrite their changes, or
      <a href="${productHref(handle)}">discard yours</a>.`
    const version = String(saved.catalogVersion)
    return { ...(await editView(shop, saved, { draft: { ...draft, version }, message })), status: 412 }
  }
}

/** Returns the entered handle, or else the title's slug. Null if the result is not a valid handle. */
function newHandle(draft: Draft): Handle | null {
  try {
    return parseHandle((draft['handle'] ?? '').trim() || slugify(draft['title'] ?? ''))
  } catch {
    return null
  }
}

async function createProduct(visit: AdminVisit): Promise<Response | View> {
  const { shop } = visit
  const { draft, remark } = await readProductForm(visit)
  if (remark !== null) return newView(shop, { draft, message: remark })
  if (draft['step'] === 'variants') return newView(shop, expandVariants(draft))
  const handle = newHandle(draft)
  const currency = shop.node.catalog.currency()
  const read = readDraft(draft, null, currency)
  if ('errors' in read || handle === null) {
    const own =
      handle === null ? { handle: 'Use letters, numbers and hyphens, such as linen-shirt.' } : noErrors
    const errors = 'errors' in read ? { ...own, ...read.errors } : own
    return { ...newView(shop, { draft, errors, message: notSaved }), status: 400 }
  }
  try {
    await save(visit, draft, {
      op: 'replace',
      handle,
      fields: toProductFields(read.body, currency),
      ifMatch: 'none',
    })
    return seeOther(shop, savedHref(handle))
  } catch (error) {
    if (isSoukError(error) && error.code === 'precondition-failed') {
      const errors = { handle: `The handle ${handle} is already in use. Choose a different one.` }
      return { ...newView(shop, { draft: { ...draft, handle }, errors, message: notSaved }), status: 400 }
    }
    const { status, ...typed } = toFailedState(draft, error)
    return { ...newView(shop, typed), status }
  }
}

async function deleteProduct(visit: AdminVisit): Promise<Response | View> {
  const { shop, context } = visit
  const handle = pathHandle(context)
  const draft = await readForm(context)
  try {
    await save(visit, draft, { op: 'delete', handle, ifMatch: seenVersion(draft) })
    return seeOther(shop, '/admin/products')
  } catch (error) {
    if (!isSoukError(error)) throw error
    const product = requireProduct(shop, handle)
    const isChanged = error.code === 'precondition-failed'
    const message = `Not deleted. ${isChanged ? 'Someone else changed this product. Review their changes first.' : describeError(error)}`
    const draftNow = toDraft(product, shop.node.catalog.currency())
    return {
      ...(await editView(shop, product, { draft: draftNow, message })),
      status: problemKinds[error.code].status,
    }
  }
}

/** Restores an earlier version as a new change, so the history is preserved. */
async function restoreVersion(visit: AdminVisit): Promise<Response | View> {
  const { shop, context } = visit
  const handle = pathHandle(context)
  const form = await readForm(context)
  const earlier = findProductVersion(shop, handle, seenVersion({ version: form['to'] ?? '' }))
  if (earlier === null) throw new SoukError('not-found', 'this version of the product is no longer available')
  const { handle: _handle, catalogVersion: _version, updatedAt: _updatedAt, ...fields } = earlier
  const ifMatch = form['version'] === undefined ? 'none' : seenVersion(form)
  try {
    await save(visit, form, { op: 'replace', handle, fields: fields satisfies ProductFields, ifMatch })
    return seeOther(shop, productHref(handle))
  } catch (error) {
    const now = findProduct(shop, handle)
    if (now === null || !isSoukError(error)) throw error
    const reason =
      error.code === 'precondition-failed'
        ? 'Someone else changed this product in the meantime.'
        : describeError(error)
    const draft = toDraft(now, shop.node.catalog.currency())
    return {
      ...(await editView(shop, now, { draft, message: `Not restored. ${reason}` })),
      status: problemKinds[error.code].status,
    }
  }
}

/** The admin pages that create, edit, delete and restore a product. */
export const productPages = [
  adminPage('catalog:write').get(newPath, ({ shop }) => newView(shop, { draft: { status: 'draft' } })),
  adminPage('catalog:write').post(newPath, createProduct),
  adminPage('catalog:read').get('/admin/products/:handle', ({ shop, context }) => {
    const handle = pathHandle(context)
    const product = findProduct(shop, handle)
    const isSaved = context.req.query('saved') === 'true'
    return product === null ? deletedView(shop, handle) : editView(shop, product, undefined, isSaved)
  }),
  adminPage('catalog:write').post('/admin/products/:handle', saveProduct),
  adminPage('catalog:write').post('/admin/products/:handle/delete', deleteProduct),
  adminPage('catalog:write').post('/admin/products/:handle/back', restoreVersion),
]
