import type { VariantId } from '../../util/ids.ts'
import type { Product } from '../catalog/product.ts'
import type { Variant } from '../catalog/variant.ts'
import { joinCodes } from './index/codes.ts'
import { listVariantTexts } from './index/fields.ts'
import type { TermDictionary } from './index/term-dictionary.ts'
import type { ProductQuery } from './product-query.ts'
import { relationWeights } from './scoring.ts'
import type { Ranking } from './text-search.ts'
import { visitTerms } from './text/analyzer.ts'

/** A code counts for more than any number of option values. */
const codeWeights = [
  ['full', 100],
  ['parts', 50],
] as const

/** Tells which variant of a product a search names, by its option values, SKU or barcode. */
export class VariantMatcher {
  readonly #ranking: Ranking
  readonly #dictionary: TermDictionary
  /** For each option value, how well it satisfies each clause. */
  readonly #weights = new Map<string, number[]>()

  constructor(ranking: Ranking, dictionary: TermDictionary) {
    this.#ranking = ranking
    this.#dictionary = dictionary
  }

  /**
   * Returns the best variant, or null if the search fits all equally. Ties go to one in the price range, then
   * with an image.
   */
  find({ variants }: Product, { minPrice = 0, maxPrice = Infinity }: ProductQuery): VariantId | null {
    const hasCode = this.#weighCodes(variants) > 0
    const weights = variants.map((one) => this.#weighOptions(one) + (hasCode ? this.#weighCodes([one]) : 0))
    const highest = Math.max(...weights)
    const best = variants.filter((_, at) => weights[at] === highest)
    if (best.length === variants.length) return null
    const priced = best.filter(({ price }) => price.amount >= minPrice && price.amount <= maxPrice)
    const chosen = priced.length > 0 ? priced : best
    return (chosen.find(({ image }) => image !== null) ?? chosen[0]!).id
  }

  #weighCodes(variants: readonly Variant[]): number {
    const codes = joinCodes(variants)
    const patterns = this.#ranking.codes
    const found = codeWeights.find(([match]) => patterns.some((pattern) => pattern.test(codes, match)))
    if (found !== undefined) return found[1]
    // A short substring is in many codes by chance, so it only breaks ties.
    return patterns.some((one) => one.characters.length > 2 && one.test(codes, 'substring')) ? 0.001 : 0
  }

  #weighOptions(variant: Variant): number {
    const byText = listVariantTexts(variant).map((text) =>
      this.#weights.getOrInsertComputed(text, () => this.#weighText(text)),
    )
    return this.#ranking.words.reduce((sum, _, at) => sum + Math.max(0, ...byText.map((all) => all[at]!)), 0)
  }

  #weighText(text: string): number[] {
    const ids: number[] = []
    visitTerms(text, (term) => ids.push(this.#dictionary.find(term) ?? -1))
    return this.#ranking.words.map((match) => {
      const found = match.filter(([, terms]) => ids.some((id) => terms.includes(id)))
      // "Black" fits the query "black" better than "Black Stripe" does.
      return Math.max(0, ...found.map(([relation]) => relationWeights[relation] - ids.length / 1_000))
    })
  }
}
