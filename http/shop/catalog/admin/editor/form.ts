import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { actionBar, hiddenWithKey, submitButton } from '#http/core/ui/components.ts'
import { plainText } from '#http/core/ui/description/plain-text.ts'
import { getSlugSpellings, slugify } from '#http/core/ui/format.ts'
import { untitledSection, type Choice, type Field, richTextHint } from '#http/core/ui/forms/fields.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { attributeInputs } from '#http/shop/catalog/admin/attribute-inputs.ts'
import { listStatusChoices } from '#http/shop/catalog/admin/status.ts'
import { productHref } from '#http/shop/catalog/paths.ts'
import { imageSection } from '#http/shop/images/admin/section.ts'
import { giftCardSetting } from '#node/shop/catalog/gift-cards.ts'
import type { Handle } from '#util/ids.ts'
import type { ProductTexts } from './draft.ts'
import { draftField, metadataField, type Section, type FormContent } from './inputs.ts'
import { optionsSection } from './options-section.ts'
import { selectPage } from './paging.ts'
import { encodeState } from './submission.ts'
import { variantsSection } from './variants-section.ts'

/** The path of the form for a new product. */
export const newPath = '/admin/new'

function text(form: Section, name: keyof ProductTexts, label: string, more?: Partial<Field>): Html {
  return draftField(form.errors, name, label, form.draft.texts[name], more)
}

/**
 * Renders the SEO inputs, below a preview of the search engine result. The form's script updates the preview
 * as staff type.
 */
function seoSection(form: Section, handle: Handle | null): Html {
  const { title, description, seoTitle, seoDescription } = form.draft.texts
  const { locale } = form.shop.branding.brand
  const slug = form.draft.texts.handle || (handle ?? slugify(title, locale))
  const titleHint = t('About 60 characters are shown. If empty, the title is used.')
  const descriptionHint = t('About 160 characters are shown. If empty, the description is used.')
  const handleOptions =
    handle === null
      ? { placeholder: t('Generated from the title') }
      : { placeholder: handle, hint: t('If you change it, the old URL redirects to the new one.') }
  return html`<section class="box" id="seo" data-spellings="${JSON.stringify(getSlugSpellings(locale))}">
    <h2>${t('Search engine listing')}</h2>
    <div class="search-result">
      <small class="truncated"
        >${form.shop.publicUrl}/products/<span data-shows="handle">${slug}</span></small
      >
      <strong class="truncated" data-shows="title">${seoTitle || title}</strong>
      <span data-shows="description">${seoDescription || plainText(description)}</span>
    </div>
    ${text(form, 'seoTitle', t('SEO title'), { hint: titleHint })}
    ${text(form, 'seoDescription', t('SEO description'), { rows: 3, hint: descriptionHint })}
    ${text(form, 'handle', t('URL handle'), handleOptions)}
  </section>`
}

function organizationSection(form: Section): Html {
  const kinds: Choice[] = [
    ['false', t('Goods or a service')],
    ['true', t('Gift card')],
  ]
  const offersGiftCards =
    form.draft.texts.isGiftCard === 'true' ||
    form.shop.node.settings.read(giftCardSetting).value.isMultiPurpose
  const categories = form.shop.node.search.categories().map((category) => category.name)
  return untitledSection([
    text(form, 'status', t('Status'), { choices: listStatusChoices() }),
    offersGiftCards ? text(form, 'isGiftCard', t('Kind'), { choices: kinds }) : '',
    text(form, 'category', t('Category'), { lengthMax: 255, suggestions: categories }),
    text(form, 'vendor', t('Vendor'), { lengthMax: 255 }),
    text(form, 'tags', t('Tags, separated by commas')),
  ])
}

/**
 * Renders the form of the product `handle`, or of a new product. `sections` are extra form sections that
 * other features contribute.
 */
export function productForm(
  shop: AppContext,
  handle: Handle | null,
  content: FormContent,
  sections: readonly Html[] = [],
): Html {
  const { source, draft: given = source.stored, errors = {}, canWrite = true } = content
  const page = selectPage(given)
  const draft = { ...given, page: page.page }
  const action = handle === null ? newPath : productHref(handle)
  const form = {
    summary: '',
    unapplied: {},
    hidesCosts: false,
    ...content,
    ...page,
    shop,
    action,
    draft,
    errors,
    canWrite,
  }
  const previewButton = html`<button
    class="secondary outline"
    formaction="${productHref(handle ?? '-')}/preview"
    formtarget="_blank"
    formnovalidate
  >
    ${t('Preview')}
  </button>`
  const state = encodeState(draft, source.stored)
  const isUnsaved = canWrite && given !== source.stored
  return html`<form
    method="post"
    action="${action}"
    class="product-edit"
    data-unsaved="${String(isUnsaved)}"
    data-use-image="${t('Use {name}', { name: '{name}' })}"
    data-image-name="${t('Image {number}', { number: '{number}' })}"
  >
    ${hiddenWithKey({ baseVersion: source.version?.toString(), from: source.copyOf ?? '', state })}
    ${actionBar(submitButton(t('Save')), previewButton)}
    <div class="columns">
      <div>
        ${untitledSection([text(form, 'title', t('Title'), { isOptional: false, lengthMax: 500 }), text(form, 'description', t('Description'), { rows: 8, isRich: true, hint: t(richTextHint) })])}
        ${imageSection(draft.images, errors['images'])} ${variantsSection(form)} ${sections}
        ${optionsSection(form)} ${attributeInputs(shop, draft.attributes, errors['attributes'])}
      </div>
      <div>
        ${organizationSection(form)} ${seoSection(form, handle)}
        ${untitledSection(metadataField(errors, 'metadata', draft.texts.metadata))}
      </div>
    </div>
  </form>`
}
