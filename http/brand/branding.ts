import type { NodeApi } from '../../node/api.ts'
import { Emitter } from '../../node/util/emitter.ts'
import { validateMessage } from '../i18n/check.ts'
import { I18n } from '../i18n/messages.ts'
import { brandSetting, resolveBrand, themeSetting, type Brand, type ResolvedBrand } from './brand.ts'
import { contentPagesSetting, type ContentPage } from './content-page.ts'

/** The current brand, content pages and messages, updated whenever the settings change. Also sets the search's locale. */
export class Branding {
  readonly changed = new Emitter()
  /** Messages for the admin UI, which is always in English. */
  readonly english: I18n
  readonly #currencyDigits: () => number
  readonly #settings: NodeApi['settings']
  #sources: readonly [theme: Brand, brand: Brand]
  #brand: ResolvedBrand
  #i18n: I18n

  constructor({ settings, catalog }: Pick<NodeApi, 'settings' | 'catalog'>) {
    this.#currencyDigits = () => catalog.currency().digits
    this.english = new I18n('en', this.#currencyDigits)
    this.#settings = settings
    this.#sources = this.#read()
    this.#brand = resolveBrand(...this.#sources)
    this.#i18n = createMessages(this.#brand, this.#currencyDigits)
    settings.onChange(() => this.#refresh())
    catalog.setLocale(this.#brand.locale)
    this.changed.on(() => catalog.setLocale(this.#brand.locale))
  }

  get brand(): ResolvedBrand {
    return this.#brand
  }

  /** The content pages, in footer order. */
  get pages(): readonly ContentPage[] {
    return this.#settings.read(contentPagesSetting).value
  }

  get i18n(): I18n {
    return this.#i18n
  }

  #read(): [theme: Brand, brand: Brand] {
    return [this.#settings.read(themeSetting).value, this.#settings.read(brandSetting).value]
  }

  #refresh(): void {
    const sources = this.#read()
    // Skip the rebuild if the theme and the brand are unchanged, because changes to other settings also lead here.
    if (sources.every((source, index) => source === this.#sources[index])) return
    this.#sources = sources
    this.#brand = resolveBrand(...sources)
    this.#i18n = createMessages(this.#brand, this.#currencyDigits)
    this.changed.emit()
  }
}

/** Builds the translated messages. Skips the merchant's texts that only another Souk release considers valid. */
function createMessages({ locale, texts }: ResolvedBrand, currencyDigits: () => number): I18n {
  const usable = Object.entries(texts).filter(([name, text]) => validateMessage(name, text) === null)
  return new I18n(locale, currencyDigits, Object.fromEntries(usable))
}
