/** The admin pages that create, edit and exchange orders, and that ask for a payment. */

import { randomUUID } from 'node:crypto'
import type { Customer } from '#features/customers/node/customer.ts'
import { customersOf } from '#features/customers/service.ts'
import type { AppContext } from '#http/core/context.ts'
import { largeForm, queryTextLengthMax } from '#http/core/limits.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { check, computeCommandId } from '#http/core/routes/input.ts'
import { readForm, seeOther } from '#http/core/routes/page.ts'
import { problemKinds } from '#http/core/routes/problems.ts'
import { keyField } from '#http/core/routes/request-schemas.ts'
import { describeError } from '#http/core/ui/admin-components.ts'
import { hasErrors, type Errors, type FormValues } from '#http/core/ui/forms/fields.ts'
import { readTrimmed } from '#http/core/ui/forms/form-input.ts'
import { correctFields } from '#http/core/ui/forms/submission.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { View } from '#http/core/ui/layouts/layout.ts'
import { loadPathOrder } from '#http/shop/orders/actions.ts'
import { orderHref, readRevision, staleMessage } from '#http/shop/orders/admin/components.ts'
import { orderButtonPage } from '#http/shop/orders/admin/page.ts'
import { methodChoiceSchema } from '#http/shop/orders/payment/on-invoice.ts'
import { pathOrder } from '#http/shop/orders/schemas.ts'
import { prefills } from '#http/shop/orders/slots.ts'
import { listStock } from '#http/shop/stock/actions.ts'
import { getCurrent } from '#node/shop/orders/ledger/current.ts'
import { getRevision } from '#node/shop/orders/ledger/history.ts'
import { getStore } from '#node/shop/quotes/shipping.ts'
import type { StockItem } from '#node/shop/stock/stock.ts'
import type { StoreId } from '#node/shop/stock/stores.ts'
import { descending } from '#util/comparators.ts'
import { SoukError, ignoreNotFound, isSoukError, conflict } from '#util/errors.ts'
import type { OrderId, Sku } from '#util/ids.ts'
import { changePaymentMethod, withPaymentMethod, requireDraftFields } from './actions.ts'
import {
  applyButton,
  createValues,
  listOutdatedPrices,
  readDraftForm,
  type ReadForm,
  type Task,
  withCustomer,
  withListedGroup,
} from './form.ts'
import type { Draft, Preview } from './node/draft.ts'
import { findEditProblem, findExchangeProblem } from './node/problems.ts'
import { staffOrdersOf } from './service.ts'
import { draftView } from './view.ts'

const resultsMax = 12
const customersMax = 5
/**
 * How many variants of the best-matching products a search loads, before it ranks them and shows
 * `resultsMax`.
 */
const candidatesMax = 200

type Failure = {
  readonly message?: string
  readonly status: number
  readonly errors?: Errors
  /** Set if the command has refused the draft. The preview's reason is then shown, because it names deleted items. */
  readonly isRefusal?: boolean
}

/**
 * Returns the variants that best match the search text. If the text is empty, an exchange suggests the
 * variants of the returned product, or else of the order's first product.
 */
async function findVariants(
  shop: AppContext,
  { kind, order }: Task,
  typed: FormValues,
  store: StoreId | undefined,
): Promise<StockItem[]> {
  const q = readTrimmed(typed, 'q').slice(0, queryTextLengthMax)
  if (q === '') {
    const line =
      order?.lines.find((_, index) => Number(typed[`returned-${index}`]) > 0) ??
      (order && getCurrent(order).lines[0])
    const handle = kind === 'exchange' && line ? shop.node.catalog.variant(line.variant)?.handle : undefined
    return handle === undefined ? [] : (await listStock(shop, { handle, store, limit: resultsMax })).items
  }
  const named = await listStock(shop, { sku: q as Sku, store, limit: resultsMax })
  const { items } = named.items.length > 0 ? named : await listStock(shop, { q, store, limit: candidatesMax })
  const words = q.toLowerCase().split(/\s+/)
  const countWords = ({ title }: StockItem): number =>
    new Set(title.toLowerCase().split(/[^\p{L}\p{N}]+/u)).intersection(new Set(words)).size
  return items
    .filter(({ status }) => status !== 'archived')
    .sort(descending(countWords))
    .slice(0, resultsMax)
}

async function findCustomers(shop: AppContext, typed: FormValues): Promise<readonly Customer[]> {
  const q = readTrimmed(typed, 'customerQuery').slice(0, queryTextLengthMax)
  return q === '' ? [] : (await customersOf(shop).list({ q, limit: customersMax })).items
}

function explain({ rejection }: Preview): string | null {
  return rejection && describeError(conflict(rejection.problem))
}

async function show(
  shop: AppContext,
  task: Task,
  typed: FormValues,
  failure?: Failure,
  isUnsaved = true,
): Promise<View> {
  const { draft, currency, rows, errors } = readDraftForm(shop, task, typed)
  let preview = await staffOrdersOf(shop).preview(draft)
  // If the selected shipping method is refused, preview the first available method instead. Staff may have
  // entered an address since that the selected method doesn't serve.
  if (preview.rejection?.path === 'shippingMethod' && preview.shippingOptions.length > 0)
    preview = await staffOrdersOf(shop).preview({
      ...draft,
      shippingMethod: (preview.quote.shippingMethod ?? preview.shippingOptions[0]!).name,
    })
  // A draft without items has no method yet.
  const chosen = getStore(preview.quote.shippingMethod ? preview : (task.order ?? {}))
  const store = shop.node.stock.listStores().find(({ id }) => id === chosen)?.id
  const view = await draftView({
    shop,
    task,
    currency,
    form: { typed, errors: { ...errors, ...failure?.errors }, optional: t('(optional)') },
    rows,
    preview,
    store,
    results: await findVariants(shop, task, typed, store),
    customers: await findCustomers(shop, typed),
    isUnsaved,
    obstacle: Object.values(errors)[0] ?? explain(preview),
    message: (failure?.isRefusal ? explain(preview) : null) ?? failure?.message ?? null,
  })
  return { ...view, status: failure?.status ?? 200 }
}

/**
 * Returns the errors that prevent saving the form. A complete address is required only if the order is
 * delivered.
 */
async function findErrors(shop: AppContext, form: ReadForm): Promise<Errors> {
  const { draft, errors, customerErrors, addressErrors } = form
  if (!hasErrors(addressErrors)) return { ...errors, ...customerErrors }
  const { quote } = await staffOrdersOf(shop).preview(draft)
  const needsDelivery =
    quote.shippingMethod?.pickup === undefined && shop.node.quotes.requiresShipping({ items: draft.lines })
  return { ...errors, ...customerErrors, ...(needsDelivery && addressErrors) }
}

/**
 * Saves a confirmed draft, and returns the order's id. A double click returns the same order, and does not
 * save twice.
 */
async function save({ shop, staff }: AdminVisit, given: Draft, typed: FormValues): Promise<OrderId> {
  const staffOrders = staffOrdersOf(shop)
  const total = /^\d{1,15}$/.test(typed['confirm']!) ? Number(typed['confirm']) : 0
  const draft = await withPaymentMethod(shop, { ...given, total })
  requireDraftFields(shop, draft)
  if (draft.edit === undefined)
    return (await staffOrders.create(draft, check(keyField, typed['key'], 'form'), staff.name, given)).id
  return (
    await staffOrders.edit({ ...draft, edit: { ...draft.edit, revision: draft.edit.revision! } }, staff.name)
  ).id
}

function describeFailure(error: SoukError): string {
  if (error.code === 'total-changed') return t('The total has changed. Check it, and confirm again.')
  if (error.code === 'outcome-unknown')
    return t('The request timed out. Confirm again: it takes effect only once.')
  if (error.code !== 'key-reused') return describeError(error)
  return t(
    'This form has already created an order, which is in the list of orders. Confirm again to create another.',
  )
}

async function submit(visit: AdminVisit, kind: Task['kind']): Promise<View | Response> {
  const task = await loadTask(visit, kind)
  const { shop, context } = visit
  const { customer, ...sent } = applyButton(shop, task, await readForm(context))
  const isChoice = customer !== undefined && kind === 'create'
  const entered = isChoice ? withCustomer(shop, sent, await customersOf(shop).get(customer)) : sent
  const typed = await withListedGroup(shop, task, entered)
  const outdated = listOutdatedPrices(typed)
  if (outdated.length > 0) {
    const cleared = { ...typed, ...Object.fromEntries(outdated.map((key) => [key, ''])) }
    const currency = t('Your own prices were in another currency, and have been cleared. Enter them again.')
    return await show(shop, task, cleared, { status: 200, errors: { currency } })
  }
  const form = readDraftForm(shop, task, typed)
  const startOver = async (): Promise<View> => {
    const current = await loadTask(visit, kind)
    return await show(
      shop,
      current,
      createValues(shop, current),
      { message: t(staleMessage), status: 409 },
      false,
    )
  }
  const { revision } = form.draft.edit ?? form.draft.exchange ?? {}
  if (typed['confirm'] === undefined)
    return !task.order || revision === getRevision(task.order)
      ? await show(shop, task, typed)
      : await startOver()
  const errors = await findErrors(shop, form)
  if (hasErrors(errors))
    return await show(shop, task, typed, { message: t(correctFields), status: 400, errors })
  try {
    return seeOther(shop, orderHref(await save(visit, form.draft, typed)))
  } catch (error) {
    if (!isSoukError(error) || error.code === 'internal') throw error
    if (error.code === 'precondition-failed') return await startOver()
    const fresh = error.code === 'key-reused' ? { key: randomUUID() } : {}
    const failure = {
      message: describeFailure(error),
      status: problemKinds[error.code].status,
      isRefusal: error.code === 'conflict',
    }
    return await show(shop, task, { ...typed, ...fresh }, failure)
  }
}

async function loadTask(visit: AdminVisit, kind: Task['kind']): Promise<Task> {
  if (kind === 'create') return { kind, order: null }
  return { kind, order: await loadPathOrder(visit) }
}

/** Shows a new form. `?from=ID` fills in the customer of that order or account. */
async function start(visit: AdminVisit, kind: Task['kind']): Promise<View> {
  const task = await loadTask(visit, kind)
  const { shop, context } = visit
  const problem = task.order && (kind === 'edit' ? findEditProblem : findExchangeProblem)(task.order)
  if (problem !== null) throw conflict(problem)
  const from = context.req.query('from')
  const customer = from === undefined ? null : await customersOf(shop).get(from).catch(ignoreNotFound)
  const prefill =
    task.kind === 'exchange' && (await prefills.list(shop)[0]?.read(visit, task.order, task.kind))
  const typed = await withListedGroup(shop, task, { ...createValues(shop, task, customer ?? {}), ...prefill })
  return await show(shop, task, typed, undefined, false)
}

const paths = {
  create: '/admin/orders/new',
  edit: '/admin/orders/:id/edit',
  exchange: '/admin/orders/:id/exchange',
}

/** The pages that create, edit and exchange orders. */
export const staffOrderPages = [
  ...(['create', 'edit', 'exchange'] as const).flatMap((kind) => [
    adminPage('orders:write').get(paths[kind], (visit) => start(visit, kind)),
    adminPage('orders:write').post(paths[kind], largeForm, (visit) => submit(visit, kind)),
  ]),
  orderButtonPage('orders:write', 'payment-method', async ({ shop, context, staff }, order) => {
    const typed = await readForm(context)
    const method = check(methodChoiceSchema, typed['paymentMethod'], 'form')
    await changePaymentMethod(
      shop,
      { order, revision: readRevision(shop, typed['revision']) },
      method,
      staff.name,
    )
  }),
  adminPage('orders:write').post('/admin/orders/:id/request-payment', async ({ shop, context }) => {
    const id = pathOrder(context)
    const { key } = await readForm(context)
    await staffOrdersOf(shop).requestPayment(id, computeCommandId('pay', [id, key]))
    return seeOther(shop, `${orderHref(id)}?done=payment-requested`)
  }),
]
