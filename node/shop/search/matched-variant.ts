import type { Variant } from '#node/shop/catalog/variant.ts'
import { toProductContext, toValueContext, type TextContext, type Translate } from '#util/text-contexts.ts'
import { joinCodes } from './index/codes.ts'
import { listVariantTexts } from './index/fields.ts'
import type { TermDictionary } from './index/term-dictionary.ts'
import type { OptionPool } from './option-pool.ts'
import { relationWeights } from './scoring.ts'
import type { Ranking } from './text-search.ts'
import { visitTerms } from './text/analyzer.ts'

/** The weights of a matching SKU or barcode. They outweigh any number of matching option values. */
const codeWeights = [
  ['full', 100],
  ['parts', 50],
] as const

/**
 * Determines which variants of a product a search text refers to, by their option values, SKUs or barcodes.
 * For example, "red shirt" refers to a shirt's red variants.
 */
export function createVariantMatcher(ranking: Ranking, dictionary: TermDictionary, translate: Translate) {
  /** For each option value, how well it matches each word (clause) of the search. */
  const weightsByText = new Map<string, number[]>()
  /** The same weights, indexed by the value's numeric code in the option pool. */
  const weightsByCode: number[][] = []

  function weighCodes(variants: readonly Variant[]): number {
    const codes = joinCodes(variants)
    const patterns = ranking.codes
    const found = codeWeights.find(([match]) => patterns.some((pattern) => pattern.test(codes, match)))
    if (found !== undefined) return found[1]
    // Give a substring match only a tiny weight, which just breaks ties. A short substring occurs in many
    // codes by chance.
    return patterns.some((one) => one.characters.length > 2 && one.test(codes, 'substring')) ? 0.001 : 0
  }

  function weighOptions(variant: Variant, context: TextContext): number {
    const byText = listVariantTexts(variant, translate, context).map((text) =>
      weightsByText.getOrInsertComputed(text, () => weighText(text)),
    )
    return ranking.words.reduce((sum, _, at) => sum + Math.max(0, ...byText.map((all) => all[at]!)), 0)
  }

  function weighValue({ name, value }: ReturnType<OptionPool['get']>): number[] {
    return weighText(translate(value, toValueContext(name)))
  }

  function weighText(text: string): number[] {
    const ids: number[] = []
    visitTerms(text, (term) => ids.push(dictionary.find(term) ?? -1))
    return ranking.words.map((match) => {
      const found = match.filter(([, terms]) => ids.some((id) => terms.includes(id)))
      // Subtract a little for each term in the value, so that shorter values win: "Black" fits the query
      // "black" better than "Black Stripe" does.
      return Math.max(0, ...found.map(([relation]) => relationWeights[relation] - ids.length / 1_000))
    })
  }

  return {
    /**
     * Returns the variants that fit the search best. If the search refers to no particular variant, returns all
     * of them.
     */
    select(handle: string, variants: readonly Variant[]): Variant[] {
      const hasCode = weighCodes(variants) > 0
      const context = toProductContext({ handle })
      const weights = variants.map((one) => weighOptions(one, context) + (hasCode ? weighCodes([one]) : 0))
      const highest = Math.max(...weights)
      return variants.filter((_, at) => weights[at] === highest)
    },

    /**
     * Returns how well a variant's option values fit the search. The numeric codes of those values are in
     * `records`, from `start` up to `end`.
     */
    weighRecord(pool: OptionPool, records: ArrayLike<number>, start: number, end: number): number {
      let sum = 0
      for (let clause = 0; clause < ranking.words.length; clause += 1) {
        let best = 0
        for (let at = start; at < end && records[at]! >= 0; at += 1) {
          const code = records[at]!
          best = Math.max(best, (weightsByCode[code] ??= weighValue(pool.get(code)))[clause]!)
        }
        sum += best
      }
      return sum
    },
  }
}

/** The service that `createVariantMatcher` returns. */
export type VariantMatcher = ReturnType<typeof createVariantMatcher>
