import { randomUUID } from 'node:crypto'
import { html } from 'hono/html'
import { productStatusSchema } from '../../../../../node/shop/catalog/product.ts'
import type { Handle } from '../../../../../node/util/ids.ts'
import type { AppContext } from '../../../../core/context.ts'
import { capitalize } from '../../../../core/ui/admin-components.ts'
import { hidden } from '../../../../core/ui/components.ts'
import { plainText } from '../../../../core/ui/description/plain-text.ts'
import { slugify } from '../../../../core/ui/format.ts'
import type { Errors, FormValues } from '../../../../core/ui/forms/fields.ts'
import { getAmountFormat } from '../../../../core/ui/forms/numbers.ts'
import type { Html } from '../../../../core/ui/layouts/layout.ts'
import { imageSection } from '../../../images/admin/section.ts'
import { productHref } from '../history.ts'
import type { Draft, ProductTexts } from './draft.ts'
import type { Source } from './editing.ts'
import { areaField, selectField, textField } from './inputs.ts'
import { optionsSection } from './options-section.ts'
import { selectPage } from './paging.ts'
import { encodeState } from './submission.ts'
import { variantsSection } from './variants-section.ts'

/** The path of the form for a new product. */
export const newPath = '/admin/new'

/** The content of a product form. */
export type FormContent = {
  readonly source: Source
  readonly draft: Draft
  readonly errors?: Errors
  /** What the last step changed among the variants. */
  readonly summary?: string
  /** The submitted inputs, if the step failed. */
  readonly unapplied?: FormValues
  readonly canWrite?: boolean
}

type Texts = { readonly texts: ProductTexts; readonly errors: Errors }

function text({ texts, errors }: Texts, name: keyof ProductTexts, label: string, more = '', hint = ''): Html {
  return textField(errors, { name, label, value: texts[name], more, hint })
}

/** Renders the SEO inputs below the search result that they produce. The script keeps the result current. */
function seoSection(shop: AppContext, handle: Handle | null, fields: Texts): Html {
  const { title, description, seoTitle, seoDescription } = fields.texts
  const slug = handle ?? (fields.texts.handle || slugify(title))
  return html`<section class="box" id="seo">
    <h2>Search engine listing</h2>
    <div class="search-result">
      <small>${shop.publicUrl ?? ''}/products/<span data-shows="handle">${slug}</span></small>
      <strong data-shows="title">${seoTitle || title}</strong>
      <span data-shows="description">${seoDescription || plainText(description)}</span>
    </div>
    ${text(fields, 'seoTitle', 'SEO title', '', 'About 60 characters are shown. If empty, the title is used.')}
    ${areaField(fields.errors, {
      name: 'seoDescription',
      label: 'SEO description',
      value: seoDescription,
      more: 'rows="3"',
      hint: 'About 160 characters are shown. If empty, the description is used.',
    })}
    ${handle === null ? text(fields, 'handle', 'URL handle', 'placeholder="Generated from the title"') : ''}
  </section>`
}

function organizationSection(shop: AppContext, fields: Texts): Html {
  const statuses = productStatusSchema.options.map((name) => [name, capitalize(name)] as const)
  const categories = shop.node.search.categories().map(({ name }) => html`<option value="${name}"></option>`)
  return html`<section class="box">
    ${selectField(fields.errors, { name: 'status', label: 'Status', value: fields.texts.status }, statuses)}
    ${text(fields, 'category', 'Category', 'maxlength="255" list="categories" autocomplete="off"')}
    <datalist id="categories">${categories}</datalist>
    ${text(fields, 'vendor', 'Vendor', 'maxlength="255"')}
    ${text(fields, 'tags', 'Tags, separated by commas')}
  </section>`
}

/** Renders the form of the product `handle`, or of a new product. `aside` is shown beside the inputs. */
export function productForm(
  shop: AppContext,
  handle: Handle | null,
  content: FormContent,
  aside: Html | '' = '',
): Html {
  const { source, errors = {}, summary = '', unapplied = {}, canWrite = true } = content
  const page = selectPage(content.draft)
  const draft = { ...content.draft, page: page.page }
  const fields = { texts: draft.texts, errors }
  const action = handle === null ? newPath : productHref(handle)
  const currency = getAmountFormat(shop)
  const taxClasses = shop.node.quotes.taxClasses()
  const section = {
    ...page,
    draft,
    errors,
    action,
    currency,
    i18n: shop.i18n,
    taxClasses,
    summary,
    unapplied,
    canWrite,
  }
  const baseVersion = source.version?.toString()
  const state = encodeState(draft, source.stored)
  const isUnsaved = canWrite && content.draft !== source.stored
  const hint =
    'Use HTML or plain text: a blank line starts a paragraph, - starts a list item, and **text** is bold.'
  const description = { name: 'description', label: 'Description', value: draft.texts.description, hint }
  return html`<form method="post" action="${action}" class="product-edit" data-unsaved="${isUnsaved}">
    ${hidden({ key: randomUUID(), baseVersion, from: source.copyOf ?? '', state })}
    <div class="actions">
      <button>Save</button>
      <button
        class="secondary outline"
        formaction="${productHref(handle ?? '-')}/preview"
        formtarget="_blank"
        formnovalidate
      >
        Preview
      </button>
    </div>
    <div class="columns">
      <div>
        <section class="box">
          ${text(fields, 'title', 'Title', 'required maxlength="500"')}
          ${areaField(errors, { ...description, more: 'rows="8" class="rich"' })}
        </section>
        ${optionsSection(section)} ${variantsSection(section)} ${seoSection(shop, handle, fields)}
      </div>
      <div>${organizationSection(shop, fields)} ${aside} ${imageSection(draft.images, errors['images'])}</div>
    </div>
  </form>`
}
