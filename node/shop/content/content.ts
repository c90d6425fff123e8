import { invalidField } from '../../util/field-errors.ts'
import { type CheckoutSettings, listShippingCountries } from '../quotes/checkout-settings.ts'
import type { QuoteService } from '../quotes/quotes.ts'
import type { SettingsService } from '../settings/settings.ts'
import { type ContentPage, contentPagesSetting } from './content-page.ts'
import { legalSetting, type LegalPageKind, legalPageKinds, type Legal } from './legal.ts'

/** The European Economic Area, with the parts of Finland and France that have their own country codes. */
const eeaCountries: ReadonlySet<string> = new Set(
  [
    'AT BE BG CY CZ DE DK EE ES FI FR GR HR HU IE IT LT LU LV MT NL PL PT RO SE SI SK',
    'IS LI NO',
    'AX GF GP MF MQ RE YT',
  ].flatMap((codes) => codes.split(' ')),
)

/** Every page asks, and the rates can name thousands of countries. */
const eeaSellers = new WeakMap<CheckoutSettings, boolean>()

/** Says which legal texts the shop needs and has, and whether it offers the withdrawal function. */
export class ContentService {
  readonly #settings: SettingsService
  readonly #quotes: QuoteService

  constructor(settings: SettingsService, quotes: QuoteService) {
    this.#settings = settings
    this.#quotes = quotes
  }

  /** The content pages, in footer order. */
  get pages(): readonly ContentPage[] {
    return this.#settings.read(contentPagesSetting).value
  }

  /** Returns whether the shop is in the European Economic Area or ships there. A shop without rates ships everywhere. */
  sellsInEea(): boolean {
    return eeaSellers.getOrInsertComputed(this.#quotes.settings().value, (checkout) => {
      if (eeaCountries.has(checkout.country ?? '')) return true
      return listShippingCountries(checkout)?.some((country) => eeaCountries.has(country)) ?? true
    })
  }

  /** Returns whether pages and mails link to the withdrawal function. */
  offersWithdrawal(): boolean {
    const { withdrawalFunction } = this.#settings.read(legalSetting).value
    return withdrawalFunction === 'auto' ? this.sellsInEea() : withdrawalFunction === 'on'
  }

  findPage(name: string | undefined): ContentPage | null {
    return this.pages.find((page) => page.name === name) ?? null
  }

  /** Returns the content page that holds a legal text, or null if none is chosen or it was deleted. */
  findLegalPage(kind: LegalPageKind): ContentPage | null {
    return this.findPage(this.#settings.read(legalSetting).value.pages[kind])
  }

  /** Returns the legal texts that have no page, or an empty one. Only a shop that sells in the EEA needs all of them. */
  listMissingLegalPages(): LegalPageKind[] {
    return legalPageKinds
      .filter((kind) => this.sellsInEea() || (kind !== 'imprint' && kind !== 'guarantee'))
      .filter((kind) => (this.findLegalPage(kind)?.text.trim() ?? '') === '')
  }

  /** Replaces the legal settings, and returns their revision. @throws `invalid-request`, and like `SettingsService.write` */
  async saveLegal(legal: Legal, revision: number): Promise<number> {
    for (const [kind, name] of Object.entries(legal.pages))
      if (this.findPage(name) === null) throw invalidField(`pages.${kind}`, 'there is no such page')
    return await this.#settings.write(legalSetting, legal, revision)
  }
}
