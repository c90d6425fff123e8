/** The inputs for a list of attributes, in the form of a product or a vendor. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { toSentence } from '#http/core/ui/admin-components.ts'
import { finePrint, hidden } from '#http/core/ui/components.ts'
import {
  type Content,
  datalist,
  field,
  fieldError,
  type Field,
  type FormValues,
} from '#http/core/ui/forms/fields.ts'
import { checkPositions, moveToPositions, readTrimmed } from '#http/core/ui/forms/form-input.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import {
  attributesMax,
  checkAttributes,
  splitLines,
  toNameKey,
  type Attribute,
} from '#node/shop/catalog/attributes.ts'

/** How many empty rows follow the attributes. CSS shows each of them once the row above has a name. */
const spareRowsCount = 10

/** Returns the texts of the inputs for these attributes. */
export function formatAttributes(attributes: readonly Attribute[]): FormValues {
  return Object.fromEntries(
    attributes.flatMap(({ name, values }, row) => [
      [`attribute.${row}.name`, name],
      [`attribute.${row}.values`, values.join('\n')],
    ]),
  )
}

/**
 * Returns the attributes in a submitted form, without validating them. A row whose values were deleted is
 * left out. A name that was typed without a value stays, so that validation reports it.
 */
export function readAttributes(form: FormValues): Attribute[] {
  const read = (row: number, part: string): string => readTrimmed(form, `attribute.${row}.${part}`)
  const rows = Array.from({ length: attributesMax + 2 * spareRowsCount }, (_, row) => ({
    name: read(row, 'name'),
    values: splitLines(`${read(row, 'values')}\n${read(row, 'added')}`),
    isTyped: !['', read(row, 'shown')].includes(read(row, 'name')),
  }))
  return moveToPositions(rows, (row) => read(row, 'position'))
    .filter(({ values, isTyped }) => values.length > 0 || isTyped)
    .map(({ name, values }) => ({ name, values }))
}

/** Returns why the position of an attribute can't be read, or undefined if all can. */
export function describePositionError(form: FormValues): string | undefined {
  return Object.values(checkPositions(form, /^attribute\.\d+\.position$/))[0]
}

/** Returns why attributes are invalid, in the admin's language, or undefined if they are valid. */
export function describeAttributeError(attributes: readonly Attribute[]): string | undefined {
  const empty = attributes.find(({ values }) => values.length === 0)
  if (empty) return t('Enter a value for “{name}”, or delete that name.', { name: empty.name })
  const reason = checkAttributes(attributes)
  return reason === null ? undefined : toSentence(reason)
}

/**
 * Renders a row of inputs for each attribute, and empty rows. The inputs suggest the names and values in use.
 */
export function attributeInputs(shop: AppContext, attributes: readonly Attribute[], error?: string): Content {
  const used = shop.node.search.listUsed('attributes')
  const form = { typed: formatAttributes(attributes) }
  const placeholder = t('e.g. {example}', { example: t('Material') })
  const length = attributes.length + (attributes.length < attributesMax ? spareRowsCount : 0)
  const rows = Array.from({ length: length }, (_, row) => {
    const { name = '', values = [] } = attributes[row] ?? {}
    const input = (part: string, label: string, more: Partial<Field>): Html =>
      field(form, { name: `attribute.${row}.${part}`, label, isOptional: true, ...more })
    const known = used.findIndex((one) => toNameKey(one.name) === toNameKey(name))
    return html`<fieldset
      class="attribute-edit ${row >= attributes.length && 'spare'}"
      aria-label="${t('Attribute {number}', { number: row + 1 })}"
    >
      ${values.length > 0 && hidden({ [`attribute.${row}.shown`]: name })}
      ${input('name', t('Name'), { placeholder, attributes: html`list="attribute-names"` })}
      ${input('values', t('Values, one per line'), { rows: Math.max(1, values.length) })}
      ${input('added', t('Add a value'), { attributes: html`list="attribute-values-${known + 1}"` })}
      ${input('position', t('Position'), { type: 'number', placeholder: String(row + 1) })}
    </fieldset>`
  })
  const namesList = (id: string, items: readonly { name: string }[]): Html =>
    datalist(
      id,
      items.map(({ name }) => name),
    )
  return [
    finePrint(t('Shoppers see these on the product page. To remove an attribute, delete its values.')),
    fieldError('attributes-error', error),
    rows,
    namesList('attribute-names', used),
    datalist('attribute-values-0', []),
    used.map(({ values }, at) => namesList(`attribute-values-${at + 1}`, values)),
  ]
}
