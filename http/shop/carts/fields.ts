/** Declared fields: keys of the metadata of a line or an order that have a label, a type and a control. */

import type { AppContext, SharedContext } from '#http/core/context.ts'
import { defineSlot } from '#http/core/slots.ts'
import type { FormState } from '#http/core/ui/forms/fields.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import type { CartChange, CartView } from '#node/shop/carts/cart.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import { invalidRequest } from '#util/field-errors.ts'
import type { Sku, VariantId } from '#util/ids.ts'
import type { Metadata, MetadataPatch } from '#util/metadata.ts'

/** As many as the home server considers. */
const variantsPerSkuMax = 50

/** A declared field. `key` is that of the metadata, such as `gift.message`. */
export type DeclaredField = {
  readonly key: string
  readonly isRequired: boolean
  /** Whether a shopper can write words of their own into it. */
  readonly isFreeText: boolean
  readonly label: (i18n: I18n) => string
  /** Returns a stored value as people read it. */
  readonly format: (i18n: I18n, value: string) => string
  /** Returns why a value is invalid, or null. */
  readonly check: (i18n: I18n, value: string) => string | null
  readonly render: (i18n: I18n, form: FormState) => Html
}
type Group<Subject> = {
  readonly fields: readonly DeclaredField[]
  readonly appliesTo: (shop: AppContext, subject: Subject) => boolean
}

/** The declared fields of lines and of orders. */
export const declaredFields = { line: defineSlot<Group<Product>>(), checkout: defineSlot<Group<CartView>>() }
type Place = keyof typeof declaredFields

/** What it takes to show a field. */
export type FieldContext = Pick<SharedContext, 'fills' | 'i18n'>
/** An invalid field. `text` stands beside its control, and `message` anywhere else. */
export type FieldProblem = { readonly key: string; readonly text: string; readonly message: string }

/** Returns the name of a key's control in a form. */
export const toControlName = (key: string): string => `metadata[${key}]`

/** Returns all fields of a place, whatever they apply to. */
export function listFields(shop: FieldContext, place: Place): DeclaredField[] {
  return declaredFields[place].list(shop).flatMap(({ fields }) => fields)
}

/** Returns the keys of an order's metadata that are declared fields with a value, or undefined if none is. */
export function listDeclaredKeys(
  shop: FieldContext,
  metadata: MetadataPatch | undefined,
): string[] | undefined {
  const keys = listFields(shop, 'checkout').flatMap(({ key }) => (metadata?.[key] ? key : []))
  return keys.length === 0 ? undefined : keys
}

/** Keeps only the checkout's fields that hold no words of the shopper, such as a checked box or a day. */
export function omitFreeText(shop: FieldContext, metadata: Metadata = {}): Metadata {
  const kept = listFields(shop, 'checkout').filter(
    ({ key, isFreeText, check }) =>
      !isFreeText && key in metadata && check(shop.i18n, metadata[key]!) === null,
  )
  return Object.fromEntries(kept.map(({ key }) => [key, metadata[key]!]))
}

/** Returns the fields that the checkout of a cart has. */
export function listCheckoutFields(shop: AppContext, cart: CartView): DeclaredField[] {
  // The form that repeats an order, which has emptied the cart, must send the same values.
  const applies = (group: Group<CartView>): boolean => cart.items.length === 0 || group.appliesTo(shop, cart)
  return declaredFields.checkout
    .list(shop)
    .filter(applies)
    .flatMap(({ fields }) => fields)
}

/** Returns a key and its value as people read them. An undeclared key is its own label. */
export function describeField(shop: FieldContext, place: Place, key: string, value: string) {
  const field = listFields(shop, place).find((one) => one.key === key)
  return { label: field?.label(shop.i18n) ?? key, value: field?.format(shop.i18n, value) ?? value }
}

/** Returns the valid values of the keys `OWNER.NAME`, by name. */
export function readFields(
  shop: FieldContext,
  place: Place,
  owner: string,
  metadata: Metadata = {},
): Metadata {
  const own = listFields(shop, place).filter(
    ({ key, check }) =>
      key.startsWith(`${owner}.`) && key in metadata && check(shop.i18n, metadata[key]!) === null,
  )
  return Object.fromEntries(own.map(({ key }) => [key.slice(owner.length + 1), metadata[key]!]))
}

/**
 * Checks metadata. A shopper must fill in the required ones of the `offered` fields, and no others. Staff
 * have no such list, so only their values are checked.
 */
export function checkFields(
  shop: FieldContext,
  place: Place,
  metadata: MetadataPatch | undefined,
  offered?: readonly DeclaredField[],
): FieldProblem[] {
  const { i18n } = shop
  const explain = (field: DeclaredField, value: string): string | null => {
    if (offered?.includes(field) === false) return value === '' ? null : i18n.t('cart.field.unavailable')
    if (offered !== undefined && field.isRequired && value.trim() === '') return i18n.t('cart.field.missing')
    return value === '' ? null : field.check(i18n, value)
  }
  return listFields(shop, place).flatMap((field) => {
    const text = explain(field, metadata?.[field.key] ?? '')
    return text === null ? [] : { key: field.key, text, message: i18n.labeled(field.label(i18n), text) }
  })
}

/** Checks a shopper's line. One whose product is not for sale is refused for that. */
export function checkLine(shop: AppContext, variant: VariantId, metadata?: Metadata): FieldProblem[] {
  const groups = declaredFields.line.list(shop)
  const info = groups.length === 0 ? null : shop.node.catalog.variant(variant)
  const product = info && shop.node.catalog.product(info.handle)
  if (product?.status !== 'active') return []
  const offered = groups.filter((group) => group.appliesTo(shop, product)).flatMap(({ fields }) => fields)
  return checkFields(shop, 'line', metadata, offered)
}

/** Checks the line that a change may create. The checkout checks all lines again. */
export function checkChange(shop: AppContext, change: CartChange): FieldProblem[] {
  if (declaredFields.line.list(shop).length === 0 || !('quantity' in change)) return []
  if ('variant' in change) return checkLine(shop, change.variant, change.metadata)
  // The id of a line with metadata names no variant, and creates no line.
  const name = 'sku' in change ? change.sku : change.item
  const named = shop.node.catalog.variantsBySku(name as Sku, variantsPerSkuMax)
  const variant = named.find(({ status }) => status === 'active')?.id ?? (name as VariantId)
  return checkLine(shop, variant, 'sku' in change ? change.metadata : undefined)
}

/** @throws `invalid-request` if there is a problem. `prefix` is the path of the object with the metadata. */
export function requireFields(problems: readonly FieldProblem[], prefix = ''): void {
  if (problems.length === 0) return
  const errors = problems.map(({ key, text }) => ({ path: `${prefix}metadata.${key}`, message: text }))
  throw invalidRequest(problems[0]!.message, errors)
}
