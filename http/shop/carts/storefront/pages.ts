/** The routes of the cart page and of its forms. */

import { randomUUID } from 'node:crypto'
import type { Context } from 'hono'
import { html } from 'hono/html'
import { z } from 'zod'
import { withMetadata } from '#crdt/lines.ts'
import type { Shopper } from '#http/core/auth/auth.ts'
import { withCookies } from '#http/core/auth/cookies.ts'
import type { AppContext, AppRequest } from '#http/core/context.ts'
import { check } from '#http/core/routes/input.ts'
import {
  renderStorefront,
  readForm,
  seeOther,
  visitors,
  type Page,
  type Visit,
} from '#http/core/routes/page.ts'
import { keyField } from '#http/core/routes/request-schemas.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { hiddenWithKey, paragraph, titledView } from '#http/core/ui/components.ts'
import { readTypedUnits } from '#http/core/ui/forms/numbers.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import type { ErrorMessages } from '#http/core/ui/problem-view.ts'
import {
  changeCart,
  readCart,
  createGuest,
  deriveIdempotencyKey,
  quantityChange,
  toSelector,
} from '#http/shop/carts/actions.ts'
import { forgetOthersEntries } from '#http/shop/carts/entries.ts'
import { checkChange, toControlName, type FieldProblem } from '#http/shop/carts/fields.ts'
import { planEnteredCards } from '#http/shop/carts/gift-cards.ts'
import { chargeMetadata, newMetadataField, readMetadataFields } from '#http/shop/carts/metadata.ts'
import { resolveVariant } from '#http/shop/catalog/storefront/product-page.ts'
import { saveCode } from '#http/shop/discounts/link.ts'
import { quantityMax, type CartChange, type CartItemView, type CartView } from '#node/shop/carts/cart.ts'
import { normalizeCode } from '#node/shop/discounts/discount.ts'
import { hasErrorCode, SoukError, isSoukError } from '#util/errors.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { skuSchema, variantIdSchema } from '#util/id-schemas.ts'
import { metadataValueLengthMax } from '#util/metadata.ts'
import { addedNotice, findItem, cartItemTitle, itemCountCookie, noticeFragment } from './components.ts'
import { estimateCart, enterCode, type Estimate } from './estimate.ts'
import { cartChangeForm, emptyCart, cartView } from './view.ts'

/** Parses a quantity field to a number, or to null if it is not one to three digits. */
const quantity = z.string().transform((text) => (text.trim() === '' ? null : readTypedUnits(text, 999)))
const addForm = z
  .object({
    key: keyField.optional(),
    variant: variantIdSchema.optional(),
    sku: skuSchema.optional(),
    quantity,
    /**
     * The line's unvalidated metadata, from `readMetadataFields`. `readLine` validates it later, so that an
     * error is shown to the shopper on the cart page.
     */
    metadata: z.unknown().optional(),
  })
  .refine(({ variant, sku }) => (variant ?? sku) !== undefined, { path: ['variant'], message: 'missing' })
const changeForm = addForm.safeExtend({
  key: keyField,
  /** Set by the plus and minus buttons, which work without JavaScript. */
  step: z.enum(['1', '-1']).transform(Number).optional(),
  remove: z.literal('true').optional(),
  /**
   * The cart item's `title` and previous quantity (`was`), for the status message and for undoing a removal.
   */
  title: z.string().max(1_100).default(''),
  was: z.string().max(9).default(''),
})

/** The message key for each error that is shown on the cart page. Other errors get the generic error page. */
const cartErrors: ErrorMessages = {
  'not-for-sale': 'cart.notForSale',
  'not-found': 'cart.notForSale',
  conflict: 'cart.notForSale',
  'too-large': 'cart.full',
  'invalid-request': 'cart.quantityWrong',
}

/** Returns whether htmx or a script sent the request, and will update the page with the response. */
export function wantsFragment(context: Context): boolean {
  return context.req.header('hx-request') === 'true'
}

type CartFormRequest<Form> = AppRequest & { readonly shopper: Shopper; readonly form: Form }
type CartFormResult = { readonly cart: CartView; readonly response: View | Response }
/**
 * Builds the response for a request from a script, with only the error message instead of the whole cart
 * page.
 */
type ErrorFragment = (shop: AppContext, text: string, problems?: readonly FieldProblem[]) => Promise<Response>

/**
 * Defines the POST route of a form that changes the cart. A visitor without a session gets a guest session.
 */
function cartForm<Form extends z.ZodType>(
  path: string,
  schema: Form,
  run: (request: CartFormRequest<z.output<Form>>) => Promise<CartFormResult>,
  errorFragment?: ErrorFragment,
): Page {
  return visitors.post(path, costs.cartChange, async ({ shop, context, shopper: known }) => {
    const chosen = resolveVariant(shop, await readForm(context))
    if ('page' in chosen) return seeOther(shop, chosen.page)
    const form = check(schema, { ...chosen.fields, metadata: readMetadataFields(chosen.fields) }, 'form')
    const shopper = known ?? (await guestSession({ shop, context }))
    const request = { shop, context, shopper, form }
    const showError = (error: unknown) => cartErrorResult(request, error, errorFragment)
    const { cart, response: result } = await run(request).catch(showError)
    const response = await renderStorefront(request, result)
    response.headers.append('Set-Cookie', itemCountCookie(shop, context, cart))
    if (known !== null) return response
    const forgotten = forgetOthersEntries(request, undefined, shopper.claims.user)
    return withCookies(response, [shop.auth.createSessionCookie(context, shopper), ...forgotten])
  })
}

async function guestSession(request: AppRequest): Promise<Shopper> {
  const { user, sessionsSince } = await createGuest(request)
  return request.shop.tokens.issue(user.id, sessionsSince)
}

/** The data of an error that has its own `text` for the shopper, and perhaps the `problems` of custom fields. */
type ShopperError = { readonly text?: string; readonly problems?: readonly FieldProblem[] }

/** Responds with why an item was not added. The cart's script moves each problem to the field that it names. */
async function additionError(shop: AppContext, text: string, problems?: readonly FieldProblem[]) {
  const errors = problems?.map(
    ({ key, message }) =>
      html`<small class="error" role="alert" data-field="${toControlName(key)}">${message}</small>`,
  )
  return await noticeFragment(shop, errors ? html`${errors}` : paragraph(text, 'error'))
}

/** Renders the unchanged cart with an error message. Rethrows errors that have no such message. */
async function cartErrorResult(
  { shop, context, shopper }: CartFormRequest<unknown>,
  error: unknown,
  errorFragment?: ErrorFragment,
): Promise<CartFormResult> {
  const key = isSoukError(error) ? cartErrors[error.code] : undefined
  if (key === undefined) throw error
  const { text = shop.i18n.t(key, { max: quantityMax }), problems } = (error as SoukError)
    .data as ShopperError
  const cart = await readCart(shop, shopper.claims.user)
  const view = cartView(shop, cart, await estimateCart({ shop, context }, cart), { error: text })
  if (wantsFragment(context)) return { cart, response: (await errorFragment?.(shop, text, problems)) ?? view }
  const status = hasErrorCode(error, 'invalid-request') ? 400 : 409
  return { cart, response: { ...view, status } }
}

/**
 * Returns the typed quantity if it is at least `min`.
 * @throws `invalid-request`
 */
function requireQuantity(typed: number | null, min: number): number {
  if (typed === null || typed < min) throw invalidRequest('quantity: not a valid quantity')
  return typed
}

/**
 * Returns the variant (or SKU) and the validated metadata of the cart line that a form refers to.
 * @throws `invalid-request`
 */
function readLine(i18n: I18n, form: z.output<typeof addForm>) {
  const { data, success } = newMetadataField.safeParse(form.metadata)
  if (success) return withMetadata(toSelector(form), data)
  const text = i18n.t('cart.metadataWrong', { max: metadataValueLengthMax })
  throw new SoukError('invalid-request', 'metadata: not valid', { text })
}

/**
 * Validates the custom fields of the line that a cart change may create.
 * @throws `invalid-request` with a `text` for the shopper
 */
function requireValidFields(shop: AppContext, change: CartChange): void {
  const problems = checkChange(shop, change)
  const text = problems.map(({ message }) => message).join(' ')
  if (text !== '') throw new SoukError('invalid-request', 'metadata: not valid', { text, problems })
}

/**
 * The cookie that distinguishes a new "Add to cart" from a retry of the previous one, in a browser without
 * JavaScript. The cart page sets it to a new random value.
 */
const additionCookie = 'souk_addition'

/**
 * Derives an idempotency key for an "Add to cart" form that has none. The form can't contain a key, because
 * the product page is identical for all shoppers.
 *
 * The key depends on `additionCookie`, which changes whenever the browser receives the cart page, as it does
 * after a successful addition. Until then, a retry or a double click has the same key, and adds the item only
 * once.
 */
function deriveAdditionKey({ shop, context }: AppRequest, shopper: Shopper, change: CartChange): string {
  return deriveIdempotencyKey(
    shopper.claims.id,
    JSON.stringify([shop.cookies.read(context, additionCookie), change]),
  )
}

/** Validates a change's custom fields, changes the cart once per `key`, and charges for its metadata. */
async function applyChange(
  request: CartFormRequest<unknown>,
  change: CartChange,
  key: string,
): Promise<CartView> {
  const { shop, shopper } = request
  requireValidFields(shop, change)
  const cart = await changeCart(shop, shopper.claims.user, change, key)
  chargeMetadata(request, shopper.claims.user, cart, change)
  return cart
}

/**
 * Lowers a line that an addition has raised above the cart page's limit, and says so. Checking before the
 * addition would cost every addition a read of the cart.
 */
async function limitQuantity(request: CartFormRequest<unknown>, item: CartItemView, additionKey: string) {
  const { shop, context } = request
  const change = quantityChange(withMetadata({ variant: item.variant }, item.metadata), quantityMax)
  const cart = await applyChange(request, change, deriveIdempotencyKey(additionKey, 'limit'))
  if (!wantsFragment(context)) return { cart, response: seeOther(shop, '/cart?limited=true') }
  return { cart, response: await additionError(shop, shop.i18n.t('cart.limited', { max: quantityMax })) }
}

async function add(request: CartFormRequest<z.output<typeof addForm>>) {
  const { shop, context, shopper, form } = request
  const count = requireQuantity(form.quantity, 1)
  const selector = readLine(shop.i18n, form)
  const change = { kind: 'add', ...selector, quantity: count } as const
  const key = form.key ?? deriveAdditionKey(request, shopper, change)
  const cart = await applyChange(request, change, key)
  const item = findItem(cart, selector)
  if (item !== undefined && item.quantity > quantityMax) return await limitQuantity(request, item, key)
  if (!wantsFragment(context)) return { cart, response: seeOther(shop, '/cart') }
  return { cart, response: await addedNotice(request, cart, selector, count) }
}

/** Renders the status message for a cart change. After a removal, it includes an undo button. */
function changedText(
  shop: AppContext,
  cart: CartView,
  { quoted }: Estimate,
  form: z.output<typeof changeForm>,
): Html {
  const { i18n } = shop
  const { variant, sku, title, was } = form
  const total = i18n.money(quoted.quote.total, cart.currency)
  const line = readLine(i18n, form)
  const item = findItem(cart, line)
  if (item !== undefined) {
    const values = { title: cartItemTitle(shop, item), quantity: item.quantity, total }
    return html`${i18n.t('cart.changed', values)}`
  }
  const quantity = String(Math.min(Number(was) || 1, quantityMax))
  const metadata = JSON.stringify(line.metadata)
  const undo = cartChangeForm(
    html`${hiddenWithKey({ variant, sku, metadata, title, was: '0', quantity })}
      <button class="link" id="put-back">${i18n.t('cart.putBack')}</button>`,
  )
  return html`<span>${i18n.t('cart.removed', { title, total })}</span> ${undo}`
}

async function change(request: CartFormRequest<z.output<typeof changeForm>>) {
  const { shop, context, form } = request
  const { key, quantity: typed, step = 0, remove } = form
  const count = remove === undefined ? Math.min(requireQuantity(typed, 0) + step, quantityMax) : 0
  // Include the quantity in the idempotency key. If the shopper changes the quantity twice before the form is
  // rendered again, both requests send the same `key`, and the second would look like a retry.
  const idempotencyKey = deriveIdempotencyKey(key, String(count))
  const selector = readLine(shop.i18n, form)
  const wanted = quantityChange('sku' in selector ? { item: selector.sku } : selector, Math.max(0, count))
  const cart = await applyChange(request, wanted, idempotencyKey)
  if (!wantsFragment(context)) return { cart, response: seeOther(shop, '/cart') }
  const estimate = await estimateCart(request, cart)
  return { cart, response: cartView(shop, cart, estimate, { done: changedText(shop, cart, estimate, form) }) }
}

const codeForm = z.object({
  step: z
    .string()
    .regex(/^(apply|remove(-\w+)?)$/)
    .default('apply'),
  code: z.string().default(''),
})

/** Saves or removes a discount code or a gift card. A new code replaces the saved one only if it applies. */
async function changeCode(visit: Visit): Promise<View | Response> {
  const { shop, context, shopper } = visit
  const { step, code: typed } = check(codeForm, await readForm(context), 'form')
  if (shopper === null || step === 'remove') return seeOther(shop, '/cart', ...saveCode(visit, undefined))
  const code = normalizeCode(typed)
  const cart = await readCart(shop, shopper.claims.user)
  const result =
    step === 'apply'
      ? await enterCode(visit, cart, code)
      : (await planEnteredCards(visit, cart, 0, { step })).cookies
  if (typeof result !== 'string') return seeOther(shop, '/cart', ...result)
  const view = cartView(shop, cart, await estimateCart(visit, cart), { codeError: { code, text: result } })
  return wantsFragment(context) ? view : { ...view, status: 422 }
}

/** The `/cart` page and the routes of its forms. */
export const cartPages = [
  visitors.get('/cart', costs.remote, async ({ shop, context, shopper }) => {
    const { i18n } = shop
    if (shopper === null) return titledView(i18n.t('cart.title'), emptyCart(i18n))
    const cart = await readCart(shop, shopper.claims.user)
    const error =
      (context.req.query('missing') === 'true' && i18n.t('cart.leftOut')) ||
      (context.req.query('limited') === 'true' && i18n.t('cart.limited', { max: quantityMax }))
    const estimate = await estimateCart({ shop, context }, cart)
    const view = cartView(shop, cart, estimate, error ? { error } : {})
    const nextAddition = shop.auth.createShopperCookie(context, shopper, additionCookie, randomUUID())
    return { ...view, cookies: [itemCountCookie(shop, context, cart), nextAddition, ...estimate.cookies] }
  }),
  cartForm('/cart/items', addForm, add, additionError),
  cartForm('/cart/change', changeForm, change),
  visitors.post('/cart/code', costs.remote, changeCode),
]
