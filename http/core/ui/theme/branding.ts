import type { NodeApi } from '../../../../node/api.ts'
import { isCountry } from '../../../../node/util/countries.ts'
import { LruMap } from '../../../../node/util/lru.ts'
import { trackValue } from '../../../../node/util/read-set.ts'
import { getAdminLanguage } from '../i18n/admin.ts'
import { validateMessage } from '../i18n/check.ts'
import { I18n } from '../i18n/messages.ts'
import { brandSetting, resolveBrand, themeSetting, type Brand, type ResolvedBrand } from './brand.ts'

/** What an `I18n` depends on. */
type Language = Pick<ResolvedBrand, 'locale' | 'texts'> & { readonly timeZone: string }

/** Old invoices keep their language, so a few are in use at a time. */
const languagesMax = 20

/** The current brand and messages, updated whenever the settings change. Also sets the search's locale. */
export class Branding {
  /** Returns a number that changes with the brand or the messages. A cached response that reads either depends on it. */
  readonly revision = trackValue(() => this.#revision)
  #revision = 0
  readonly #search: NodeApi['search']
  readonly #currencyDigits: () => number
  readonly #shopCountry: () => string | null
  readonly #settings: NodeApi['settings']
  readonly #quotes: NodeApi['quotes']
  readonly #languages = new LruMap<string, I18n>(languagesMax)
  #sources: readonly [theme: Brand, brand: Brand]
  #brand: ResolvedBrand
  #i18n: I18n

  constructor({
    settings,
    quotes,
    catalog,
    search,
  }: Pick<NodeApi, 'settings' | 'quotes' | 'catalog' | 'search'>) {
    this.#shopCountry = () => quotes.settings().value.country ?? getLocaleCountry(this.#brand.locale)
    this.#currencyDigits = () => catalog.currency().digits
    this.#quotes = quotes
    this.#search = search
    this.#settings = settings
    this.#sources = this.#read()
    this.#brand = resolveBrand(...this.#sources)
    const { timeZone } = quotes.settings().value
    this.#i18n = this.getI18n({ ...this.#brand, timeZone })
    settings.onChange(() => this.#refresh())
    search.setLocale(this.#brand.locale)
  }

  get brand(): ResolvedBrand {
    this.revision()
    return this.#brand
  }

  get i18n(): I18n {
    this.revision()
    return this.#i18n
  }

  /** Messages, names of countries and dates in the language of the admin. */
  get admin(): I18n {
    return this.getI18n({ locale: getAdminLanguage(), texts: {}, timeZone: this.i18n.timeZone })
  }

  /** Returns the messages of a language. Skips the merchant's texts that only another Souk release considers valid. */
  getI18n({ locale, texts, timeZone }: Language): I18n {
    const key = JSON.stringify([locale, texts, timeZone])
    let i18n = this.#languages.get(key)
    if (i18n === undefined) {
      const usable = Object.entries(texts).filter(([name, text]) => validateMessage(name, text) === null)
      i18n = new I18n(locale, this.#currencyDigits, Object.fromEntries(usable), this.#shopCountry, timeZone)
      this.#languages.set(key, i18n)
    }
    return i18n
  }

  #read(): [theme: Brand, brand: Brand] {
    return [this.#settings.read(themeSetting).value, this.#settings.read(brandSetting).value]
  }

  #refresh(): void {
    const sources = this.#read()
    const { timeZone } = this.#quotes.settings().value
    // Changes to other settings also lead here.
    const isBrandSame = sources.every((source, index) => source === this.#sources[index])
    if (isBrandSame && timeZone === this.#i18n.timeZone) return
    this.#sources = sources
    this.#brand = resolveBrand(...sources)
    this.#i18n = this.getI18n({ ...this.#brand, timeZone })
    this.#revision += 1
    this.#search.setLocale(this.#brand.locale)
  }
}

/** Returns the country that a locale names, such as `AT` for `de-AT`. A language alone says nothing about where a shop is. */
function getLocaleCountry(locale: string): string | null {
  const { region = '' } = new Intl.Locale(locale)
  return isCountry(region) ? region : null
}
