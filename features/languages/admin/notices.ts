/** Tells staff what their edits have done to translations, and leads from a product to its translations. */

import { html } from 'hono/html'
import { checkPermission } from '#features/languages/actions.ts'
import { dictionariesOf } from '#features/languages/dictionary.ts'
import { listLocales, listPublished } from '#features/languages/language.ts'
import { indexProduct } from '#features/languages/progress.ts'
import { readText } from '#features/languages/texts.ts'
import { savedNotices } from '#http/core/routes/admin-page.ts'
import { notice, smallText, textLink, warningNotice, itemList } from '#http/core/ui/components.ts'
import { section } from '#http/core/ui/forms/fields.ts'
import { nameLanguage, t } from '#http/core/ui/i18n/admin.ts'
import { productSections } from '#http/shop/catalog/slots.ts'
import { dashboardNotices } from '#http/shop/dashboard/slots.ts'
import { createFinder, keepNotice, toExcerpt, watchEdits } from './keeping.ts'
import { describeProgress, toTextsHref } from './languages.ts'

/** The most edits of one language that the dashboard looks at. */
const checkedEditsMax = 200
/** How many texts of a product are looked up between yields to the event loop. */
const textsPerSlice = 1_000

/**
 * Asks after a form was saved whether the translations of the texts that it has edited are still right. The
 * redirect names those edits by their revisions, so no other page and no other save shows them.
 */
export const editNotices = savedNotices.fill({
  parameter: 'edits',
  watch: watchEdits,
  render: keepNotice,
})

/** Confirms how many old translations the notice's form has kept. */
export const keptNotices = savedNotices.fill({
  parameter: 'kept',
  watch: () => async () => null,
  async render(_, count) {
    if (!/^\d{1,6}$/.test(count)) return ''
    return await notice(
      t(
        '{count, plural, =0 {No translation was} one {# translation was} other {# translations were}} kept.',
        { count: Number(count) },
      ),
    )
  },
})

/** Warns on the dashboard if an edit has taken a translation off the pages of a published language. */
export const outdatedNotices = dashboardNotices.fill({
  position: 31,
  permission: 'catalog:write',
  render({ shop, staff }) {
    const find = createFinder(shop)
    return Array.fromAsync(listPublished(shop), async (locale) => {
      for (const edit of dictionariesOf(shop).listOpenEdits(locale, checkedEditsMax)) {
        const original = await find(edit)
        const lost = original && readText(shop, locale, original)
        if (lost?.state !== 'outdated' || lost.translation || checkPermission(staff, lost)) continue
        const text = t(
          '{language}: shoppers read the original of texts that have changed, such as “{text}”.',
          {
            language: nameLanguage(locale),
            text: toExcerpt(lost.source, lost.isHtml),
          },
        )
        return warningNotice(textLink(toTextsHref(locale, { state: 'outdated' }), text))
      }
      return ''
    })
  },
})

/** The section of the product form that leads to the product's texts in each language. */
export const productTranslations = productSections.fill({
  position: 90,
  async render({ shop }, { handle }) {
    const originals = [...indexProduct(shop, handle).values()]
    const slice = shop.node.createTimeSlice(textsPerSlice)
    const items = await Array.fromAsync(listLocales(shop), async (locale) => {
      const counts = { missing: 0, outdated: 0, translated: 0, unused: 0 }
      for (const original of originals) {
        await slice.step()
        counts[readText(shop, locale, original).state] += 1
      }
      const link = textLink(toTextsHref(locale, { product: handle }), nameLanguage(locale))
      return [link, smallText(describeProgress(counts), 'subline')]
    })
    return await html`${items.length > 0 && section(t('Translations'), itemList(items, 'plain-list'))}`
  },
})
