/** Numbers and units, so that "1,5 l" and "1.5L" are the same term. Units are not converted. */

const thousands = String.raw`[1-9]\d{0,2}(?:[.,]\d{3}){1,3}(?![.,]?\d)`
const decimal = String.raw`(?<!\d[.,])\d+[.,]\d+(?![.,]?\d)`
/**
 * Matches a fraction with a one-digit numerator. With a larger numerator, the text is more likely a pair of
 * sizes, such as 38/40.
 */
const fraction = String.raw`\d/\d{1,2}(?![\d\/])`
const hasThousands = new RegExp(`^${thousands}`)

/** Returns the canonical form of a number: "1,50" becomes "1.5", and "1,000" becomes "1000". */
export function toCanonicalNumber(text: string): string {
  if (hasThousands.test(text)) return text.replaceAll(/[.,]/g, '')
  const [whole = '', decimals] = (text.startsWith('.') ? `0${text}` : text).split(/[.,]/)
  const significant = decimals?.replace(/0+$/, '') ?? ''
  return significant === '' ? whole : `${whole}.${significant}`
}

/** Each unit's symbol, followed by its other names. */
const unitNames = [
  'l liter liters litre litres litro litri litros ltr л',
  'ml milliliter milliliters millilitre millilitres мл',
  'g gram grams gramm gramme grammes gr г гр',
  'kg kilo kilos kilogram kilograms kilogramm кг',
  'mm millimeter millimeters millimetre millimetres мм',
  'cm centimeter centimeters centimetre centimetres zentimeter см',
  'm meter meters metre metres м',
  'in inch inches zoll',
  'ft foot feet',
  'oz ounce ounces',
  'lb lbs pound pounds',
  'gal gallon gallons',
  'qt quart quarts',
  'w watt watts вт',
  'v volt volts',
  ...'cl dl mg km kw kwh wh ah mah hz khz mhz ghz mb gb tb mp lm ct'.split(' '),
]

/** Maps each name of a unit to its symbol. */
export const unitSymbols: ReadonlyMap<string, string> = new Map(
  unitNames.flatMap((line) => line.split(' ').map((name, _, [symbol = name]) => [name, symbol] as const)),
)

/**
 * Matches a decimal number without its leading zero if a unit follows, as in ".5 oz". Without a unit, the
 * point may not be a decimal point, as in ".925 silver".
 */
const withoutZero =
  String.raw`(?<![\p{L}\p{N}.])\.\d+` + String.raw`(?="| ?(?:${[...unitSymbols.keys()].join('|')})(?!\p{L}))`

/** The source of a pattern that matches one number. */
export const numberSource = String.raw`${fraction}|${thousands}|${decimal}|\d+|${withoutZero}`
