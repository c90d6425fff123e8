import { type CheckoutSettings, listShippingCountries } from '#node/shop/quotes/checkout-settings.ts'
import { eeaCountries } from '#node/shop/quotes/european-union.ts'
import type { QuoteService } from '#node/shop/quotes/quotes.ts'
import type { PutOptions } from '#node/shop/records/batch.ts'
import type { RecordService } from '#node/shop/records/records.ts'
import type { SettingsService } from '#node/shop/settings/settings.ts'
import { invalidField } from '#util/field-errors.ts'
import { type ContentPage, pageRecords, type ContentPageSummary } from './content-page.ts'
import { legalSetting, type LegalPageKind, legalPageKinds, type Legal } from './legal.ts'

const footerPagesMax = 20

/**
 * How far a shop reaches into the European Economic Area (EEA):
 *
 * - `aimed`: it is located there, or a shipping rate names a country there. Until a shop has a country, it may
 *   be located anywhere, so shipping everywhere counts too.
 * - `incidental`: it is located elsewhere, and ships there only because it ships everywhere.
 * - `none`: it is not located there, and does not ship there.
 */
export type EeaReach = 'aimed' | 'incidental' | 'none'

function findEeaReach(checkout: CheckoutSettings): EeaReach {
  const named = [checkout.country ?? '', ...checkout.shippingRates.flatMap(({ countries }) => countries)]
  if (named.some((country) => eeaCountries.has(country))) return 'aimed'
  if (listShippingCountries(checkout) !== null) return 'none'
  return checkout.country === null ? 'aimed' : 'incidental'
}

/**
 * Caches the result of `findEeaReach` per version of the checkout settings. Every page render needs the result,
 * and the shipping rates can list thousands of countries.
 */
const eeaReaches = new WeakMap<CheckoutSettings, EeaReach>()

/**
 * Manages the content pages. It also determines which legal texts the shop needs and has, and whether the
 * shop offers the withdrawal function (the online form with which EU consumers withdraw from a purchase).
 */
export class ContentService {
  readonly #records: RecordService
  readonly #settings: SettingsService
  readonly #quotes: QuoteService

  constructor(records: RecordService, settings: SettingsService, quotes: QuoteService) {
    this.#records = records
    this.#settings = settings
    this.#quotes = quotes
    records.follow(pageRecords, (batch, from, to) => {
      if (to === null) return
      settings.edit(batch, legalSetting, (legal) => {
        const pages = Object.entries(legal.pages).map(
          ([kind, name]) => [kind, name === from ? to : name] as const,
        )
        return { ...legal, pages: Object.fromEntries(pages) }
      })
    })
  }

  /** The content pages that shoppers see, in footer order. */
  get pages(): readonly ContentPageSummary[] {
    return this.pagesWithDrafts.filter(({ isDraft }) => !isDraft)
  }

  /** All content pages, for staff. */
  get pagesWithDrafts(): readonly ContentPageSummary[] {
    return this.#records.list(pageRecords)
  }

  /** The pages that the footer links to: the first 20, and the legal texts. */
  get footerPages(): ContentPageSummary[] {
    const legal = new Set(Object.values(this.#settings.read(legalSetting).value.pages))
    return this.pages.filter(({ name }, index) => index < footerPagesMax || legal.has(name))
  }

  get eeaReach(): EeaReach {
    return eeaReaches.getOrInsertComputed(this.#quotes.settings().value, findEeaReach)
  }

  /**
   * Returns whether the shop is in the European Economic Area or ships there. A shop without shipping rates
   * ships everywhere.
   */
  sellsInEea(): boolean {
    return this.eeaReach !== 'none'
  }

  /**
   * Returns whether pages and emails link to the withdrawal function, the online form with which consumers
   * withdraw from a purchase. `isUnderEuLaw` says whether EU consumer law concerns the reader. By default, the
   * result is for any shopper that the shop may have.
   */
  offersWithdrawal(isUnderEuLaw = this.sellsInEea()): boolean {
    const { withdrawalFunction } = this.#settings.read(legalSetting).value
    return withdrawalFunction === 'auto' ? isUnderEuLaw : withdrawalFunction === 'on'
  }

  /** Returns a page that shoppers see, or null. */
  findPage(name: string | undefined): ContentPage | null {
    const page = this.findPageOrDraft(name)
    return page?.isDraft ? null : page
  }

  /** Returns whether shoppers see a page, or undefined if there is no such page. */
  isPublished(name: string): boolean | undefined {
    const page = this.findPageOrDraft(name)
    return page === null ? undefined : !page.isDraft
  }

  /** Returns any page, for staff. */
  findPageOrDraft(name: string | undefined): ContentPage | null {
    return this.#records.find(pageRecords, name)?.value ?? null
  }

  /**
   * Stores a page. With `legalKind`, the same log entry also selects the page as that legal text, such as the
   * privacy policy.
   *
   * @throws `invalid-request`, and like `RecordService.write`
   */
  async putPage(page: ContentPage, options: PutOptions, legalKind?: LegalPageKind): Promise<void> {
    await this.#records.write((batch) => {
      const { name } = batch.put(pageRecords, page, options)
      if (legalKind === undefined) return
      this.#settings.edit(batch, legalSetting, (old) => ({
        ...old,
        pages: { ...old.pages, [legalKind]: name },
      }))
    })
  }

  /**
   * Replaces all pages, and returns their new revision. If an added page has the same title (or else the same
   * text) as a removed page, it is treated as a rename of that page, so references to the page follow it.
   *
   * @throws like `RecordService.write`
   */
  async replacePages(pages: readonly ContentPage[], revision: number | null): Promise<number> {
    const written = await this.#records.write((batch) => {
      const [before, after] = [this.pagesWithDrafts, pages].map(
        (all) => new Set(all.map((summary) => summary.name)),
      )
      const added = pages.filter(({ name }) => !before!.has(name))
      const previousNames = new Map<string, string>()
      for (const { name, title } of this.pagesWithDrafts.filter((page) => !after!.has(page.name))) {
        const { text: oldText } = this.findPageOrDraft(name) ?? {}
        const next =
          added.find((item) => item.title === title) ??
          added.find(({ text }) => text !== '' && text === oldText)
        if (next === undefined) continue
        added.splice(added.indexOf(next), 1)
        previousNames.set(next.name, name)
      }
      batch.replaceAll(pageRecords, pages, revision, previousNames)
    })
    return written.revision
  }

  /** Returns the content page that holds a legal text, or null if none is chosen or shoppers can't see it. */
  findLegalPage(kind: LegalPageKind): ContentPage | null {
    return this.findPage(this.#settings.read(legalSetting).value.pages[kind])
  }

  /**
   * Returns the legal texts that have no published page, or an empty one. Only a shop that sells in the EEA needs all
   * of them.
   */
  listMissingLegalPages(): LegalPageKind[] {
    return legalPageKinds
      .filter((kind) => this.sellsInEea() || (kind !== 'imprint' && kind !== 'guarantee'))
      .filter((kind) => (this.findLegalPage(kind)?.text.trim() ?? '') === '')
  }

  /**
   * Replaces the legal settings, and returns their revision.
   * @throws `invalid-request`, and like `SettingsService.write`
   */
  async saveLegal(legal: Legal, revision: number): Promise<number> {
    for (const [kind, name] of Object.entries(legal.pages))
      if (this.findPageOrDraft(name) === null) throw invalidField(`pages.${kind}`, 'there is no such page')
    return await this.#settings.write(legalSetting, legal, revision)
  }
}
