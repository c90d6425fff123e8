/** The form of one product. Everything that was typed comes back with it, and what is wrong stands beside its field. */
import { html, raw } from 'hono/html'
import { productStatusSchema } from '../../../node/catalog/product.ts'
import type { Html } from '../../page/layout.ts'
import { hidden, select, table } from '../../page/parts.ts'
import { optionColumnsMax } from '../imports/csv/columns.ts'
import { pictureSection } from '../pictures/section.ts'
import type { Draft, Errors } from './draft.ts'
import { columnsOf, linesOf, numbers, variantsMax } from './draft.ts'

/** Empty lines for new variants, and empty rows for new options. */
const spareLines = 1
const optionsMin = 2

type Fields = { readonly draft: Draft; readonly errors: Errors }
type FormOptions = Fields & {
  readonly action: string
  readonly key: string
  readonly currency: string
  /** Where the shop's page would be shown as the form has it. */
  readonly preview: string
  readonly categories: readonly string[]
  /** More content to show beside the fields. */
  readonly aside: Html | ''
}

type Notes = { readonly attributes: Html; readonly notes: Html }

/** The error and the help text of an input. Screen readers read both with it. */
function notesOf({ errors }: Fields, name: string, help = ''): Notes {
  const error = errors[name]
  const place = name.replaceAll('.', '-')
  const ids = [error === undefined ? '' : `wrong-${place}`, help === '' ? '' : `help-${place}`].filter(
    (id) => id !== '',
  )
  const described = ids.length === 0 ? '' : `aria-describedby="${ids.join(' ')}"`
  return {
    attributes: html`${raw(`${error === undefined ? '' : 'aria-invalid="true"'} ${described}`)}`,
    notes: html`${error === undefined ? '' : html`<small class="wrong" id="wrong-${place}">${error}</small>`}
    ${help === '' ? '' : html`<small id="help-${place}">${help}</small>`}`,
  }
}

function input(fields: Fields, name: string, label: string, more = ''): Html {
  const { attributes, notes } = notesOf(fields, name)
  const value = fields.draft[name] ?? ''
  return html`<label for="${name}">${label}</label>
    <input id="${name}" name="${name}" value="${value}" ${raw(more)} ${attributes} />${notes}`
}

/** Browsers drop the first line break of a text area, so there is one more. */
function area(fields: Fields, name: string, label: string, more: string, help: string): Html {
  const { attributes, notes } = notesOf(fields, name, help)
  const value = `\n${fields.draft[name] ?? ''}`
  return html`<div class="field">
    <label for="${name}">${label}</label>
    <textarea id="${name}" name="${name}" ${raw(more)} ${attributes}>${value}</textarea>${notes}
  </div>`
}

function cell(fields: Fields, name: string, label: string, more = ''): Html {
  const { attributes, notes } = notesOf(fields, name)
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
  const used = columnsOf(fields.draft).at(-1)?.column ?? -1
  const columns = numbers(Math.min(optionColumnsMax, Math.max(optionsMin, used + 2)))
  const rows = columns.map((column) => [
    cell(fields, `option.${column}`, column === 0 ? 'Option, like Size' : 'Another option'),
    cell(fields, `values.${column}`, column === 0 ? 'Its values, like S, M, L' : 'Its values'),
  ])
  return html`${table('options-edit', [], rows)}
    <button class="secondary" name="step" value="variants" formnovalidate>Make variants from options</button>`
}

function variantsHtml(fields: Fields, currency: string): Html {
  const { draft } = fields
  const options = columnsOf(draft)
  const count = Math.max(1, (linesOf(draft).at(-1) ?? -1) + 1 + spareLines)
  const rows = numbers(Math.min(variantsMax + 1, count)).map((line) => [
    ...options.map(({ name, column }) => cell(fields, `value.${line}.${column}`, name)),
    cell(fields, `price.${line}`, 'Price', 'inputmode="decimal" class="amount"'),
    cell(fields, `sku.${line}`, 'SKU'),
    cell(fields, `name.${line}`, 'Own name', 'maxlength="500"'),
  ])
  const heads = [...options.map(({ name }) => name), `Price in ${currency}`, 'SKU', 'Name']
  return html`${table('variants-edit', heads, rows)}
    <small
      >Clear a SKU to remove the variant. Without a name of its own, a variant is called by its values.</small
    >`
}

/** A product without a version is new, and gets its address from the title unless it is given one. */
export function productForm(options: FormOptions): Html {
  const { draft, action, key, currency, preview, categories, aside } = options
  const { version, status } = draft
  const statuses = productStatusSchema.options.map((name) => [name, name] as const)
  const help = 'Plain text: an empty line begins a paragraph, lines with - make a list, **bold**. Or HTML.'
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
          ${notesOf(options, 'status').notes}
          ${input(options, 'category', 'Category', 'maxlength="255" list="categories" autocomplete="off"')}
          <datalist id="categories">
            ${categories.map((name) => html`<option value="${name}"></option>`)}
          </datalist>
          ${input(options, 'vendor', 'Vendor', 'maxlength="255"')}
          ${input(options, 'tags', 'Tags, separated by commas')}
          ${version === undefined ? input(options, 'handle', 'Name in its web address', 'placeholder="made from the title"') : ''}
        </section>
        ${pictureSection(draft['images'], draft['title'], options.errors['images'])} ${aside}
      </div>
    </div>
  </form>`
}
