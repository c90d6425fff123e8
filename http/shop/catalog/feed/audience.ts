/** The gender and the age group of clothing. Google takes only its own English words for them. */

import { z } from 'zod'
import type { SharedContext } from '#http/core/context.ts'
import { toNames, toPropertyKey } from '#http/shop/catalog/properties.ts'
import { attributeNameSchema, toNameKey, type Attribute } from '#node/shop/catalog/attributes.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import type { Setting } from '#node/shop/settings/setting.ts'

/** The most words that the merchant can enter for one of Google's values. */
export const wordsMax = 20

const words = z.array(attributeNameSchema).max(wordsMax).default([])
/** For each of Google's values, the values of options and attributes that mean it, besides the usual ones. */
export const audienceSchema = z.object({
  female: words,
  male: words,
  unisex: words,
  newborn: words,
  infant: words,
  toddler: words,
  kids: words,
  adult: words,
})
type Audience = z.output<typeof audienceSchema>

/** The merchant's own words for genders and age groups. The name is stored, so it never changes. */
export const audienceSetting: Setting<Audience> = {
  name: 'feed-audience',
  schema: audienceSchema,
  initial: audienceSchema.parse({}),
}

const usualWords: { readonly [value in keyof Audience]: ReadonlySet<string> } = {
  female:
    toNames(`female, women, womens, women's, women’s, woman, ladies, girls, weiblich, damen, frauen, mädchen,
    femme, femmes, féminin, feminin, mujer, femenino, donna, femminile, dames, vrouw, vrouwelijk, kobieta, kobiety,
    damskie, damska, damski, dam, kvinna, kvinnor`),
  male: toNames(`male, men, mens, men's, men’s, man, boys, männlich, mannlich, herren, männer, jungen, homme, hommes,
    masculin, hombre, masculino, uomo, maschile, heren, mannelijk, mężczyzna, mężczyźni, męskie, męska, męski,
    herr, män`),
  unisex: toNames('unisex, unisexe, mixte, uniseks'),
  newborn: toNames('newborn, newborns, neugeborene, nouveau né, nouveau-né, noworodki, nyfödd'),
  infant: toNames('infant, infants, baby, babies, babys, bébé, bébés, niemowlęta, spädbarn'),
  toddler: toNames('toddler, toddlers, kleinkind, kleinkinder, peuters, småbarn'),
  kids: toNames('kids, children, kinder, enfant, enfants, niños, ninos, bambini, kinderen, dzieci, barn'),
  // Google counts teenagers as adults.
  adult: toNames(`adult, adults, teens, erwachsene, adulte, adultes, adulto, adultos, adulti, volwassenen,
    dorośli, vuxen, vuxna`),
}

/** Google's two attributes, with their values and the names that usually mean them. */
const attributes = {
  gender: {
    values: ['female', 'male', 'unisex'],
    names: toNames(
      'gender, target gender, geschlecht, zielgeschlecht, sexe, sexe cible, sexo, sesso, geslacht, płeć, kön',
    ),
  },
  age_group: {
    values: ['newborn', 'infant', 'toddler', 'kids', 'adult'],
    names: toNames(`age group, altersgruppe, tranche d'âge, tranche d’âge, grupo de edad, leeftijdsgroep,
      grupa wiekowa, åldersgrupp`),
  },
} as const

/** Returns whether a name usually means the gender or the age group, as `attribute` says. */
export function isUsualAudienceName(attribute: string, name: string): boolean {
  return Object.entries(attributes).some(
    ([one, { names }]) => one === attribute && names.has(toNameKey(name)),
  )
}

/**
 * Returns a function that finds the gender or the age group of a variant by its `options`. The function returns
 * undefined if nothing names one, and null if its values are unknown or contradict each other. Both genders
 * together are `unisex`, unless the variant's options name one of them.
 *
 * The usual words count only under a name that means the attribute, because "Baby" can be a color or a motif.
 * The merchant's own words count under any name. The product's metadata has such a name, or the value itself.
 */
export function createAudienceFinder(
  { node }: SharedContext,
  attribute: keyof typeof attributes,
  product: Product,
): (options: Readonly<Record<string, string>>) => keyof Audience | null | undefined {
  const own = node.settings.read(audienceSetting).value
  const linked = toNameKey(product.metadata?.[toPropertyKey(attribute)] ?? '')
  const candidates: readonly (keyof Audience)[] = attributes[attribute].values
  const ownWords = new Map(
    candidates.toReversed().flatMap((one) => own[one].map((word) => [toNameKey(word), one])),
  )
  const match = ({ name, values }: Attribute) => {
    const isMeant = toNameKey(name) === linked || isUsualAudienceName(attribute, name)
    const find = (key: string) =>
      ownWords.get(key) ?? candidates.find((one) => isMeant && usualWords[one].has(key)) ?? []
    return {
      isMeant,
      found: new Set(isMeant || ownWords.size > 0 ? values.map(toNameKey).flatMap(find) : []),
    }
  }
  const stated = linked === '' ? [] : [{ name: linked, values: [linked] }]
  const shared = [...stated, ...product.attributes].map(match)
  return (options) => {
    const all = [
      ...Object.entries(options).map(([name, value]) => match({ name, values: [value] })),
      ...shared,
    ]
    const found = all.find((one) => one.found.size > 0)?.found
    if (found === undefined) return all.some(({ isMeant }) => isMeant) ? null : undefined
    const isChosen = (one: keyof Audience): boolean =>
      found.size === 1 || Object.values(options).some((value) => usualWords[one].has(toNameKey(value)))
    const chosen = [...found].filter(isChosen)
    if (chosen.length === 1) return chosen[0]
    return attribute === 'gender' ? 'unisex' : null
  }
}
