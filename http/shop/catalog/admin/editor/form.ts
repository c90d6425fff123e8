import { randomUUID } from 'node:crypto'
import { html } from 'hono/html'
import { productStatusSchema } from '../../../../../node/shop/catalog/product.ts'
import type { Handle } from '../../../../../node/util/ids.ts'
import type { AppContext } from '../../../../core/context.ts'
import { capitalize } from '../../../../core/ui/admin-components.ts'
import { hidden } from '../../../../core/ui/components.ts'
import { plainText } from '../../../../core/ui/description/plain-text.ts'
import { slugify } from '../../../../core/ui/format.ts'
import { type Errors, type FormValues, type Field, richTextHint } from '../../../../core/ui/forms/fields.ts'
import { getAmountFormat } from '../../../../core/ui/forms/numbers.ts'
import type { Html } from '../../../../core/ui/layouts/layout.ts'
import { imageSection } from '../../../images/admin/section.ts'
import { productHref } from '../../paths.ts'
import type { Draft, ProductTexts } from './draft.ts'
import type { Source } from './editing.ts'
import { draftField } from './inputs.ts'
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

function text(
  { texts, errors }: Texts,
  name: keyof ProductTexts,
  label: string,
  more?: Partial<Field>,
): Html {
  return draftField(errors, name, label, texts[name], more)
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
    ${text(fields, 'seoTitle', 'SEO title', { hint: 'About 60 characters are shown. If empty, the title is used.' })}
    ${text(fields, 'seoDescription', 'SEO description', { rows: 3, hint: 'About 160 characters are shown. If empty, the description is used.' })}
    ${handle === null ? text(fields, 'handle', 'URL handle', { placeholder: 'Generated from the title' }) : ''}
  </section>`
}

function organizationSection(shop: AppContext, fields: Texts): Html {
  const statuses = productStatusSchema.options.map((name) => [name, capitalize(name)] as const)
  const categories = shop.node.search.categories().map(({ name }) => name)
  return html`<section class="box">
    ${text(fields, 'status', 'Status', { choices: statuses })}
    ${text(fields, 'category', 'Category', { lengthMax: 255, suggestions: categories })}
    ${text(fields, 'vendor', 'Vendor', { lengthMax: 255 })}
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
          ${text(fields, 'title', 'Title', { isOptional: false, lengthMax: 500 })}
          ${text(fields, 'description', 'Description', { rows: 8, isRich: true, hint: richTextHint })}
        </section>
        ${optionsSection(section)} ${variantsSection(section)} ${seoSection(shop, handle, fields)}
      </div>
      <div>${organizationSection(shop, fields)} ${aside} ${imageSection(draft.images, errors['images'])}</div>
    </div>
  </form>`
}
