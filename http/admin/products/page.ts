/** The admin pages of one product. Forms carry the version that they were loaded from, so a concurrent edit is rejected. */

import { randomUUID } from 'node:crypto'
import { html } from 'hono/html'
import type { Product, ProductChange, ProductFields } from '../../../node/shop/catalog/product.ts'
import { SoukError, isSoukError } from '../../../node/util/errors.ts'
import { handleSchema } from '../../../node/util/id-schemas.ts'
import type { Handle } from '../../../node/util/ids.ts'
import { commitProductChange } from '../../api/admin/products.ts'
import { computeCommandId, invalidRequest, pathHandle } from '../../common/input.ts'
import { problemKinds } from '../../common/problems.ts'
import type { AppContext } from '../../context.ts'
import { toProductFields } from '../../import-export/product-input.ts'
import { alert, hidden, table } from '../../ui/components.ts'
import type { Errors } from '../../ui/fields.ts'
import type { Html, View } from '../../ui/layout.ts'
import { readForm, seeOther } from '../../ui/pages.ts'
import { notice, breadcrumb, describeError, relativeTime } from '../components.ts'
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
} from './draft.ts'
import { productForm } from './form.ts'
import { productHistory, productHref, findProductVersion } from './history.ts'

const newPath = '/admin/new'
const backToList = breadcrumb('/admin/products', 'Products')

/** Returns the product with this handle. @throws `not-found` */
function requireProduct(shop: AppContext, handle: Handle): Product {
  const product = shop.node.catalog.product(handle)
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

/** The form's values, and the errors and HTTP status of a submission that was not saved. */
type FormState = {
  readonly draft: Draft
  readonly errors?: Errors
  readonly message?: Html | string
  readonly status?: number
}

function formHtml(shop: AppContext, handle: Handle | null, { draft, errors = {}, message }: FormState): Html {
  const { catalog } = shop.node
  const action = handle === null ? newPath : productHref(handle)
  const categories = catalog.categories().map(({ name }) => name)
  const currency = catalog.currency().code
  // A new product has no handle yet, so its preview URL uses the placeholder `-`.
  const preview = `${productHref(handle ?? '-')}/preview`
  const form = productForm({ draft, errors, action, key: randomUUID(), currency, preview, categories })
  return html`${alert(message ?? null)} ${form}`
}

function savedHref(handle: Handle): string {
  return `${productHref(handle)}?saved=true`
}

/** Renders a product's edit page. The form shows `state.draft` (unsaved input) if given, otherwise the stored product. */
async function editView(shop: AppContext, product: Product, state: Partial<FormState>, isSaved = false) {
  const { handle, title, status, catalogVersion, updatedAt } = product
  const { draft = toDraft(product, shop.node.catalog.currency()) } = state
  const link = html`<a href="/products/${encodeURIComponent(handle)}">View in shop</a>`
  const body = html`${backToList}
    <header class="page-head">
      <h1>${title} <span class="badge ${status}">${status}</span></h1>
      <div class="toolbar">
        <span
          >${status === 'active' ? link : ''} <small>updated ${relativeTime(shop, updatedAt)}</small></span
        >
        ${deleteForm(product)}
      </div>
    </header>
    ${isSaved ? notice('Saved.') : ''} ${formHtml(shop, handle, { ...state, draft })}
    ${await productHistory(shop, handle, catalogVersion)}`
  return { title, body, scripts: ['images.js'], status: state.status ?? 200 }
}

function newView(shop: AppContext, state: FormState): View {
  const body = html`${backToList}
    <header class="page-head"><h1>New product</h1></header>
    ${formHtml(shop, null, state)}`
  return { title: 'New product', body, scripts: ['images.js'], status: state.status ?? 200 }
}

/** Renders the page of a missing or deleted product, with the history from which staff can restore the product. */
async function deletedView(shop: AppContext, handle: Handle): Promise<View> {
  const body = html`${backToList}
    <h1>${handle} <small>does not exist or was deleted</small></h1>
    ${await productHistory(shop, handle, null)}`
  return { title: handle, body, status: 404 }
}

/** Returns the catalog version that the form was loaded from. */
function seenVersion({ version = '' }: Draft): number {
  if (!/^\d{1,15}$/.test(version)) throw invalidRequest('form: version: not a catalog version')
  return Number(version)
}

/** Commits a product change. The command id derives from the form's idempotency key, so a double submission applies once. */
async function save({ shop, staff }: AdminVisit, { key = '' }: Draft, change: ProductChange): Promise<void> {
  await commitProductChange(shop, change, staff.name, computeCommandId('office', [key, change]))
}

function toInvalidState(draft: Draft, errors: Errors): FormState {
  return { draft, errors, message: 'Not saved. Correct the errors below.', status: 400 }
}

function toFailedState(draft: Draft, error: SoukError): FormState {
  const errors = mapRejectionToInput(draft, error.message)
  const { status } = problemKinds[error.code]
  return { draft, errors, message: `Not saved. ${describeError(error)}`, status }
}

/** Adds the generated variant rows to the form without saving. */
function expandVariants(draft: Draft): FormState {
  const after = generateVariants(draft)
  if (after === null)
    return { draft, message: 'The form generates at most 500 variants. Use fewer options or values.' }
  return { draft: after, message: 'Variants generated. Review the prices and SKUs, then save.' }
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
  if ('errors' in read) return await editView(shop, before, toInvalidState(draft, read.errors))
  try {
    const fields = toProductFields(read.body, currency)
    // A merge keeps the fields that the form does not show.
    await save(visit, draft, { op: 'merge', handle, fields, ifMatch: seenVersion(draft) })
    return seeOther(shop, savedHref(handle))
  } catch (error) {
    if (!isSoukError(error)) throw error
    const saved = requireProduct(shop, handle)
    if (error.code !== 'precondition-failed') return await editView(shop, saved, toFailedState(draft, error))
    const message = html`Not saved. Someone else changed this product while you were editing; see the history
      below. ${differences(draft, toDraft(saved, currency))} Save again to overwrite their changes, or
      <a href="${productHref(handle)}">discard yours</a>.`
    const version = String(saved.catalogVersion)
    return await editView(shop, saved, { draft: { ...draft, version }, message, status: 412 })
  }
}

async function createProduct(visit: AdminVisit): Promise<Response | View> {
  const { shop } = visit
  const { draft, remark } = await readProductForm(visit)
  if (remark !== null) return newView(shop, { draft, message: remark })
  if (draft['step'] === 'variants') return newView(shop, expandVariants(draft))
  const entered = (draft['handle'] ?? '').trim()
  const handle = handleSchema.safeParse(entered || slugify(draft['title'] ?? '')).data ?? null
  const currency = shop.node.catalog.currency()
  const read = readDraft(draft, null, currency)
  if ('errors' in read || handle === null) {
    const errors = handle === null ? { handle: 'Use letters, numbers and hyphens, such as linen-shirt.' } : {}
    return newView(shop, toInvalidState(draft, 'errors' in read ? { ...errors, ...read.errors } : errors))
  }
  try {
    const fields = toProductFields(read.body, currency)
    await save(visit, draft, { op: 'replace', handle, fields, ifMatch: 'none' })
    return seeOther(shop, savedHref(handle))
  } catch (error) {
    if (!isSoukError(error)) throw error
    if (error.code !== 'precondition-failed') return newView(shop, toFailedState(draft, error))
    const errors = { handle: `The handle ${handle} is already in use. Choose a different one.` }
    return newView(shop, toInvalidState({ ...draft, handle }, errors))
  }
}

/** Shows the stored product after a failed deletion or restore. `outcome` is the first sentence of the message. */
async function failedActionView(shop: AppContext, product: Product, outcome: string, error: SoukError) {
  const conflict = 'Someone else changed this product. Review their changes first.'
  const message = `${outcome} ${error.code === 'precondition-failed' ? conflict : describeError(error)}`
  return await editView(shop, product, { message, status: problemKinds[error.code].status })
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
    return await failedActionView(shop, requireProduct(shop, handle), 'Not deleted.', error)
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
    const product = shop.node.catalog.product(handle)
    if (product === null || !isSoukError(error)) throw error
    return await failedActionView(shop, product, 'Not restored.', error)
  }
}

/** The admin pages that create, edit, delete and restore a product. */
export const productPages = [
  adminPage('catalog:write').get(newPath, ({ shop }) => newView(shop, { draft: { status: 'draft' } })),
  adminPage('catalog:write').post(newPath, createProduct),
  adminPage('catalog:read').get('/admin/products/:handle', ({ shop, context }) => {
    const handle = pathHandle(context)
    const product = shop.node.catalog.product(handle)
    const isSaved = context.req.query('saved') === 'true'
    return product === null ? deletedView(shop, handle) : editView(shop, product, {}, isSaved)
  }),
  adminPage('catalog:write').post('/admin/products/:handle', saveProduct),
  adminPage('catalog:write').post('/admin/products/:handle/delete', deleteProduct),
  adminPage('catalog:write').post('/admin/products/:handle/back', restoreVersion),
]
