/** Derives the schemas and the inputs of the fields that an extension declares. */

import { mapValues } from 'es-toolkit/object'
import { html } from 'hono/html'
import { z } from 'zod'
import type { AppContext } from '#http/core/context.ts'
import { emailField } from '#http/core/routes/request-schemas.ts'
import { hidden } from '#http/core/ui/components.ts'
import { checkbox, field as fieldHtml } from '#http/core/ui/forms/fields.ts'
import { Input, Invalid, type Inputs } from '#http/core/ui/forms/input.ts'
import type { InputOptions, InputTypes } from '#http/core/ui/forms/inputs.ts'
import { describeRefusal, formatDecimal, toWritten } from '#http/core/ui/forms/numbers.ts'
import { getAdminLanguage, t } from '#http/core/ui/i18n/admin.ts'
import { productImage } from '#http/core/ui/image.ts'
import { isRefusal, readNumber, toNumber } from '#http/core/values/numbers.ts'
import { productsInput } from '#http/shop/catalog/admin/products-input.ts'
import { imageTypes, uploadFile } from '#http/shop/images/uploads.ts'
import type { Field, Fields, ShopperFields } from '#node/extension.ts'
import { toComparableEmail } from '#util/email.ts'
import { text } from '#util/id-schemas.ts'
import { parseImageUrl } from '#util/image.ts'
import { metadataValueLengthMax } from '#util/metadata.ts'
import { textSchema, translate } from './content.ts'

/** The default length limits of fields, in characters. */
export const lengthsMax = { text: 255, handle: 100, richText: 100_000 }
const productsMax = 1_000
const handlePattern = /^[a-z0-9]+(-[a-z0-9]+)*$/

const labels = { label: textSchema, hint: textSchema.optional() }
const optional = { ...labels, isOptional: z.boolean().optional() }
const fieldSchema = z.discriminatedUnion('type', [
  z.strictObject({
    ...optional,
    type: z.literal('text'),
    lengthMax: z.int().min(1).max(lengthsMax.richText).optional(),
    isMultiline: z.boolean().optional(),
  }),
  z.strictObject({
    ...optional,
    type: z.literal('number'),
    min: z.number().optional(),
    max: z.number().optional(),
    isWhole: z.boolean().optional(),
  }),
  z.strictObject({
    ...optional,
    type: z.literal('choice'),
    choices: z.record(z.string().min(1), textSchema),
  }),
  z.strictObject({ ...optional, type: z.enum(['handle', 'day', 'image', 'email']) }),
  z.strictObject({ ...labels, type: z.enum(['boolean', 'richText', 'products']) }),
])
const nameSchema = z.string().regex(/^[a-z][a-zA-Z0-9]{0,39}$/)
/** The names of the controls that every admin form has. */
const reservedNames = ['revision', 'remove']

/** Validates the declaration of fields. */
export const fieldsSchema = z
  .record(nameSchema, fieldSchema, {
    error: ({ code }) =>
      code === 'invalid_key' ? 'a name such as postalCode, of letters and digits' : undefined,
  })
  .refine((fields) => !reservedNames.some((name) => name in fields), 'no field is named revision or remove')
  .refine(
    (fields) => Object.values(fields).filter(({ type }) => type === 'products').length <= 1,
    'only one field has the type products',
  ) as z.ZodType<Fields>

const [textField, numberField, choiceField] = fieldSchema.options
/** Validates the declaration of fields that a shopper fills in. */
export const shopperFieldsSchema = z.record(
  nameSchema,
  z.discriminatedUnion('type', [
    textField.extend({ lengthMax: z.int().min(1).max(metadataValueLengthMax).optional() }),
    numberField,
    choiceField,
    z.strictObject({ ...optional, type: z.enum(['day', 'email']) }),
    z.strictObject({ ...labels, type: z.literal('boolean'), isRequired: z.boolean().optional() }),
  ]),
) as z.ZodType<ShopperFields>

/**
 * Returns two schemas for a field: one that checks only its type, for reads, and one that also checks its
 * limits, for writes. A field without limits has only the first.
 */
function toSchemas(field: Field): [typed: z.ZodType, limited?: z.ZodType] {
  switch (field.type) {
    case 'text':
      return [
        z.string(),
        text()
          .min(1)
          .max(field.lengthMax ?? lengthsMax.text),
      ]
    case 'handle':
      return [z.string(), text().max(lengthsMax.handle).regex(handlePattern)]
    case 'number': {
      const { min = -Number.MAX_SAFE_INTEGER, max = Number.MAX_SAFE_INTEGER, isWhole = false } = field
      return [z.number(), (isWhole ? z.int() : z.number()).min(min).max(max)]
    }
    case 'email':
      return [z.string(), emailField.transform(toComparableEmail)]
    case 'day':
      return [z.iso.date()]
    case 'choice':
      return [z.enum(Object.keys(field.choices))]
    case 'image':
      return [z.string(), text().refine((src) => parseImageUrl(src) !== null)]
    case 'boolean':
      return [z.boolean().default(false)]
    // For `richText` and `products`, only the read schema has a default. A record that comes from a list
    // lacks these fields. If the write schema had a default, writing such a record back would silently empty
    // them.
    case 'richText':
      return [z.string().default(''), text().max(lengthsMax.richText)]
    case 'products':
      return [z.array(z.string()).default([]), z.array(text().min(1).max(255)).max(productsMax)]
  }
}

function isOptional(field: Field): boolean {
  return 'isOptional' in field && field.isOptional
}

/**
 * Returns a field's schema. Reads check only the type, so that lowering a limit does not hide records that
 * are already stored.
 */
export function toSchema(field: Field, use: 'read' | 'write'): z.ZodType {
  const [typed, limited = typed] = toSchemas(field)
  const schema = use === 'read' ? typed : limited
  return isOptional(field) ? schema.nullable().default(null) : schema
}

/**
 * Returns the stored values that match the types of their fields. Any other value becomes undefined, so the
 * form shows an empty input.
 */
export function pickReadable(fields: Fields, value: object): Record<string, unknown> {
  return mapValues(fields, (field, name) => toSchema(field, 'read').safeParse(Reflect.get(value, name)).data)
}

function imageInput(shop: AppContext, name: string, label: string, options: InputOptions, field: Field) {
  const srcName = `${name}.src`
  const removal = `${name}.remove`
  const attributes = html`accept="${imageTypes.join()}"`
  return new Input<string | null>({
    format: (src) => ({ [srcName]: src ?? '' }),
    // Store the uploaded file at once, so that it need not be uploaded again if another field has an error.
    upload: async (file) => ({ [srcName]: (await uploadFile(shop, file)).src, [removal]: '' }),
    parse(typed) {
      const src = typed[removal] ? '' : (typed[srcName] ?? '')
      if (parseImageUrl(src) !== null) return src
      return src === '' && isOptional(field) ? null : new Invalid(t('Choose an image.'))
    },
    render(form) {
      const src = form.typed[srcName] ?? ''
      const remove = isOptional(field) ? checkbox(form, removal, t('Remove image')) : ''
      const current = html`<div class="cover row">
        ${hidden({ [srcName]: src })} ${productImage(src, t('Current image'))} ${remove}
      </div>`
      // Never mark the file input as `required`, because the record may already have an image.
      const control = { ...options, name, label, type: 'file', isOptional: true, attributes } as const
      return [
        fieldHtml(form, { ...control, ...(!isOptional(field) && { marker: '' }) }),
        parseImageUrl(src) === null ? '' : current,
      ]
    },
  })
}

/**
 * Returns the input for an extension's number field. Unlike Souk's own numeric inputs, it allows negative
 * numbers and any number of decimals, as a longitude needs.
 */
function numberInput(typed: Input<string>, locale: string, field: Field & { type: 'number' }) {
  const { min = -Number.MAX_SAFE_INTEGER, max = Number.MAX_SAFE_INTEGER } = field
  const parse = (given: string): number | Invalid => {
    const number = readNumber(toWritten(given, locale))
    const expected = t('Enter a number, without a unit or symbol.')
    if (isRefusal(number)) return new Invalid(describeRefusal(number, given, locale, expected))
    if (number.unit !== '') return new Invalid(expected)
    const value = toNumber(number)
    if (field.isWhole && !Number.isInteger(value)) return new Invalid(t('Enter a whole number.'))
    if (value > max) return new Invalid(t('Must be at most {max}.', { max: String(max) }))
    return value < min ? new Invalid(t('Must be at least {min}.', { min: String(min) })) : value
  }
  const plain = new Intl.NumberFormat('en', { useGrouping: false, maximumFractionDigits: 20 })
  return typed.convert(parse, (value) => formatDecimal(plain.format(value), locale))
}

function toInput(input: InputTypes, shop: AppContext, field: Field, name: string, stored: unknown) {
  const language = getAdminLanguage()
  const label = translate(field.label, language)
  const options = field.hint === undefined ? {} : { hint: translate(field.hint, language) }
  const orNull = <Value>(required: Input<Value>) => (isOptional(field) ? required.optional() : required)
  switch (field.type) {
    case 'text': {
      const { lengthMax = lengthsMax.text, isMultiline = false } = field
      return orNull(input.text(label, { ...options, lengthMax, ...(isMultiline && { rows: 4 }) }))
    }
    case 'handle': {
      const check = (handle: string) =>
        handlePattern.test(handle)
          ? handle
          : new Invalid(t('Use only lowercase letters, digits and hyphens.'))
      return orNull(input.text(label, { ...options, lengthMax: lengthsMax.handle }).refine(check))
    }
    case 'number':
      return orNull(numberInput(input.text(label, { ...options, lengthMax: 40 }), shop.i18n.locale, field))
    case 'email':
      return orNull(input.email(label, options))
    case 'day':
      return orNull(input.day(label, options))
    case 'choice': {
      const choices = Object.entries(field.choices).map(
        ([value, own]) => [value, translate(own, language)] as const,
      )
      const select = input.text(label, { ...options, choices: [['', ''], ...choices] })
      const check = (value: string) =>
        Object.hasOwn(field.choices, value) ? value : new Invalid(t('Choose an option.'))
      return orNull(select.refine(check))
    }
    case 'image':
      return imageInput(shop, name, label, options, field)
    case 'boolean':
      return input.checkbox(label, options)
    case 'richText':
      return input.richText(label, stored as string | undefined, {
        ...options,
        lengthMax: lengthsMax.richText,
      })
    case 'products':
      return productsInput(shop, { countMax: productsMax, kept: stored as string[], label, ...options })
  }
}

/** Returns the inputs of a form. `stored` is the result of `pickReadable`. */
export function toInputs(input: InputTypes, shop: AppContext, fields: Fields, stored: object = {}): Inputs {
  return mapValues(fields, (field, name) => toInput(input, shop, field, name, Reflect.get(stored, name)))
}
