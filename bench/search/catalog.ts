/** A large catalog with realistic texts, and the searches that cost the most in it. */

import type { SampleProduct } from '#test/cases/search/judged-shop.ts'
import { loadRetailShop } from '#test/cases/search/retail.ts'
import { seededRandom } from '#test/sim/machines/random.ts'

const colors = 'Black White Navy Red Green Gray Mustard Olive'.split(' ')
const syllables =
  'ba ber co con da el fa gri ing ka lo ma mer ni on pro qui ra ser sto ta ter ul va win zo'.split(' ')

/** Words that are in the description of every product. */
export const commonWords =
  'quality durable material design modern everyday simple crafted finish shipping'.split(' ')

/** Searches that each stress one part of the engine. */
export const hardSearches: readonly string[] = [
  'e',
  'co',
  'the and with for this',
  [...commonWords, 'and', 'the'].join(' '),
  [...commonWords, 'and', 'zzqx'].join(' '),
  'con com pro pre sta ste ber mer ter ser sto co',
  'ing ter ion ent ers mer ber ser con pro sto win',
  'qualty durabel materail desing modren',
  'conx prox terx berx',
  'leather jaket with zzqx',
  'abcdefghijklmnopqrstuvwxyz '.repeat(7),
  'sku',
  'sku-1',
  'sku-12345-0',
  '2345',
  '400638',
  'black jacket 4006381',
  '1 2 3 4 5 6 7 8 9 10 11 12',
  '1.5 l 160x230 3/4" black',
  '男士纯棉衬衫',
]

/**
 * Returns a function that builds the product with a number, for numbers in ascending order. It has three
 * variants, and about 100 words from the judged catalog. Invented names bring the vocabulary of 100,000
 * products to about 100,000 words.
 */
export function createProductGenerator(): (number: number) => Required<SampleProduct> {
  const { products } = loadRetailShop()
  const random = seededRandom(1)
  const invent = (): string =>
    Array.from({ length: 2 + random.below(3) }, () => random.pick(syllables)).join('')
  return (number) => {
    const one = random.pick(products)
    const other = random.pick(products)
    const values = [0, 1, 2].map((at) => colors[(number + at) % colors.length] ?? '')
    const details = `${invent()} ${invent()} ${commonWords.join(' ')}`
    return {
      title: `${invent()} ${one.title}`,
      description: `<p>${one.description}</p><p>${other.description}</p><ul><li>${details}</li></ul>`,
      category: one.category ?? '',
      tags: [...(one.tags ?? []), `collection ${random.below(5_000)}`],
      values,
      skus: values.map((_, at) => `SKU-${number}-${at}`),
      barcodes: values.map((_, at) => String(4_006_381_000_000 + 3 * number + at)),
    }
  }
}
