/** The merchant's choices as pages use them. They follow each change at once. */
import type { Replica } from '../../node/api.ts'
import { Signal } from '../../node/kit/signal.ts'
import { textProblem } from '../words/check.ts'
import { Words } from '../words/words.ts'
import { brandPreference, joined, themePreference } from './brand.ts'
import type { Brand, WholeBrand } from './brand.ts'
import { ownPages } from './own-page.ts'
import type { OwnPage } from './own-page.ts'

export class Look {
  readonly changed = new Signal()
  /** The admin pages are in English in every shop. */
  readonly english: Words
  readonly #currencyDigits: () => number
  readonly #preferences: Replica['preferences']
  #sources: readonly [theme: Brand, brand: Brand]
  #brand: WholeBrand
  #words: Words

  constructor({ preferences, catalog }: Pick<Replica, 'preferences' | 'catalog'>) {
    this.#currencyDigits = () => catalog.currency().digits
    this.english = new Words('en', this.#currencyDigits)
    this.#preferences = preferences
    this.#sources = this.#read()
    this.#brand = joined(...this.#sources)
    this.#words = wordsOf(this.#brand, this.#currencyDigits)
    preferences.onChange(() => this.#follow())
  }

  get brand(): WholeBrand {
    return this.#brand
  }

  /** The merchant's own, in the order of the footer. */
  get pages(): readonly OwnPage[] {
    return this.#preferences.read(ownPages).value
  }

  get words(): Words {
    return this.#words
  }

  #read(): [theme: Brand, brand: Brand] {
    return [this.#preferences.read(themePreference).value, this.#preferences.read(brandPreference).value]
  }

  #follow(): void {
    const sources = this.#read()
    // Something else may have changed.
    if (sources.every((source, index) => source === this.#sources[index])) return
    this.#sources = sources
    this.#brand = joined(...sources)
    this.#words = wordsOf(this.#brand, this.#currencyDigits)
    this.changed.tell()
  }
}

/** Another release may have taken texts that this one can't use. */
function wordsOf({ locale, texts }: WholeBrand, currencyDigits: () => number): Words {
  const usable = Object.entries(texts).filter(([name, text]) => textProblem(name, text) === null)
  return new Words(locale, currencyDigits, Object.fromEntries(usable))
}
