import { html, raw } from 'hono/html'
import { productStatusSchema } from '../../../node/shop/catalog/product.ts'
import { variantsMax } from '../../../node/shop/catalog/variant.ts'
import { optionColumnsMax } from '../../import-export/csv/columns.ts'
import { hidden, select, table } from '../../ui/components.ts'
import type { Errors } from '../../ui/fields.ts'
import type { Html } from '../../ui/layout.ts'
import { imageSection } from '../images/section.ts'
import { readOptionColumns, findVariantRows, range, type Draft } from './draft.ts'

/** The number of empty rows for new variants. */
const spareLines = 1
const optionsMin = 2

type Fields = { readonly draft: Draft; readonly errors: Errors }
type FormOptions = Fields & {
  readonly action: string
  readonly key: string
  readonly currency: string
  /** The URL that previews the unsaved form as a storefront page. */
  readonly preview: string
  readonly categories: readonly string[]
}

/** Returns an input's error and help text, and the ARIA attributes that link the input to them. */
function fieldNotes({ errors }: Fields, name: string, help = ''): { attributes: Html; notes: Html } {
  const error = errors[name]
  const idSuffix = name.replaceAll('.', '-')
  const ids = [error === undefined ? '' : `error-${idSuffix}`, help === '' ? '' : `help-${idSuffix}`].filter(
    (id) => id !== '',
  )
  const described = ids.length === 0 ? '' : `aria-describedby="${ids.join(' ')}"`
  return {
    attributes: html`${raw(`${error === undefined ? '' : 'aria-invalid="true"'} ${described}`)}`,
    notes: html`${error === undefined ? '' : html`<small class="error" id="error-${idSuffix}">${error}</small>`}
    ${help === '' ? '' : html`<small id="help-${idSuffix}">${help}</small>`}`,
  }
}

function input(fields: Fields, name: string, label: string, more = ''): Html {
  const { attributes, notes } = fieldNotes(fields, name)
  const value = fields.draft[name] ?? ''
  return html`<label for="${name}">${label}</label>
    <input id="${name}" name="${name}" value="${value}" ${raw(more)} ${attributes} />${notes}`
}

/**
 * Renders a textarea field. The value gets a leading newline, because HTML parsers drop the first newline in a
 * `<textarea>`.
 */
function area(fields: Fields, name: string, label: string, more: string, help: string): Html {
  const { attributes, notes } = fieldNotes(fields, name, help)
  const value = `\n${fields.draft[name] ?? ''}`
  return html`<div class="field">
    <label for="${name}">${label}</label>
    <textarea id="${name}" name="${name}" ${raw(more)} ${attributes}>${value}</textarea>${notes}
  </div>`
}

function cell(fields: Fields, name: string, label: string, more = ''): Html {
  const { attributes, notes } = fieldNotes(fields, name)
  const value = fields.draft[name] ?? ''
  return html`<input
      name="${name}"
      value="${value}"
      aria-label="${label}"
      placeholder="${label}"
      ${raw(more)}
      ${attributes}
    />${notes}`
}

function optionsHtml(fields: Fields): Html {
  const used = readOptionColumns(fields.draft).at(-1)?.column ?? -1
  const columns = range(Math.min(optionColumnsMax, Math.max(optionsMin, used + 2)))
  const rows = columns.map((column) => [
    cell(fields, `option.${column}`, column === 0 ? 'Option name, e.g. Size' : 'Option name'),
    cell(fields, `values.${column}`, column === 0 ? 'Values, e.g. S, M, L' : 'Values'),
  ])
  return html`${table('options-edit', [], rows)}
    <button class="secondary" name="step" value="variants" formnovalidate>Generate variants</button>`
}

function variantsHtml(fields: Fields, currency: string): Html {
  const { draft } = fields
  const options = readOptionColumns(draft)
  const count = Math.max(1, (findVariantRows(draft).at(-1) ?? -1) + 1 + spareLines)
  const rows = range(Math.min(variantsMax + 1, count)).map((line) => [
    ...options.map(({ name, column }) => cell(fields, `value.${line}.${column}`, name)),
    cell(fields, `price.${line}`, 'Price', 'inputmode="decimal" class="amount"'),
    html`${hidden({ [`id.${line}`]: draft[`id.${line}`] })}${cell(fields, `sku.${line}`, 'SKU')}`,
    cell(fields, `name.${line}`, 'Custom name', 'maxlength="500"'),
  ])
  const heads = [...options.map(({ name }) => name), `Price in ${currency}`, 'SKU', 'Name']
  return html`${table('variants-edit', heads, rows)}
    <small
      >Clear the price and the SKU to remove a variant. Variants without a custom name are named after their
      option values.</small
    >`
}

/** Renders the product form with its values and errors. A new product (no `version`) also gets a handle input. */
export function productForm(options: FormOptions): Html {
  const { draft, action, key, currency, preview, categories } = options
  const { version, status } = draft
  const statuses = productStatusSchema.options.map((name) => [name, name] as const)
  const help =
    'Use HTML or plain text: a blank line starts a paragraph, - starts a list item, and **text** is bold.'
  return html`<form method="post" action="${action}" class="product-edit">
    ${hidden({ key, version })}
    <div class="actions">
      <button>Save</button>
      <button class="secondary outline" formaction="${preview}" formtarget="_blank" formnovalidate>
        Preview
      </button>
    </div>
    <div class="columns">
      <div>
        <section class="box">
          ${input(options, 'title', 'Title', 'required maxlength="500"')}
          ${area(options, 'description', 'Description', 'rows="8" class="rich"', help)}
        </section>
        <section class="box">
          <h2>Options and variants</h2>
          ${optionsHtml(options)} ${variantsHtml(options, currency)}
        </section>
      </div>
      <div>
        <section class="box">
          <label>Status ${select('status', 'Status', statuses, status)}</label>
          ${fieldNotes(options, 'status').notes}
          ${input(options, 'category', 'Category', 'maxlength="255" list="categories" autocomplete="off"')}
          <datalist id="categories">
            ${categories.map((name) => html`<option value="${name}"></option>`)}
          </datalist>
          ${input(options, 'vendor', 'Vendor', 'maxlength="255"')}
          ${input(options, 'tags', 'Tags, separated by commas')}
          ${version === undefined ? input(options, 'handle', 'URL handle', 'placeholder="Generated from the title"') : ''}
        </section>
        ${imageSection(draft['images'], options.errors['images'])}
      </div>
    </div>
  </form>`
}
