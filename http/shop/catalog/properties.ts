/**
 * Finds a product's color, size, material and pattern for search engines, among its options and attributes. A
 * missing property is better than a wrong one, so nothing is guessed from a part of an attribute's name.
 */

import type { SharedContext } from '#http/core/context.ts'
import type { Translator } from '#http/core/ui/i18n/translator.ts'
import { attributeSetting } from '#node/shop/catalog/attribute-setting.ts'
import { omitNamed, toNameKey } from '#node/shop/catalog/attributes.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import type { Variant } from '#node/shop/catalog/variant.ts'
import { translateAttribute } from './attributes.ts'
import { findColors } from './storefront/colors.ts'

/** Returns the names in a text that separates them with commas. */
export function toNames(text: string): ReadonlySet<string> {
  return new Set(text.split(',').map(toNameKey))
}

/** The properties by which Google lets variants differ, and the names that usually mean them. */
const usualNames = {
  color:
    toNames(`color, colors, colour, colours, couleur, couleurs, coloris, colore, colori, colores, kleur, cor,
    kolor, färg, farve, farge, barva, farba, väri, szín, farbe, farben, main color, main colour, primary color`),
  size: toNames(`size, sizes, taille, pointure, talla, taglia, maat, tamanho, tamaño, rozmiar, storlek, størrelse,
    velikost, veľkosť, koko, méret, größe, grösse, groesse, shoe size, clothing size, ring size, schuhgröße`),
  material:
    toNames(`material, materials, materiale, materiaal, matière, matériau, fabric, stoff, tejido, tessuto,
    tissu, obermaterial, materiał, tkanina, tyg`),
  pattern: toNames('pattern, muster, motif, patroon, estampado, wzór, mönster'),
}
type Property = keyof typeof usualNames
const allProperties = Object.keys(usualNames) as Property[]

/** The patterns that Shopify's exports list in the same cell as the colors. */
const patterns =
  toNames(`abstract, animal, camouflage, checkered, chevron, damask, dots, floral, geometric, hearts,
  leaves, logo, paisley, plaid, solid, stars, striped, text, tie dye, geblumt, geblümt, gepunktet, gestreift,
  kariert, einfarbig, fleuri, raye, rayé, rayures, uni, rayas, cuadros, liso, floreale, righe,
  gestreept, geruit`)

/**
 * Returns the key of a product's metadata whose value names the option or attribute with a property. For
 * example, an import sets `feed.color` to "Style" if the file says that this option is the color.
 */
export function toPropertyKey(property: string): string {
  return `feed.${property}`
}

/**
 * Returns the property that a whole name usually means. A note in parentheses is ignored after a size, as in
 * "Size (inches)", or if it is an abbreviation, as in "Color (RAL)". "Color (temperature)" is no color.
 */
export function findUsualProperty(name: string): Property | undefined {
  const key = toNameKey(name.normalize().replace(/\([^()]*\)\s*$|:\s*$/, ''))
  const found = allProperties.find((property) => usualNames[property].has(key))
  return found === 'size' || !/\([^()]*\p{Ll}{3}/u.test(name) ? found : undefined
}

/**
 * Returns the property of an option for a kind of color or size, such as "Fabric color" or "Rahmengröße".
 * "Color temperature" is none, and neither is "Light color" with the value "2700 K".
 */
function findKindOfProperty(name: string, values: readonly string[]): Property | undefined {
  const [, color, size] = /(\scolou?r|farbe)$|(\ssize|gr(?:ö|oe)(?:ß|ss)e)$/i.exec(name) ?? []
  if (size) return 'size'
  return color && values.some((value) => findColors(value).length > 0) ? 'color' : undefined
}

/**
 * Maps the names of a product's options and attributes to schema.org properties. Each property is used once,
 * and an option takes precedence. A kind of color or size counts only if no whole name has that property.
 *
 * A name has the property for which the merchant has chosen it, or else the one that the product's metadata
 * gives it. The usual names, and their translations, count only for a property without chosen names.
 */
export function mapProperties(
  { node }: SharedContext,
  { options, attributes, metadata }: Product,
  listTranslations: (name: string) => string[] = () => [],
): ReadonlyMap<string, string> {
  const chosen = node.settings.read(attributeSetting).value
  const names = new Map<string, string>()
  const findUsual = (name: string, find: typeof findUsualProperty): Property | undefined =>
    [name, ...listTranslations(name)].map(find).find((usual) => usual && chosen[usual].length === 0)
  for (const { name } of [...options, ...attributes]) {
    const isNamed = (other = ''): boolean => toNameKey(other) === toNameKey(name)
    const property =
      allProperties.find((one) => chosen[one].some(isNamed)) ??
      allProperties.find((one) => isNamed(metadata?.[toPropertyKey(one)])) ??
      findUsual(name, findUsualProperty)
    if (property !== undefined) names.getOrInsert(property, name)
  }
  for (const { name, values } of options) {
    const property = findUsual(name, (text) => findKindOfProperty(text, values))
    if (property && ![...names.values()].includes(name)) names.getOrInsert(property, name)
  }
  return new Map([...names].map(([property, name]) => [name, property]))
}

/**
 * Returns a text as lowercase words with a space on both sides, so that `includes` finds only whole words.
 */
function toPhrase(text: string): string {
  return ` ${text
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}]+/gu, ' ')
    .trim()} `
}

/**
 * Returns a function that selects those `values` of an attribute that a variant has. Without a variant, it
 * selects those that all variants share.
 *
 * An attribute often lists the values of all variants. With the option "Model: Black, Pink", the color
 * "Black, Pink" gives each variant its own color, and the color "Pink" gives the black variant none. Several
 * values are shared only if the variants differ by nothing but other properties and measures, such as "2 m".
 */
function createSelector(
  { options }: Product,
  properties: ReadonlyMap<string, string>,
  property: string,
  values: readonly string[],
): (variant?: Variant) => string[] {
  const open = options.filter((option) => option.values.length > 1 && !properties.has(option.name))
  const choices = open.flatMap((option) => option.values)
  const phrases = values.map(toPhrase)
  const listNamed = (text: string): string[] => {
    const phrase = toPhrase(text)
    const named = phrases.filter((one) => phrase.includes(one))
    // "Light blue" does not also name "Blue".
    const longest = named.filter((one) => named.every((other) => other === one || !other.includes(one)))
    return values.filter((_value, at) => longest.includes(phrases[at]!))
  }
  const differs = choices.some(
    (choice) =>
      listNamed(choice).length > 0 ||
      (property === 'color' && findColors(choice).length > 0) ||
      (values.length > 1 && !/^\d.*\D$/.test(choice)),
  )
  if (!differs) return () => [...values]
  return (variant) =>
    variant ? listNamed(open.map(({ name }) => variant.options[name] ?? '').join(' ')) : []
}

/**
 * Returns a function that lists the properties that a product's attributes give a variant, as in
 * `['material', 'Wool/Silk']`. Without a variant, it lists those that all variants share.
 */
export function createPropertyLister(
  i18n: Translator,
  product: Product,
  properties: ReadonlyMap<string, string>,
): (variant?: Variant) => (readonly [property: string, value: string])[] {
  const sources = omitNamed(product.attributes, product.options).flatMap(({ name, values }) => {
    const property = properties.get(name)
    if (property === undefined) return []
    const own = values.filter((value) => property !== 'color' || !patterns.has(toNameKey(value)))
    return { name, property, select: createSelector(product, properties, property, own) }
  })
  return (variant) =>
    sources.flatMap(({ name, property, select }) => {
      const { values } = translateAttribute(i18n, { name, values: select(variant) })
      // Google takes up to three colors or materials, separated by slashes. An item has one size and one
      // pattern.
      const isValid = ['color', 'material'].includes(property) ? values.length > 0 : values.length === 1
      return isValid ? [[property, values.slice(0, 3).join('/')] as const] : []
    })
}

/** Returns whether a value is a size of clothing in letters, such as `M`, `xs`, `2XL` or `S/M`. */
export function isLetterSize(value: string): boolean {
  return value.split(/[ /-]/).every((part) => /^(?:(?:\d?x{1,5})?[sl]|m)$/i.test(part))
}
