/** The rows on which staff translate texts, each with its original beside the field. */

import { html } from 'hono/html'
import { checkPermission } from '#features/languages/actions.ts'
import { toFingerprint } from '#features/languages/csv.ts'
import { findProduct } from '#features/languages/node/entry-ids.ts'
import type { Filter, Progress } from '#features/languages/progress.ts'
import type { State, Text } from '#features/languages/texts.ts'
import { hasPermission } from '#http/core/auth/roles.ts'
import type { AdminVisit } from '#http/core/routes/admin-page.ts'
import { toSentence } from '#http/core/ui/admin-components.ts'
import { badge, finePrint, hidden, smallText } from '#http/core/ui/components.ts'
import { safeDescription } from '#http/core/ui/description/sanitize.ts'
import { checkbox, type Content, disclosure, field, type FormState } from '#http/core/ui/forms/fields.ts'
import { msg, nameLanguage, t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { namePlace } from './places.ts'

/** A request for the texts of a language. */
type Listing = AdminVisit & { readonly locale: string; readonly filter: Filter; readonly progress: Progress }

/** The name of each state of a text. */
export const stateLabels: Record<State, string> = {
  missing: msg('Untranslated'),
  outdated: msg('Outdated'),
  translated: msg('Translated'),
  unused: msg('No longer used'),
}

function originalHtml(source: string, isHtml = false): Html {
  // Only a text that may scroll takes the focus, so that Tab goes from one field to the next.
  const isLong = isHtml || source.length > 200 || source.includes('\n')
  const content = isHtml ? safeDescription(source) : html`<span class="plain">${source}</span>`
  return html`<div class="original" ${isLong && html`tabindex="0"`}>${content}</div>`
}

/**
 * Returns whether a product's list shows a name, such as a tag, that other products have too. A filter shows
 * each name once, so a name can't have a translation for one product.
 */
export function isSharedName({ filter, progress }: Listing, { id, context }: Text): boolean {
  return filter.product !== undefined && findProduct(context) === undefined && progress.isShared(id)
}

/**
 * Says to which products the translation of a shared text applies. A product's page lets staff choose. It doesn't ask
 * for the first translation of a name, which replaces nothing that shoppers read in this language.
 */
function scopeHtml(page: Listing, form: FormState, text: Text): Content {
  if (!page.progress.isShared(text.id)) return ''
  if (page.filter.product === undefined) {
    if (text.context === 'product')
      return smallText(t('For all products that have no translation of their own.'))
    return findProduct(text.context) === undefined ? '' : smallText(t('Only for this product.'))
  }
  const name = `all.${text.id}`
  const isName = isSharedName(page, text)
  if (isName && text.state === 'missing')
    return html`${hidden({ [name]: 'on' })}${smallText(t('Applies to all products with this text.'))}`
  const hint = isName ? undefined : t('Otherwise your change applies only to this product.')
  return checkbox(form, name, t('Use for all products with this text'), hint)
}

/** Renders a text with the field for its translation. An outdated text offers its earlier translation. */
function rowHtml(page: Listing, submitted: FormState, text: Text, label: string): Html {
  const { staff, locale } = page
  const { id, source, state, isHtml = false, earlier, builtIn = '' } = text
  const shown = earlier?.translation ?? text.translation
  const form = { ...submitted, typed: { [`text.${id}`]: shown, ...submitted.typed } }
  const isAllowed = hasPermission(staff, text.permission)
  const input = field(form, {
    name: `text.${id}`,
    label: `${t('Translation')}: ${source.length > 40 || isHtml ? label : `${label}, ${source}`}`,
    isOptional: true,
    rows: Math.min(8, Math.ceil(source.length / 45)),
    isRich: isHtml && isAllowed,
    placeholder: builtIn,
    hint: isAllowed ? '' : toSentence(checkPermission(staff, text)!),
    attributes: html`lang="${locale}" dir="auto" ${isAllowed ? '' : 'disabled'}`,
  })
  const choices = [
    earlier ? checkbox(form, `keep.${id}`, t('This translation is still right')) : '',
    state === 'missing' ? checkbox(form, `same.${id}`, t('Stays the same')) : '',
    scopeHtml(page, form, text),
  ]
  return html`<div class="translation">
    <div class="place">${label} ${state === 'outdated' && badge(t(stateLabels[state]), 'pending')}</div>
    <div>
      ${originalHtml(source, isHtml)}
      ${earlier && !text.translation && finePrint(t('Shoppers read the original.'))}
      ${earlier && disclosure(t('Earlier original'), originalHtml(earlier.source, isHtml), !isHtml)}
    </div>
    <div>
      ${input} ${hidden({ [`was.${id}`]: submitted.typed[`was.${id}`] ?? toFingerprint(shown) })}
      ${isAllowed && html`<div class="choices">${choices}</div>`}
    </div>
  </div>`
}

/** Renders texts in one section for each product or other owner. */
export async function textSections(
  page: Listing,
  submitted: FormState,
  texts: readonly Text[],
): Promise<Html[]> {
  const { shop, locale, progress, filter } = page
  // Sanitizing the longest description takes 100 ms.
  const rows = await progress.slice.map(texts, (text) => {
    const { owner, label } = namePlace(shop, text)
    const isOwn = filter.product !== undefined && text.place.startsWith('products/')
    return { owner: isOwn ? t('Product') : owner, row: rowHtml(page, submitted, text, label) }
  })
  return [...Map.groupBy(rows, ({ owner }) => owner)].map(
    ([owner, group]) =>
      html`<section class="box">
        <div class="translation-head">
          <h2>${owner}</h2>
          <span>${nameLanguage(shop.branding.brand.locale)}</span>
          <span>${nameLanguage(locale)}</span>
        </div>
        ${group.map(({ row }) => row)}
      </section>`,
  )
}
