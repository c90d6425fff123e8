/**
 * Implements `souk.lineFields` and `souk.checkoutFields`, with which an extension asks shoppers for extra
 * input on a product page or at the checkout.
 */

import { html } from 'hono/html'
import { z } from 'zod'
import type { AppContext, SharedContext } from '#http/core/context.ts'
import { inLanguage } from '#http/core/languages.ts'
import type { Fill } from '#http/core/slots.ts'
import { checkable, field as fieldHtml, fieldError, type FormState } from '#http/core/ui/forms/fields.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { readDay } from '#http/core/values/dates.ts'
import { declaredFields, toControlName, type DeclaredField } from '#http/shop/carts/fields.ts'
import { productInputs } from '#http/shop/catalog/slots.ts'
import type { Field, Shop, ShopperFields, Souk } from '#node/extension.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import { metadataKeyLengthMax, metadataValueLengthMax } from '#util/metadata.ts'
import { parse, requireSync } from './content.ts'
import { lengthsMax, shopperFieldsSchema, toSchema } from './fields.ts'
import { functionSchema } from './routes.ts'
import type { Scope } from './scope.ts'
import { toLines, toProduct } from './shop.ts'
import { createPartGuard } from './slots.ts'
import { declareTexts, translateForShopper } from './texts.ts'

type ShopperField = ShopperFields[string]

/**
 * The most fields that one extension may declare. Values are stored as metadata, whose limit of 50 keys all
 * extensions share.
 */
const fieldsMax = 20

function controlHtml(i18n: I18n, form: FormState, name: string, field: ShopperField): Html {
  const label = translateForShopper(i18n, field.label)
  const hint = translateForShopper(i18n, field.hint ?? '')
  if (field.type === 'boolean') {
    const box = checkable('checkbox', name, ['true', label, hint], form.typed[name] === 'true')
    return html`${box}${fieldError(`${name}-error`, form.errors?.[name])}`
  }
  const spec = { name, label, hint, isOptional: field.isOptional === true }
  switch (field.type) {
    case 'text': {
      const { lengthMax = lengthsMax.text, isMultiline = false } = field
      return fieldHtml(form, { ...spec, lengthMax, ...(isMultiline && { rows: 3 }) })
    }
    case 'number': {
      const attributes = html`min="${field.min}" max="${field.max}" step="${field.isWhole ? 1 : 'any'}"`
      return fieldHtml(form, { ...spec, type: 'number', attributes })
    }
    case 'choice': {
      const choices = Object.entries(field.choices).map(
        ([value, text]) => [value, translateForShopper(i18n, text)] as const,
      )
      return fieldHtml(form, { ...spec, choices: [['', ''], ...choices] })
    }
    case 'day':
      return fieldHtml(form, { ...spec, type: 'date' })
    case 'email':
      return fieldHtml(form, { ...spec, type: 'email' })
  }
}

/** Returns the schema of a field's value in its stored form. Metadata values are always strings. */
function toValueSchema(field: ShopperField): z.ZodType {
  if (field.type === 'boolean') return z.literal('true')
  const schema = toSchema(field as Field, 'write')
  if (field.type === 'day') return schema.refine((value) => readDay(String(value)) === value)
  if (field.type !== 'number') return schema
  return z
    .string()
    .regex(/^-?\d+(\.\d+)?$/)
    .refine((value) => schema.safeParse(Number(value)).success)
}

function toDeclared(key: string, field: ShopperField): DeclaredField {
  const schema = toValueSchema(field)
  const length = field.type === 'text' ? (field.lengthMax ?? lengthsMax.text) : metadataValueLengthMax
  const isValid = (value: string): boolean => schema.safeParse(value).success
  return {
    key,
    isRequired: field.type === 'boolean' ? field.isRequired === true : !field.isOptional,
    isFreeText: field.type === 'text' || field.type === 'email',
    label: (i18n) => translateForShopper(i18n, field.label),
    format(i18n, value) {
      // Show an invalid value as it is. An old order may hold a value from an earlier declaration of the
      // field.
      if (!isValid(value)) return value
      if (field.type === 'boolean') return i18n.t('cart.field.yes')
      if (field.type === 'choice') return translateForShopper(i18n, field.choices[value]!)
      if (field.type !== 'day') return value
      return new Date(value).toLocaleDateString(i18n.locales, { dateStyle: 'long', timeZone: 'UTC' })
    },
    check(i18n, value) {
      if (value.length > length) return i18n.t('address.tooLong', { length })
      return isValid(value) ? null : i18n.t('cart.field.invalid')
    },
    render: (i18n, form) => controlHtml(i18n, form, toControlName(key), field),
  }
}

/**
 * Returns the functions `souk.lineFields` and `souk.checkoutFields`. They append their slot fills to `fills`.
 */
export function createFieldDeclarers(
  scope: Scope,
  fills: Fill[],
): Pick<Souk, 'lineFields' | 'checkoutFields'> {
  const keys = new Set<string>()
  const declare = (what: string, given: unknown, condition: unknown) => {
    parse(what, functionSchema, condition)
    const fields = Object.entries(parse(what, shopperFieldsSchema, given)).map(([name, field]) => {
      const key = `${scope.name}.${name}`
      if (key.length > metadataKeyLengthMax)
        throw new Error(`the key ${key} has over ${metadataKeyLengthMax} characters`)
      if (keys.has(key)) throw new Error(`the field ${name} is declared twice`)
      if (keys.add(key).size > fieldsMax) throw new Error(`an extension has at most ${fieldsMax} fields`)
      const choices = field.type === 'choice' ? Object.values(field.choices) : []
      fills.push(declareTexts([field.label, field.hint ?? [], choices].flat()))
      return toDeclared(key, field)
    })
    const guard = createPartGuard(scope, `the condition of ${what}`)
    // If the extension's condition throws, or is skipped for being too slow, treat it as true. The shopper is
    // then asked for the fields, so that no order lacks a required field.
    const holds = (shared: SharedContext, ask: (shop: Shop, app: AppContext) => unknown): boolean =>
      guard.run(shared, (shop, app) => Boolean(requireSync('appliesTo', ask(shop, app)))) ?? true
    return { fields, holds }
  }
  return {
    lineFields(given, condition = () => true) {
      const { fields, holds } = declare('lineFields', given, condition)
      const appliesTo = (shared: SharedContext, product: Product): boolean =>
        // Pass the untranslated product, so that a product has the same fields in every language.
        holds(shared, (shop, app) => condition(shop, toProduct(inLanguage(app, null), product)))
      const inputs = productInputs.fill({
        render(shared, { product, typed }) {
          if (!appliesTo(shared, product)) return ''
          const form = { typed, optional: shared.i18n.t('address.optional') }
          // `hx-morph-skip` preserves what the shopper has typed when choosing another variant updates the
          // page.
          return html`<div id="fields-${fields[0]?.key}" hx-morph-skip>
            ${fields.map(({ render }) => render(shared.i18n, form))}
          </div>`
        },
      })
      // A line is tested with its whole product, so that it has the fields that the product's page shows.
      const line = declaredFields.line.fill({
        fields,
        appliesTo: (app, { handle }) => appliesTo(app, app.node.catalog.product(handle)!),
      })
      fills.push(line, inputs)
    },
    checkoutFields(given, condition = () => true) {
      const { fields, holds } = declare('checkoutFields', given, condition)
      fills.push(
        declaredFields.checkout.fill({
          fields,
          appliesTo: (app, { items }) =>
            holds(app, (shop) => condition(shop, toLines(app, scope.name, items))),
        }),
      )
    },
  }
}
