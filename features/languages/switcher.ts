/** The links to the same page in the shop's other languages, for shoppers and for search engines. */

import { html } from 'hono/html'
import { storefrontNavigation } from '#http/core/ui/layouts/slots.ts'
import { listPublished, toPrefix } from './language.ts'

const names = new Map<string, string>()

/** Returns a language's name in that language, such as "Français". The cache has an entry for each locale. */
function toOwnName(locale: string): string {
  return names.getOrInsertComputed(locale, () => {
    const name = new Intl.DisplayNames([locale, 'en'], { type: 'language' }).of(locale) ?? locale
    return name.replace(/^./u, (letter) => letter.toLocaleUpperCase(locale))
  })
}

/**
 * Adds the choice of languages to every page, and the `hreflang` links to each page that search engines index.
 * The shop's own language is also the `x-default`, which is for visitors who read none of the languages.
 *
 * Source: https://developers.google.com/search/docs/specialty/international/localized-versions
 */
export const switcher = storefrontNavigation.fill({
  read(shop, { href = '/', canonical }) {
    const published = listPublished(shop)
    if (published.length === 0) return {}
    const { i18n, publicUrl, inOwnLanguage = shop } = shop
    const own = inOwnLanguage.i18n.locale
    // Name the shop's own language without its region, unless only the region tells it from another of the
    // shop's languages. So a shop in `de-AT` offers "Deutsch", and search engines also show its pages in
    // Germany.
    const { language } = new Intl.Locale(own)
    const languages = [
      { locale: published.includes(language) ? own : language, prefix: '' },
      ...published.map((locale) => ({ locale, prefix: toPrefix(locale) })),
    ]
    const links = languages.map(({ locale, prefix }) => {
      const current = `${prefix}/` === i18n.toPath('/') ? html`aria-current="true"` : ''
      return html`<a lang="${locale}" hreflang="${locale}" href="${prefix}${href}" ${current}
        >${toOwnName(locale)}</a
      >`
    })
    const alternates = [...languages, { locale: 'x-default', prefix: '' }].map(
      ({ locale, prefix }) =>
        html`<link rel="alternate" hreflang="${locale}" href="${publicUrl}${prefix}${canonical}" />`,
    )
    return {
      languageChoice: { current: i18n.locale.split('-')[0]!.toUpperCase(), links },
      head: html`${canonical && alternates}`,
    }
  },
})
