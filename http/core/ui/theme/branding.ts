import { isDeepStrictEqual } from 'node:util'
import { getAdminLanguage } from '#http/core/ui/i18n/admin.ts'
import { validateMessage } from '#http/core/ui/i18n/check.ts'
import { I18n } from '#http/core/ui/i18n/messages.ts'
import type { Translator } from '#http/core/ui/i18n/translator.ts'
import type { NodeApi } from '#node/api.ts'
import type { ResolvedBrand } from '#node/shop/theme/schema/brand.ts'
import {
  splitFields,
  type Theme,
  type ThemeFields,
  resolveTheme,
  type ThemeSources,
} from '#node/shop/theme/schema/theme.ts'
import { isCountry } from '#util/countries.ts'
import { LruMap } from '#util/lru.ts'
import { trackValue } from '#util/read-set.ts'

/** What an `I18n` depends on. */
type Language = Pick<ResolvedBrand, 'locale' | 'texts'> & { readonly timeZone: string }

/**
 * How many `I18n` instances are cached. Several are in use at once, because old invoices keep the language in
 * which they were issued.
 */
const languagesMax = 20

/**
 * The brand, theme and messages with which the storefront is rendered: the published ones, or those of a
 * preview.
 */
export type Look = Pick<Branding, 'revision' | 'brand' | 'theme' | 'i18n'>

/**
 * The current brand, theme and messages, updated whenever the settings change. Also sets the search's locale.
 */
export class Branding {
  /**
   * Returns a number that changes whenever the brand, the theme or the messages change. The getters `brand`,
   * `theme` and `i18n` call it, which tells the response cache that the page being rendered depends on them.
   */
  readonly revision = trackValue(() => this.#revision)
  #revision = 0
  readonly #search: NodeApi['search']
  readonly #currencyDigits: (code: string) => number
  readonly #shopCountry: () => string | null
  readonly #themes: NodeApi['themes']
  readonly #quotes: NodeApi['quotes']
  readonly #languages = new LruMap<string, I18n>(languagesMax)
  #sources: ThemeSources
  #brand: ResolvedBrand
  #theme: Theme
  #i18n: I18n

  constructor({
    settings,
    themes,
    quotes,
    currency,
    search,
  }: Pick<NodeApi, 'settings' | 'themes' | 'quotes' | 'currency' | 'search'>) {
    this.#shopCountry = () => quotes.checkoutSettings.country ?? getLocaleCountry(this.#brand.locale)
    this.#currencyDigits = (code) => currency.resolve(code).digits
    this.#quotes = quotes
    this.#search = search
    this.#themes = themes
    this.#sources = this.#themes.sources()
    ;({ brand: this.#brand, theme: this.#theme } = resolveTheme(this.#sources))
    const { timeZone } = quotes.checkoutSettings
    this.#i18n = this.getI18n({ ...this.#brand, timeZone })
    settings.onChange(() => this.#refresh())
    search.setLocale(this.#brand.locale)
  }

  get brand(): ResolvedBrand {
    this.revision()
    return this.#brand
  }

  /** The published theme. */
  get theme(): Theme {
    this.revision()
    return this.#theme
  }

  /**
   * Returns the brand, theme and messages that the shop would have with `changes`, for a preview. The result
   * is a snapshot, which later changes don't affect.
   */
  withChanges(changes: ThemeFields): Look {
    const [brand, fields] = this.#sources
    const [ofBrand, others] = splitFields(changes)
    const resolved = resolveTheme([
      { ...brand, ...ofBrand },
      { ...fields, ...others },
    ])
    const i18n = this.getI18n({ ...resolved.brand, timeZone: this.#i18n.timeZone })
    return { ...resolved, i18n, revision: () => 0 }
  }

  get i18n(): I18n {
    this.revision()
    return this.#i18n
  }

  /** Messages, names of countries and dates in the language of the admin. */
  get admin(): I18n {
    return this.getI18n({ locale: getAdminLanguage(), texts: {}, timeZone: this.i18n.timeZone })
  }

  /** Like `createI18n`, but returns a cached instance, which translates none of the merchant's texts. */
  getI18n({ locale, texts, timeZone }: Language): I18n {
    const key = JSON.stringify([locale, texts, timeZone])
    return this.#languages.getOrInsertComputed(key, () => this.createI18n({ locale, texts, timeZone }))
  }

  /**
   * Returns the messages of a language, with the merchant's overrides. An override that is invalid is
   * skipped. Another release of Souk, with different messages, may have stored it.
   */
  createI18n({ locale, texts, timeZone }: Language, translator?: Translator): I18n {
    const usable = Object.entries(texts).filter(([name, text]) => validateMessage(name, text) === null)
    const own = Object.fromEntries(usable)
    return new I18n(locale, this.#currencyDigits, own, this.#shopCountry, timeZone, translator)
  }

  #refresh(): void {
    const sources = this.#themes.sources()
    const { timeZone } = this.#quotes.checkoutSettings
    // Return early if nothing relevant has changed, because this runs after a change to any setting.
    if (isDeepStrictEqual(sources, this.#sources) && timeZone === this.#i18n.timeZone) return
    this.#sources = sources
    ;({ brand: this.#brand, theme: this.#theme } = resolveTheme(sources))
    this.#i18n = this.getI18n({ ...this.#brand, timeZone })
    this.#revision += 1
    this.#search.setLocale(this.#brand.locale)
  }
}

/**
 * Returns the country that a locale names, such as `AT` for `de-AT`. A language alone says nothing about
 * where a shop is.
 */
function getLocaleCountry(locale: string): string | null {
  const { region = '' } = new Intl.Locale(locale)
  return isCountry(region) ? region : null
}
