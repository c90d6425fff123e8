/**
 * Declared fields are custom inputs, such as a gift message, that a feature or extension adds to a cart line
 * or to the checkout. Each is stored under a key in the line's or order's metadata, and has a label, a
 * validation and a form control.
 */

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

/** The most variants that are looked up for one SKU. The node that stores the cart uses the same limit. */
const variantsPerSkuMax = 50

/**
 * A custom input on a cart line or the checkout. Its value is stored in the metadata under `key`, such as
 * `gift.message`.
 */
export type DeclaredField = {
  readonly key: string
  readonly isRequired: boolean
  /** Whether the shopper can type arbitrary text into the field, as opposed to choosing a value. */
  readonly isFreeText: boolean
  /** Set if `check` decides by itself which links a value may have, so that emails need not leave any out. */
  readonly checksLinks?: boolean
  readonly label: (i18n: I18n) => string
  /** Formats a stored value for display. */
  readonly format: (i18n: I18n, value: string) => string
  /** Returns why a value is invalid, or null. */
  readonly check: (i18n: I18n, value: string) => string | null
  readonly render: (i18n: I18n, form: FormState) => Html
}
type Group<Subject> = {
  readonly fields: readonly DeclaredField[]
  /** If it returns false, the fields apply to nothing, and carts and orders are spared their checks. */
  readonly isInUse?: (shop: AppContext) => boolean
  readonly appliesTo: (shop: AppContext, subject: Subject) => boolean
}

/**
 * The slots through which features declare custom fields, for cart lines and for the checkout. A line's subject
 * is the result of `ProductTable.getForLine`.
 */
export const declaredFields = { line: defineSlot<Group<Product>>(), checkout: defineSlot<Group<CartView>>() }
type Place = keyof typeof declaredFields

/** The parts of the application context that are needed to display a custom field. */
export type FieldContext = Pick<SharedContext, 'fills' | 'i18n'>
/**
 * A validation error of a custom field. `text` is shown beside the field's control. `message` adds the
 * field's label, for display anywhere else.
 */
export type FieldProblem = { readonly key: string; readonly text: string; readonly message: string }

/**
 * Matches what a mail client turns into a link: a URL, a domain, an email address or a phone number. Any
 * punctuation may separate the digits of a phone number, and so may modifier letters, which include a dash.
 */
const linkPattern = /:\/|@|[\p{L}\d][.。]\p{L}{2}|\d+(\.\d+){3}|(\p{Nd}[^\p{Lu}\p{Ll}\p{Lo}\p{Nd}]*){9}/u

/** Matches a date such as 12.06.2027, 6/12/2027 or 2027-06-12, whose digits are no part of a phone number. */
const datePattern = /\b(?:[0-3]?\d([./-])[0-3]?\d\1(?:19|20)\d\d|(?:19|20)\d\d-[01]\d-[0-3]\d)\b/g

/**
 * Adds the space that a period lacks after a title or before a capital, as in "Dr.Example". A mail client would
 * otherwise take the two words for a domain.
 */
export function spacePeriods(text: string): string {
  return text.replaceAll(/\.(?=\p{Lu}\p{L})|(?<=\b(?:[Dd]r|[Mm]r?s|[Mm]r|[Pp]rof|[Ss]t))\.(?=\p{L})/gu, '. ')
}

/** Returns whether a shopper's text has something that a mail client turns into a link. */
export function hasLink(text: string): boolean {
  // Remove marks and invisible characters first, because they could hide a link from the pattern.
  const visible = text.normalize('NFKC').replaceAll(/[\p{Cf}\p{M}\p{DI}]/gu, '')
  return linkPattern.test(visible.replaceAll(datePattern, 'date'))
}

/** Returns whether a cart line of this shop may have custom fields. */
export function hasLineFields(shop: AppContext): boolean {
  return declaredFields.line.list(shop).some(({ isInUse }) => isInUse?.(shop) ?? true)
}

/** Returns the `name` attribute of the form control for a metadata key. */
export const toControlName = (key: string): string => `metadata[${key}]`

/**
 * Returns all custom fields that are declared for cart lines or for the checkout, regardless of which
 * products or carts they apply to.
 */
export function listFields(shop: FieldContext, place: Place): DeclaredField[] {
  return declaredFields[place].list(shop).flatMap(({ fields }) => fields)
}

/**
 * Returns the keys of the checkout's custom fields that have a value in `metadata`, or undefined if there are
 * none.
 */
export function listDeclaredKeys(
  shop: FieldContext,
  metadata: MetadataPatch | undefined,
): string[] | undefined {
  const keys = listFields(shop, 'checkout').flatMap(({ key }) => (metadata?.[key] ? key : []))
  return keys.length === 0 ? undefined : keys
}

/** Returns the custom fields that have a valid value in `metadata`. */
function listValidFields(shop: FieldContext, place: Place, metadata: Metadata): DeclaredField[] {
  return listFields(shop, place).filter(
    ({ key, check }) => key in metadata && check(shop.i18n, metadata[key]!) === null,
  )
}

/**
 * Returns only those metadata entries that are valid values of the checkout's custom fields and are not free
 * text, such as a checkbox or a date.
 */
export function omitFreeText(shop: FieldContext, metadata: Metadata = {}): Metadata {
  const kept = listValidFields(shop, 'checkout', metadata).filter(({ isFreeText }) => !isFreeText)
  return Object.fromEntries(kept.map(({ key }) => [key, metadata[key]!]))
}

/** Returns the custom fields to show when checking out this cart. */
export function listCheckoutFields(shop: AppContext, cart: CartView): DeclaredField[] {
  // For an empty cart, return all fields. If a shopper submits the checkout form twice, the first order has
  // already emptied the cart, and the second submission must carry the same values to be recognized as a
  // repeat.
  const applies = (group: Group<CartView>): boolean => cart.items.length === 0 || group.appliesTo(shop, cart)
  return declaredFields.checkout
    .list(shop)
    .filter(applies)
    .flatMap(({ fields }) => fields)
}

/**
 * Returns the label and the formatted value to display for a metadata entry. If no custom field is declared
 * for `key`, returns the key and the value unchanged.
 */
export function describeField(shop: FieldContext, place: Place, key: string, value: string) {
  const field = listFields(shop, place).find((field) => field.key === key)
  return { label: field?.label(shop.i18n) ?? key, value: field?.format(shop.i18n, value) ?? value }
}

/**
 * Returns the valid values of the custom fields whose keys start with `owner`, without that prefix. For the
 * owner `gift`, `gift.message` is returned as `message`.
 */
export function readFields(
  shop: FieldContext,
  place: Place,
  owner: string,
  metadata: Metadata = {},
): Metadata {
  const own = listValidFields(shop, place, metadata).filter(({ key }) => key.startsWith(`${owner}.`))
  return Object.fromEntries(own.map(({ key }) => [key.slice(owner.length + 1), metadata[key]!]))
}

/**
 * Validates the custom fields in `metadata`. For a shopper, pass the fields that were `offered`: the required
 * ones must be filled in, and any other declared field must be empty. For staff, omit `offered`: only the
 * values that are present are validated.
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

/** The custom fields by product. The lines of a cart share them, so that each product is tested once. */
type KnownFields = Map<string, DeclaredField[]>

/** Returns the custom fields that apply to a line of this variant, or null if it is not for sale. */
export function listLineFields(
  shop: AppContext,
  variant: VariantId,
  known: KnownFields = new Map(),
): DeclaredField[] | null {
  if (!hasLineFields(shop)) return []
  const product = shop.node.catalog.lines.getForLine(variant)
  if (product?.status !== 'active') return null
  return known.getOrInsertComputed(product.handle, () =>
    declaredFields.line
      .list(shop)
      .filter((group) => group.appliesTo(shop, product))
      .flatMap(({ fields }) => fields),
  )
}

/**
 * Validates the custom fields of a shopper's cart line. Reports nothing if the product is not for sale,
 * because the line is refused for that reason anyway.
 */
export function checkLine(
  shop: AppContext,
  variant: VariantId,
  metadata?: Metadata,
  known?: KnownFields,
): FieldProblem[] {
  const offered = listLineFields(shop, variant, known)
  return offered === null ? [] : checkFields(shop, 'line', metadata, offered)
}

/**
 * Validates the custom fields of the line that a cart change may create. The checkout validates all lines
 * again.
 */
export function checkChange(shop: AppContext, change: CartChange): FieldProblem[] {
  if (!hasLineFields(shop) || !('quantity' in change)) return []
  if ('variant' in change) return checkLine(shop, change.variant, change.metadata)
  // Resolve the SKU or item id to a variant. The id of an existing line with metadata matches no variant, so
  // `checkLine` reports nothing for it. That is safe, because such a change can't create a line.
  const name = 'sku' in change ? change.sku : change.item
  const named = shop.node.catalog.variantsBySku(name as Sku, variantsPerSkuMax)
  const variant = named.find((variant) => variant.status === 'active')?.id ?? (name as VariantId)
  return checkLine(shop, variant, 'sku' in change ? change.metadata : undefined)
}

/**
 * Throws if there are any `problems`. `prefix` is the path, in the request, of the object that has the
 * metadata.
 * @throws `invalid-request`
 */
export function requireFields(problems: readonly FieldProblem[], prefix = ''): void {
  if (problems.length === 0) return
  const errors = problems.map(({ key, text }) => ({ path: `${prefix}metadata.${key}`, message: text }))
  throw invalidRequest(problems[0]!.message, errors)
}
