/**
 * The admin pages of one product. Forms carry the version that they were loaded from, so a concurrent edit is
 * rejected.
 */

import { setImmediate } from 'node:timers/promises'
import { html } from 'hono/html'
import { hasPermission } from '#http/core/auth/roles.ts'
import type { AppContext } from '#http/core/context.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { readForm, seeOther, serveVisitor } from '#http/core/routes/page.ts'
import { problemKinds } from '#http/core/routes/problems.ts'
import { breadcrumb, describeError, relativeTime } from '#http/core/ui/admin-components.ts'
import { pageHead } from '#http/core/ui/admin-lists.ts'
import { defineAsset } from '#http/core/ui/assets/sources.ts'
import {
  alert,
  badge,
  buttonLink,
  hiddenWithKey,
  itemList,
  notice,
  paragraph,
  smallText,
  table,
  textLink,
  titledView,
  toolbar,
} from '#http/core/ui/components.ts'
import { toQueryString, slugify } from '#http/core/ui/format.ts'
import { type Errors, hasErrors, type FormValues } from '#http/core/ui/forms/fields.ts'
import { confirmDeletion } from '#http/core/ui/forms/form-page.ts'
import { msg, t, tHtml, tLink } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { withUsages } from '#http/core/ui/usages.ts'
import { requireProduct, toHandles } from '#http/shop/catalog/actions.ts'
import { describeChanges } from '#http/shop/catalog/admin/changes.ts'
import { productHistory } from '#http/shop/catalog/admin/history.ts'
import { formatProductStatus } from '#http/shop/catalog/admin/status.ts'
import { productHref, productPath } from '#http/shop/catalog/paths.ts'
import { pathHandle } from '#http/shop/catalog/schemas.ts'
import { productCopies, productSections, productStock, type StockEdits } from '#http/shop/catalog/slots.ts'
import { productPage } from '#http/shop/catalog/storefront/product-page.ts'
import { imageFormLimits } from '#http/shop/images/uploads.ts'
import { diffProducts } from '#node/shop/catalog/diff.ts'
import type { Product, ProductFields } from '#node/shop/catalog/product.ts'
import { SoukError, isSoukError, requireFound, rethrowUnexpected } from '#util/errors.ts'
import { handleSchema } from '#util/id-schemas.ts'
import type { Handle } from '#util/ids.ts'
import type { Draft } from './draft.ts'
import {
  parseVersion,
  readEditing,
  toCopyDraft,
  toNewSource,
  toSource,
  validateEditing,
  type Editing,
  save,
} from './editing.ts'
import { newPath, productForm } from './form.ts'
import type { FormContent } from './inputs.ts'
import { selectPage, showErrors, showInvalid } from './paging.ts'
import { applyPatch } from './patch.ts'

/** The script of the product form. */
export const productFormScript = defineAsset(
  'product-form.js',
  import.meta.resolve('../../../images/admin/images.js'),
  import.meta.resolve('./product-form.js'),
  import.meta.resolve('./steps.js'),
)

const scripts = [productFormScript]

function backToList(): Html {
  return breadcrumb('/admin/products', t('Products'))
}

const productConflict = msg('Someone else changed this product while you were editing.')

async function deleteForm(shop: AppContext, { handle, title, catalogVersion }: Product) {
  const effect = t('This removes the product from the shop. Existing orders are not affected.')
  const warning = await withUsages(shop, { kind: 'products', handle }, effect)
  const fields = hiddenWithKey({ version: String(catalogVersion) })
  return confirmDeletion(
    `${productHref(handle)}/delete`,
    [t('Delete'), t('Delete {title}', { title })],
    warning,
    fields,
  )
}

/** A form, and the message and HTTP status of a submission that was not saved. */
type FormState = FormContent & {
  readonly message?: Html | string | null
  readonly status?: number
  readonly stockEdits?: StockEdits | undefined
}

function readStockEdits(visit: AdminVisit, form: FormValues, { variants }: Draft): StockEdits | undefined {
  return productStock.list(visit.shop)[0]?.read(visit, form, new Set(variants.map(({ id }) => id)))
}

function savedHref(handle: Handle): string {
  return `${productHref(handle)}?saved=true`
}

async function editView(visit: AdminVisit, product: Product, state: FormState, isSaved = false) {
  const { shop } = visit
  const { handle, title, status, catalogVersion, updatedAt } = product
  const link = status === 'active' && textLink(productPath(handle), t('View in shop'))
  const {
    source,
    draft: given = source.stored,
    errors = {},
    stockEdits = readStockEdits(visit, {}, given),
  } = state
  const isRefused = state.status !== undefined && !hasErrors(errors)
  const draft = isRefused ? showInvalid(given, stockEdits?.listInvalid() ?? []) : given
  const [stock, sections, history] = await Promise.all([
    stockEdits?.render(product, new Set(selectPage(draft).rows.map(([, { id }]) => id))),
    Promise.all(productSections.list(shop).map(({ render }) => render(visit, product))),
    productHistory(visit, handle, catalogVersion),
  ])
  const actions = toolbar(
    html`<span
      >${link && [link, ' · ']}${smallText(tHtml('updated {time}', { time: relativeTime(shop, updatedAt) }))}</span
    >`,
    buttonLink(newPath + toQueryString({ from: handle }), t('Duplicate'), 'needs-write secondary outline'),
    await deleteForm(shop, product),
  )
  const body = html`${backToList()}
  ${pageHead(html`${title} ${badge(formatProductStatus(status), status)}`, actions)}
  ${isSaved && notice(t('Saved.'))} ${alert(state.message ?? null)}
  ${productForm(shop, handle, { ...state, draft, ...(stock && { stock }) }, sections)} ${history}`
  return { title, body, scripts, status: state.status ?? 200 }
}

function newView(shop: AppContext, state: FormState): View {
  const body = html`${backToList()} ${pageHead(t('New product'))} ${alert(state.message ?? null)}
  ${productForm(shop, null, state)}`
  return { title: t('New product'), body, scripts, status: state.status ?? 200 }
}

/**
 * Renders the page of a missing or deleted product, with the history from which staff can restore the
 * product.
 */
async function deletedView(visit: AdminVisit, handle: Handle): Promise<View> {
  const body = html`${backToList()}
    <h1>${handle} ${smallText(t('does not exist or was deleted'))}</h1>
    ${await productHistory(visit, handle, null)}`
  return { title: handle, body, status: 404 }
}

function toInvalidState({ source, draft }: Editing, errors: Errors, otherCount = 0): FormState {
  const count = Object.keys(errors).length + otherCount
  const message = t('Not saved. Correct {count, plural, one {# error} other {# errors}} below.', { count })
  return { source, draft: showErrors(draft, errors), errors, message, status: 400 }
}

/**
 * Returns the form to show again, unsaved, after an editing step (such as "Update variants") or an image
 * upload. Returns null if the form should be saved.
 */
function toReviewState(editing: Editing): FormState | null {
  const { source, draft, form, errors, summary, remark, needsReview } = editing
  if (hasErrors(errors)) return { ...toInvalidState(editing, errors), unapplied: form }
  return needsReview || remark !== null ? { source, draft, summary, message: remark } : null
}

/** Returns the form to show again, with the reason why the catalog rejected the change. */
function toFailedState({ source, draft }: Editing, error: SoukError): FormState {
  const message = `${t('Not saved.')} ${describeError(error)}`
  return { source, draft, message, status: problemKinds[error.code].status }
}

/**
 * Returns the form to show after somebody else saved the product in the meantime, with a table of the
 * differences. The returned form is based on their version (`saved`), so saving it again overwrites their
 * changes.
 */
function toConflictState(shop: AppContext, draft: Draft, saved: Product, own: ProductFields): FormState {
  const rows = describeChanges(shop.i18n, diffProducts(saved, own))
  const differences =
    rows.length === 0
      ? paragraph(t('The saved product matches this form.'))
      : table('striped', [t('Field'), t('Saved version'), t('Your version')], rows)
  const advice = tLink(
    'Save again to overwrite their changes, or <a>discard yours</a>.',
    productHref(saved.handle),
  )
  const message = html`${t('Not saved.')} ${t(productConflict)} ${t('See the history below.')} ${differences}
  ${advice}`
  return { source: toSource(shop, saved), draft, message, status: 412 }
}

function checkNewHandle({ node }: AppContext, current: Handle, handle: Handle | undefined): Errors {
  if (handle === undefined) return { handle: t('Use letters, numbers and hyphens, such as linen-shirt.') }
  if (handle === current || !node.catalog.hasProduct(handle)) return {}
  return { handle: t('The handle {handle} is already in use. Choose a different one.', { handle }) }
}

async function saveProduct(visit: AdminVisit): Promise<Response | View> {
  const { shop } = visit
  let handle = pathHandle(visit.context)
  const editing = await readEditing(visit, handle)
  const stockEdits = readStockEdits(visit, editing.form, editing.draft)
  const otherErrorCount = stockEdits?.listInvalid().length ?? 0
  const show = async (state: FormState) => {
    await setImmediate()
    return await editView(visit, requireProduct(shop, handle), { stockEdits, ...state })
  }
  const review = toReviewState(editing)
  if (review !== null) return await show(review)
  const read = validateEditing(shop, editing)
  const wanted = handleSchema.safeParse(editing.draft.texts.handle.trim() || handle).data
  const handleErrors = checkNewHandle(shop, handle, wanted)
  if ('errors' in read || otherErrorCount > 0 || hasErrors(handleErrors)) {
    const errors = { ...handleErrors, ...('errors' in read && read.errors) }
    return await show(toInvalidState(editing, errors, otherErrorCount))
  }
  const handles = toHandles(handle, wanted)
  const { base, version } = editing.source
  try {
    await save(
      visit,
      editing.form,
      { op: 'merge', ...handles, fields: read.fields, ifMatch: version ?? 0 },
      read.stock,
    )
  } catch (error) {
    rethrowUnexpected(error)
    if (error.code !== 'precondition-failed') return await show(toFailedState(editing, error))
    const own = applyPatch(handle, read.fields, base)
    return await show(toConflictState(shop, editing.draft, requireProduct(shop, handle), own))
  }
  handle = handles.handle
  const failure = await stockEdits?.save()
  if (!failure) return seeOther(shop, savedHref(handle))
  return await show({
    source: toSource(shop, requireProduct(shop, handle)),
    message: failure.message,
    status: problemKinds[failure.error.code].status,
  })
}

async function createProduct(visit: AdminVisit): Promise<Response | View> {
  const { shop } = visit
  const editing = await readEditing(visit, null)
  const review = toReviewState(editing)
  if (review !== null) return newView(shop, review)
  const { texts } = editing.draft
  const handle = handleSchema.safeParse(texts.handle || slugify(texts.title, shop.branding.brand.locale)).data
  const read = validateEditing(shop, editing)
  if ('errors' in read || !handle) {
    // Without a title there is no handle either, and the title's error says enough.
    const isWrong = !handle && texts.title + texts.handle !== ''
    const errors = {
      ...(isWrong && { handle: t('Use letters, numbers and hyphens, such as linen-shirt.') }),
      ...('errors' in read && read.errors),
    }
    return newView(shop, toInvalidState(editing, errors))
  }
  try {
    const product = applyPatch(handle, read.fields, editing.source.base)
    // Drop the variant ids and let the catalog assign new ones, so that a duplicate shares no ids with its
    // original.
    const fields = { ...product, variants: product.variants.map(({ id: _id, ...variant }) => variant) }
    await save(visit, editing.form, { op: 'replace', handle, fields, ifMatch: 'none' }, read.stock)
    const { copyOf } = editing.source
    if (copyOf !== null) for (const { copy } of productCopies.list(shop)) await copy(shop, copyOf, handle)
    return seeOther(shop, savedHref(handle))
  } catch (error) {
    rethrowUnexpected(error)
    if (error.code !== 'precondition-failed') return newView(shop, toFailedState(editing, error))
    const errors = { handle: t('The handle {handle} is already in use. Choose a different one.', { handle }) }
    const draft = { ...editing.draft, texts: { ...texts, handle } }
    return newView(shop, toInvalidState({ ...editing, draft }, errors))
  }
}

/**
 * Shows the stored product after a failed deletion or restore. `outcome` is the first sentence of the
 * message.
 */
async function failedActionView(visit: AdminVisit, product: Product, outcome: string, error: SoukError) {
  const conflict = `${t(productConflict)} ${t('Review their changes first.')}`
  const message = `${outcome} ${error.code === 'precondition-failed' ? conflict : describeError(error)}`
  const { status } = problemKinds[error.code]
  return await editView(visit, product, { source: toSource(visit.shop, product), message, status })
}

async function deleteProduct(visit: AdminVisit): Promise<Response | View> {
  const { shop, context } = visit
  const handle = pathHandle(context)
  const form = await readForm(context)
  try {
    await save(visit, form, { op: 'delete', handle, ifMatch: parseVersion(form['version']) })
    return seeOther(shop, '/admin/products')
  } catch (error) {
    rethrowUnexpected(error)
    return await failedActionView(visit, requireProduct(shop, handle), t('Not deleted.'), error)
  }
}

/** Restores an earlier version as a new change, so the history is preserved. */
async function restoreVersion(visit: AdminVisit): Promise<Response | View> {
  const { shop, context } = visit
  const handle = pathHandle(context)
  const form = await readForm(context)
  const earlier = requireFound(
    shop.node.catalog.productAt(handle, parseVersion(form['to'])),
    t('this version of the product is no longer available'),
  )
  const { handle: _handle, catalogVersion: _version, updatedAt: _updatedAt, ...fields } = earlier
  const ifMatch = form['version'] === undefined ? 'none' : parseVersion(form['version'])
  // Restore a variant's scheduled sale only if its start is still in the future, because a past start date
  // would start the sale again. In every other case, set the field to null. Omitting it would leave the
  // product's current scheduled sale in place. The same goes for the cost.
  const variants = (fields satisfies ProductFields).variants.map(({ scheduledSale: sale, ...variant }) => {
    const isAhead = sale !== undefined && Date.parse(sale.startsAt) > shop.node.clusterTime.calendarMs()
    return { ...variant, scheduledSale: isAhead ? sale : null, cost: variant.cost ?? null }
  })
  try {
    await save(visit, form, { op: 'replace', handle, fields: { ...fields, variants }, ifMatch })
    return seeOther(shop, productHref(handle))
  } catch (error) {
    const product = shop.node.catalog.product(handle)
    if (product === null || !isSoukError(error)) throw error
    return await failedActionView(visit, product, t('Not restored.'), error)
  }
}

/** Renders an unsaved form as its storefront page. A new product uses the handle `-`. */
async function previewProduct(visit: AdminVisit): Promise<Response | View> {
  const { shop, context } = visit
  const handle = pathHandle(context)
  const editing = await readEditing(visit, handle === '-' ? null : handle)
  const read = validateEditing(shop, editing)
  if ('errors' in read) {
    const view = titledView(
      t('Preview unavailable'),
      paragraph(t('The form has errors:')),
      itemList([...new Set(Object.values(read.errors))]),
      paragraph(t('Close this tab and correct the form.')),
    )
    return { ...view, title: t('Preview'), status: 400 }
  }
  const fields = applyPatch(handle, read.fields, editing.source.base)
  const product = { ...fields, handle, catalogVersion: 0, updatedAt: new Date(shop.now()).toISOString() }
  // Yield to the event loop, because validating and rendering 2,048 variants each take over 100 ms.
  await setImmediate()
  return await serveVisitor(shop, context, () => productPage({ shop, query: {} }, product))
}

async function showProduct(visit: AdminVisit): Promise<View> {
  const { shop, context, staff } = visit
  const handle = pathHandle(context)
  const product = shop.node.catalog.product(handle)
  if (product === null) return await deletedView(visit, handle)
  const source = toSource(shop, product)
  const { page, saved } = context.req.query()
  const draft = page === undefined ? source.stored : { ...source.stored, page: Number(page) }
  const canWrite = hasPermission(staff, 'catalog:write')
  const state = { source, draft, canWrite, hidesCosts: !hasPermission(staff, 'costs:read') }
  return await editView(visit, product, state, saved === 'true')
}

const writer = adminPage('catalog:write')

/** The admin pages that create, duplicate, edit, preview, delete and restore a product. */
export const productPages = [
  writer.get(newPath, async ({ shop, context }) => {
    const source = toNewSource(shop, context.req.query('from'))
    return newView(shop, { source, draft: await toCopyDraft(shop, source) })
  }),
  writer.post(newPath, imageFormLimits, createProduct),
  adminPage('catalog:read').get('/admin/products/:handle', showProduct),
  writer.post('/admin/products/:handle', imageFormLimits, saveProduct),
  writer.post('/admin/products/:handle/preview', imageFormLimits, previewProduct),
  writer.post('/admin/products/:handle/delete', deleteProduct),
  writer.post('/admin/products/:handle/back', restoreVersion),
]
