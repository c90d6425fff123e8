/** The form with which staff create, edit or exchange an order. All its state is in its fields. */

import { randomUUID } from 'node:crypto'
import { mapValues } from 'es-toolkit/object'
import { noteLengthMax, pickAddress } from '#crdt/order-details.ts'
import type { Customer } from '#features/customers/node/customer.ts'
import type { AppContext } from '#http/core/context.ts'
import { findRelatedLanguage, listLanguages } from '#http/core/languages.ts'
import { check } from '#http/core/routes/input.ts'
import type { Errors, FormValues } from '#http/core/ui/forms/fields.ts'
import { formatInputs, Invalid, parseInputs, type Input } from '#http/core/ui/forms/input.ts'
import { InputTypes } from '#http/core/ui/forms/inputs.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import { addressToFormValues, validateAddress } from '#http/shop/addresses/address.ts'
import { billingToFormValues, validateBilling } from '#http/shop/addresses/billing.ts'
import { listDeclaredKeys, listLineFields } from '#http/shop/carts/fields.ts'
import { readRevision } from '#http/shop/orders/admin/components.ts'
import { createFieldInputs } from '#http/shop/orders/admin/fields.ts'
import { readRestock, readStock } from '#http/shop/orders/admin/returns.ts'
import { fromMethodChoice, methodChoiceSchema } from '#http/shop/orders/payment/on-invoice.ts'
import { formatRevision } from '#http/shop/orders/serializers.ts'
import { formatReason } from '#http/shop/quotes/admin/tax-form.ts'
import { toOrderExemption } from '#http/shop/quotes/buyer-exemption.ts'
import { orderLinesMax } from '#node/shop/carts/cart.ts'
import type { SellingCurrency } from '#node/shop/currency/conversion.ts'
import { discountCodeLengthMax, normalizeCode } from '#node/shop/discounts/discount.ts'
import type { Group } from '#node/shop/groups/group.ts'
import { getCurrent } from '#node/shop/orders/ledger/current.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { euSaleSchema, exemptionProofLengthMax } from '#node/shop/quotes/exemption.ts'
import { shippingMethodLengthMax } from '#node/shop/quotes/shipping.ts'
import type { Currency } from '#util/currencies.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { parseVariantId, type VariantId } from '#util/ids.ts'
import { mergeMetadata, metadataPatchSchema, type Metadata } from '#util/metadata.ts'
import { readCurrency, readLocale, listMethodChoices } from './actions.ts'
import { lineQuantityMax, type Draft } from './node/draft.ts'
import { countExchangeable } from './node/problems.ts'

/** The purpose of the form, with the existing order if the form edits or exchanges one. */
export type Task =
  | { readonly kind: 'create'; readonly order: null }
  | { readonly kind: 'edit' | 'exchange'; readonly order: OrderRecord }

/**
 * A parsed form. Invalid fields are left out of the draft, so that the draft can be priced while staff are
 * still typing.
 */
export type ReadForm = {
  readonly draft: Draft
  /** The currency of the order, with the rule that converts the catalog's prices. */
  readonly currency: SellingCurrency
  /** For each line of the draft, the row number in the names of its fields, such as 2 for `quantity-2`. */
  readonly rows: readonly number[]
  readonly errors: Errors
  /**
   * Errors in the customer's details always prevent saving. Errors in the address prevent saving only if the
   * order needs delivery.
   */
  readonly customerErrors: Errors
  readonly addressErrors: Errors
}

/** Returns the form's inputs. The name of a line's input ends with its row number, as in `quantity-0`. */
export function createDraftInputs(shop: AppContext, currency: Currency = shop.node.currency.own()) {
  const input = new InputTypes({ ...currency, locale: shop.i18n.locale })
  const optional = <Value>(required: Input<Value>) => required.default(undefined)
  const euSales = euSaleSchema.options.map((sale) => [sale, formatReason(sale)] as const)
  return {
    quantity: input.integer(t('Quantity'), 1, lineQuantityMax),
    price: (placeholder = '') => optional(input.money(t('Price'), { marker: '', placeholder })),
    returned: (label: string, max: number) => input.integer(label, 0, max, { marker: '' }).default(0),
    shippingMethod: optional(input.text(t('Shipping method'), { lengthMax: shippingMethodLengthMax })),
    shippingPrice: optional(input.money(t('Your own shipping price'))),
    discountCode: optional(input.text(t('Discount code'), { lengthMax: discountCodeLengthMax })),
    email: optional(
      input.email(t('Email'), { hint: t('The confirmation goes there, and says how to pay.') }),
    ),
    note: optional(input.text(t('Note from the customer'), { lengthMax: noteLengthMax, rows: 2 })),
    euSale: optional(input.select(t('Tax-free sale to a company in the EU'), [['', ''], ...euSales])),
    proof: optional(
      input.text(t('Proof of the VAT ID'), {
        lengthMax: exemptionProofLengthMax,
        hint: t('Check the VAT ID in VIES, and enter the date and the consultation number.'),
      }),
    ),
  }
}

/** Returns an amount as a price field shows it. */
export function formatPriceField(shop: AppContext, price: number, currency: Currency): string {
  return formatInputs({ price: createDraftInputs(shop, currency).price() }, { price })['price']!
}

function listRows(typed: FormValues): number[] {
  const rows = Object.keys(typed).flatMap((name) => /^variant-(\d{1,6})$/.exec(name)?.[1] ?? [])
  return rows.map(Number).slice(0, orderLinesMax)
}

/** The choice of no customer group. No id of a group can be that. */
export const noGroup = '-'

/**
 * Returns the values of a new order's form with `listedGroup`, the group that lists the typed email address.
 * It applies unless staff choose a `group`.
 */
export async function withListedGroup(
  { node }: AppContext,
  { kind }: Task,
  typed: FormValues,
): Promise<FormValues> {
  const group = kind === 'create' ? await node.groups.findForAddress(typed['email'] ?? '') : undefined
  return { ...typed, listedGroup: group?.id ?? '' }
}

/** Returns the customer group of a new order. `typed` comes from `withListedGroup`. */
export function readGroup({ node }: AppContext, typed: FormValues): Group | undefined {
  return node.groups.find(typed['group'] || typed['listedGroup'])
}

/** What prefills the form for a customer. */
type Prefill = Pick<Customer, 'contact' | 'locale'>

function toCustomerValues(shop: AppContext, { contact = {}, locale }: Prefill): FormValues {
  const address = addressToFormValues(pickAddress(contact))
  const values = { email: contact.email ?? '', ...address, ...billingToFormValues(contact) }
  // The shop may no longer publish the customer's language, or only for another region.
  const exact = listLanguages(shop).find(({ i18n }) => i18n.locale === locale)
  const language = locale && (exact ?? findRelatedLanguage(shop, locale))
  return language ? { ...values, locale: language.i18n.locale } : values
}

/** The names of the fields that are not about the customer. */
const orderFieldPattern =
  /^(key|q|currency\w*|note|shipping\w+|discountCode|paymentMethod|metadata\[.+|\w+-\d+)$/

/**
 * Returns the form values with the details of another customer. All fields of the previous customer are
 * cleared.
 */
export function withCustomer(shop: AppContext, typed: FormValues, customer: Prefill): FormValues {
  return {
    ...Object.fromEntries(Object.entries(typed).filter(([name]) => orderFieldPattern.test(name))),
    ...toCustomerValues(shop, customer),
  }
}

/**
 * Returns the names of the fields with a price that staff typed while the form was in another currency. The
 * hidden field `currencyShown` has the currency in which the form was rendered.
 */
export function listOutdatedPrices(typed: FormValues): string[] {
  const { currency, currencyShown = currency } = typed
  if (currency === currencyShown) return []
  return Object.keys(typed).filter((name) => /^(price-\d+|shippingPrice)$/.test(name) && typed[name])
}

/** Returns the initial values of the form. For a new order, `customer` prefills the customer's details. */
export function createValues(shop: AppContext, { kind, order }: Task, customer: Prefill = {}): FormValues {
  const key = randomUUID()
  if (order === null) return { key, ...toCustomerValues(shop, customer) }
  const base = { key, revision: formatRevision(shop, order) }
  if (kind === 'exchange') {
    const [only, other] = countExchangeable(order).flatMap((units, line) => (units > 0 ? line : []))
    return {
      ...base,
      ...(order.isOnInvoice && { paymentMethod: 'on-invoice' }),
      ...(other === undefined && { [`returned-${only ?? 0}`]: '1' }),
    }
  }
  const kept = getCurrent(order).lines.map(({ variant, quantity, line }) => ({
    [`variant-${line}`]: variant,
    [`line-${line}`]: String(line),
    [`quantity-${line}`]: String(quantity),
  }))
  return Object.assign(
    { ...base, discountCode: order.quote?.discountCode?.code ?? '' },
    ...kept,
  ) as FormValues
}

/**
 * Preselects the item to return when staff add a variant to an exchange. For example, adding the shirt in
 * size L selects the ordered shirt in size M for return. Returns the form value to set, or `{}` if the order
 * has no such product to exchange, or a unit of it is already selected.
 */
function prefillExchange({ node }: AppContext, order: OrderRecord, typed: FormValues, variant: VariantId) {
  const toHandle = (id: VariantId) => node.catalog.variant(id)?.handle
  const alike = countExchangeable(order).flatMap((units, line) =>
    units > 0 && toHandle(order.lines[line]!.variant) === toHandle(variant) ? `returned-${line}` : [],
  )
  return alike.length === 0 || alike.some((name) => Number(typed[name]) > 0) ? {} : { [alike[0]!]: '1' }
}

/**
 * Returns the form values after a click on the button `add` or `remove`. Any other submission leaves the
 * values unchanged.
 */
export function applyButton(shop: AppContext, task: Task, { add, remove, ...typed }: FormValues): FormValues {
  if (remove !== undefined)
    return Object.fromEntries(
      Object.entries(typed).filter(([name]) => !name.endsWith(`-${remove}`) || name.startsWith('returned-')),
    )
  if (add === undefined) return typed
  const variant = parseVariantId(add)
  const rows = listRows(typed)
  // If the variant already has a row, increase that row's quantity. Skip rows with fields for custom text,
  // such as an engraving, because the added unit would get that text too.
  const known = rows.find((row) => typed[`variant-${row}`] === variant && !(`texts-${row}` in typed))
  if (known !== undefined)
    return { ...typed, q: '', [`quantity-${known}`]: String((Number(typed[`quantity-${known}`]) || 0) + 1) }
  const row = Math.max(-1, ...rows) + 1
  const prefilled = task.kind === 'exchange' ? prefillExchange(shop, task.order, typed, variant) : {}
  return { ...typed, q: '', [`variant-${row}`]: variant, [`quantity-${row}`]: '1', ...prefilled }
}

/**
 * Returns the form fields that edit the metadata of the order's `line`, which the form shows in `row`.
 * `stored` is each field's current value in the order. The custom text fields of the row's `variant` are
 * included even if they are empty, and for a new line (-1), so that staff can enter an engraving.
 */
export function listTextFields(
  shop: AppContext,
  order: OrderRecord | null,
  variant: VariantId,
  line: number,
  row: number,
) {
  const metadata = order?.lineMetadata?.[line] ?? {}
  const empty = (listLineFields(shop, variant) ?? []).filter(
    ({ key, isFreeText }) => isFreeText && !(key in metadata),
  )
  const entries = [...Object.entries(metadata), ...empty.map(({ key }) => [key, ''] as const)]
  return entries.map(([key, stored], index) => ({ name: `text${line}_${index}-${row}`, key, stored }))
}

/** Returns the metadata of a row if staff have changed it. An empty field removes its key. */
function readMetadata(
  shop: AppContext,
  order: OrderRecord | null,
  typed: FormValues,
  row: number,
): Metadata | null | undefined {
  // Browsers send every line break as CRLF.
  const unify = (text: string): string => text.replaceAll(/\r\n?/g, '\n').trim()
  const line = Number(typed[`texts-${row}`])
  const variant = parseVariantId(typed[`variant-${row}`])
  const changed = listTextFields(shop, order, variant, line, row).flatMap(({ name, key, stored }) => {
    const value = unify(typed[name] ?? stored)
    return value === unify(stored) ? [] : [[key, value]]
  })
  if (changed.length === 0) return undefined
  const patch = check(metadataPatchSchema, Object.fromEntries(changed), 'form')
  return mergeMetadata(order?.lineMetadata?.[line] ?? undefined, patch) ?? null
}

function readCustomer(shop: AppContext, typed: FormValues, email: string | undefined) {
  const { admin } = shop.branding
  const { address, errors } = validateAddress(admin, typed)
  const billing = validateBilling(admin, typed, address.country)
  const isNeeded = (name: string): boolean => name === 'name' || Boolean(typed[name]?.trim())
  // The draft has no invalid field, because its schema would refuse even a preview.
  const valid = { ...typed, ...mapValues({ ...errors, ...billing.errors }, () => '') }
  return {
    contact: {
      ...validateAddress(admin, valid).address,
      ...omitUndefined({ email }),
      ...validateBilling(admin, valid, address.country).billing,
    },
    customerErrors: {
      ...Object.fromEntries(Object.entries(errors).filter(([name]) => isNeeded(name))),
      ...billing.errors,
    },
    addressErrors: errors,
  }
}

/**
 * Reads a submitted form.
 * @throws `invalid-request` for a hidden field that is malformed
 */
export function readDraftForm(shop: AppContext, { kind, order }: Task, typed: FormValues): ReadForm {
  const currency = order?.conversion ?? readCurrency(shop, order?.currency ?? typed['currency'])
  const inputs = createDraftInputs(shop, currency)
  const errors: { [name: string]: string } = {}
  const read = <Value>({ definition }: Input<Value>, name: string): Value | undefined => {
    const value = definition.parse(typed, name)
    if (!(value instanceof Invalid)) return value
    errors[name] = value.errors['']!
    return undefined
  }
  // Staff may have switched to a currency that lacks the chosen method. Don't take another method for them,
  // because an order that is paid on delivery ships unpaid.
  const methods: string[] = listMethodChoices(shop, { currency: currency.code })
  // A shop without a method shows no choice. The exchange of an order on invoice then stays on invoice.
  const isInherited = kind === 'exchange' && order?.isOnInvoice && methods.length === 0
  const { paymentMethod = isInherited ? 'on-invoice' : undefined } = typed
  if (paymentMethod !== undefined && methods.length > 0 && !methods.includes(paymentMethod))
    errors['paymentMethod'] = t('Choose how this order is paid in {currency}.', { currency: currency.code })
  const rows = listRows(typed)
  const code = read(inputs.discountCode, 'discountCode')
  const draft: Draft = {
    lines: rows.map((row) => ({
      variant: parseVariantId(typed[`variant-${row}`]),
      quantity: read(inputs.quantity, `quantity-${row}`) ?? 1,
      unitPrice: read(inputs.price(), `price-${row}`),
      metadata: readMetadata(shop, order, typed, row),
      line: order?.lines[Number(typed[`line-${row}`])] && Number(typed[`line-${row}`]),
    })),
    shippingMethod: read(inputs.shippingMethod, 'shippingMethod'),
    shippingPrice: read(inputs.shippingPrice, 'shippingPrice'),
    discountCode: normalizeCode(code ?? '').slice(0, discountCodeLengthMax) || null,
    ...fromMethodChoice(methodChoiceSchema.safeParse(paymentMethod).data),
  }
  if (order === null) {
    const { contact, ...others } = readCustomer(shop, typed, read(inputs.email, 'email'))
    const reason = read(inputs.euSale, 'euSale') || undefined
    const exemption = reason && toOrderExemption({ reason, proof: read(inputs.proof, 'proof') })
    const note = read(inputs.note, 'note')
    const values = parseInputs(createFieldInputs(shop), typed)
    if (values instanceof Invalid) Object.assign(errors, values.errors)
    const metadata = values instanceof Invalid ? undefined : mergeMetadata(undefined, values)
    const fields = omitUndefined({
      metadata,
      personalKeys: listDeclaredKeys(shop, metadata),
      locale: readLocale(shop, typed['locale']),
      group: readGroup(shop, typed)?.id,
      currency: currency.isOwn ? undefined : currency.code,
    })
    return { draft: { ...draft, contact, exemption, note, ...fields }, currency, rows, errors, ...others }
  }
  const base = { order: order.id, revision: readRevision(shop, typed['revision']) }
  const returned = order.lines
    .map((_, line) => ({
      line,
      quantity: read(inputs.returned('', lineQuantityMax), `returned-${line}`) ?? 0,
    }))
    .filter(({ quantity }) => quantity > 0)
  const restock = readRestock(typed, order, returned)
  const exchange = {
    ...base,
    lines: returned,
    restock,
    ...readStock(shop, order, { typed, errors }, restock ? returned : []),
    settles: typed['settles'] || undefined,
  }
  const target =
    kind === 'edit' ? { edit: base, ignorePacking: typed['ignorePacking'] === 'true' } : { exchange }
  return { draft: { ...draft, ...target }, currency, rows, errors, customerErrors: {}, addressErrors: {} }
}
