import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { actionBar, hidden, hiddenWithKey, submitButton, valueButton } from '#http/core/ui/components.ts'
import { plainText } from '#http/core/ui/description/plain-text.ts'
import { getSlugSpellings, slugify } from '#http/core/ui/format.ts'
import {
  foldedSection,
  section,
  untitledSection,
  type Choice,
  type Field,
  richTextHint,
} from '#http/core/ui/forms/fields.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { attributeInputs } from '#http/shop/catalog/admin/attribute-inputs.ts'
import { listStatusChoices } from '#http/shop/catalog/admin/status.ts'
import { productHref } from '#http/shop/catalog/paths.ts'
import { imageSection } from '#http/shop/images/admin/section.ts'
import { giftCardSetting } from '#node/shop/catalog/gift-cards.ts'
import type { Handle } from '#util/ids.ts'
import { isSimple, type ProductTexts } from './draft.ts'
import { draftField, metadataField, type Section, type FormContent } from './inputs.ts'
import { optionsSection } from './options-section.ts'
import { selectPage } from './paging.ts'
import { encodeState } from './submission.ts'
import { priceSection, variantsSection } from './variants-section.ts'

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
  const content = html`<div id="seo" data-spellings="${JSON.stringify(getSlugSpellings(locale))}">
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
  </div>`
  const hasNewHandle = form.draft.texts.handle !== form.source.stored.texts.handle
  const hasError = ['seoTitle', 'seoDescription', 'handle'].some((name) => name in form.errors)
  const isOpen = seoTitle + seoDescription !== '' || hasNewHandle || hasError
  return foldedSection(t('Search engine listing'), t('Title, description and URL'), content, isOpen)
}

function attributesSection({ shop, draft: { attributes }, errors }: Section): Html {
  const inputs = attributeInputs(shop, attributes, errors['attributes'])
  const isOpen = attributes.length > 0 || 'attributes' in errors
  return foldedSection(t('Attributes'), t('Details such as the material'), inputs, isOpen)
}

function metadataSection({ draft: { texts }, errors }: Section): Html {
  const input = metadataField(errors, 'metadata', t('Keys and values'), texts.metadata)
  return foldedSection(t('Metadata'), t('Data for other programs'), input, 'metadata' in errors)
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
  return section(t('Organization'), [
    offersGiftCards ? text(form, 'isGiftCard', t('Kind'), { choices: kinds }) : '',
    text(form, 'category', t('Category'), { lengthMax: 255, suggestions: categories }),
    text(form, 'vendor', t('Vendor'), { lengthMax: 255 }),
    text(form, 'tags', t('Tags, separated by commas')),
  ])
}

/**
 * Renders the form of the product `handle`, or of a new product. Other features contribute `sections`.
 *
 * An editing step changes only what is in `#variant-editor`, which steps.js replaces without a reload.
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
    stock: { byVariant: new Map(), footer: html`` },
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
  // A new product gets its status from the button. Enter presses the first button, so it never publishes.
  const saveButtons =
    handle === null
      ? [
          valueButton('status', 'draft', t('Save as draft'), 'secondary outline'),
          valueButton('status', 'active', t('Publish')),
        ]
      : submitButton(t('Save'))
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
    ${hiddenWithKey({ baseVersion: source.version?.toString(), from: source.copyOf ?? '' })}
    ${actionBar(saveButtons, previewButton)}
    <div class="columns">
      <div>
        ${untitledSection([text(form, 'title', t('Title'), { isOptional: false, lengthMax: 500 }), text(form, 'description', t('Description'), { rows: 6, isRich: true, hint: t(richTextHint) })])}
        ${imageSection(draft.images, errors['images'])}
        <div id="variant-editor" ${canWrite && 'data-editable'}>
          ${hidden({ state })}
          ${isSimple(draft) ? [priceSection(form), optionsSection(form)] : [optionsSection(form), variantsSection(form)]}
        </div>
        ${attributesSection(form)}
      </div>
      <div>
        ${handle !== null && untitledSection(text(form, 'status', t('Status'), { choices: listStatusChoices() }))}
        ${organizationSection(form)} ${sections} ${seoSection(form, handle)} ${metadataSection(form)}
      </div>
    </div>
  </form>`
}
