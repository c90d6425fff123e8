/**
 * Finds the house number in a street line, for carriers that want it apart. A wrong number sends a parcel to
 * the wrong door, so a line that fits no pattern as a whole gets none.
 */

/** A street line in parts. The `addition` is what follows the number, such as an apartment. */
export type StreetParts = { readonly street: string; readonly number: string; readonly addition: string }

const toSet = (codes: string): ReadonlySet<string> => new Set(codes.split(' '))

/** Where the number comes before the street, so that a last one belongs to a road, as in `Route 66`. */
const numberFirst = toSet('US CA GB IE IM JE GG AU NZ FR MC GP MQ GF RE ZA SG IN MY PH HK')
/** Where both orders are usual, and an address without a country. */
const eitherOrder = new Set(['BE', 'CH', 'LU', ''])
/** Where streets have numbers for names, or houses are numbered by block. */
const withoutPattern = toSet('CO JP KR CN TW')
/** Where `12/3` is the house 12 and its apartment 3. Elsewhere it is one house. */
const slashIsAddition = toSet('AT BE PL NL')
/** Where carriers take only digits as the number. */
const digitsOnly = toSet('NL FI')

/** Words for a part of a building. */
const unitWords =
  'apartment|appartement|appt?|apto?|unit|suite|ste|flat|floor|fl|building|bldg|bus|bte|bo[iî]te|box|top|' +
  't[uü]r|stiege|stg|stock|etage|étage|[oeud]g|whg|wohnung|we|haus|hinterhaus|vorderhaus|hh|piso|planta|' +
  'puerta|pta|portal|bajo|local|esc|escalera|escalier|bloco|bloque|b[aâ]t|bâtiment|int|interno|scala|piano|' +
  'lok|m|lgh|hoog|huis|zimmer|raum|gebäude|halle|objekt|eingang|aufgang|klingel|nave|parcela|casa|kamer'
/** Words before a number that is no house's, but that of a box, a plot or a road. */
const otherWords =
  'km|lote?|plot|postfach|postbus|postboks|postale|apartado|correos|pocztowa|bp|cp|my post|pickpost|zone|' +
  'statale|provinciale|regionale|nacional|nationale|(?:bundes|staats|kreis)str(?:aße|asse)?|der [abkls]'
const endsWithLabel = new RegExp(String.raw`(?:^|[\s,.])(?:${unitWords}|${otherWords})\.?$`, 'iu')
const streetWords = 'str|straße|strasse|weg|gasse|platz|allee|straat|laan|plein'
/** A street without a name has a number for one, as Berlin's `Straße 101`. */
const unnamed = new RegExp(String.raw`^(?:${streetWords}|calle|avenida|via|ul)\.?$`, 'iu')
const endsWithStreet = new RegExp(String.raw`(?:${streetWords})\.?$`, 'iu')
const frenchWords =
  'rue|av|ave|avenue|bd|bld|boulevard|chaussée|chemin|route|place|quai|allée|impasse|square|drève|clos'
const startsInFrench = new RegExp(String.raw`^(?:${frenchWords})[. ]`, 'iu')
const unit = String.raw`(?:${unitWords})(?!\p{L})`
/** An addition with digits must say what they count: `bus 3`, `3º B`, `2. OG`, `2. th`. */
const labeledAddition = new RegExp(
  String.raw`^(?:${unit}|\d{1,2}\.? ?(?:[ºª°]|${unit}|(?:th|tv|mf|tr|sal)$))`,
  'iu',
)
const shortAddition = /^(?:\p{L}{1,2}|[ivx]{3}|bis|ter|quater)\.?$/iu
/** An ordinal number in a street's name: `2e Voorbeeldstraat`, `Straße des 17. Juni`. */
const ordinal = new RegExp(
  String.raw`^\d{1,2}(?:e|de|ste|er|ère) (?=\p{L})|(?<!\d|(?:${streetWords})\.? )\d{1,2}\. ?(?=\p{L}{3})`,
  'giu',
)
const numberLabel = /(?:^|[\s,]+)(?:(?:haus-?|huis)?(?:nr|nummer)|no|n\.?[º°]|n|nro|n[uú]m|n[uú]mero)[.:]?$/iu
/** A year is more likely a part of the name, as in `Plein 1945`. */
const year = /^(?:1[89]|20)\d\d(?!\d)/

const trim = (text: string): string => text.replace(/^[\s,./-]+|[\s,]+$/g, '')

/** Returns the house number that a text begins with. `3º` and `3. OG` are stories. */
function readNumber(text: string, country: string): string | undefined {
  if (digitsOnly.has(country)) return /^\d{1,4}(?!\d)/.exec(text)?.[0]
  const letter = String.raw`(?: ?[a-ln-z](?:-[a-z])?(?![\p{L}\d]|\.? \d))?`
  const one = String.raw`(\d{1,4})(?![\dºª°]|o(?!\p{L})|\. ?${unit})${letter}`
  const [whole, single, start, separator, end] =
    new RegExp(`^(${one})(?: ?([-/]) ?${one})?`, 'iu').exec(text) ?? []
  // In Spain, `12-3` is the third story. A Polish `12/14` is one house if an apartment follows.
  const isRange = separator === '-' && Number(end) > Number(start) && country !== 'ES'
  const hasApartment = country === 'PL' && /^[ ,]*(?:\/|m|lok)/i.test(text.slice(whole?.length))
  const isOneHouse = separator === '/' && (!slashIsAddition.has(country) || hasApartment)
  return isRange || isOneHouse ? whole : single
}

function splitLast(line: string, country: string): StreetParts | null {
  const start = line.replace(ordinal, (found) => '_'.repeat(found.length)).search(/\d/)
  // `B96` is a road, but `Musterstr.12` and `Musterweg12` are addresses.
  if (start < 1 || !/(?:[\s,.:º°]|\p{Ll}{2}|\p{Lu}{4})$/u.test(line.slice(0, start))) return null
  const street = trim(trim(line.slice(0, start)).replace(numberLabel, ''))
  if (!/\p{L}{2}/u.test(street) || endsWithLabel.test(street) || unnamed.test(street)) return null
  const number = year.test(line.slice(start)) ? undefined : readNumber(line.slice(start), country)
  if (number === undefined) return null
  const rest = line.slice(start + number.length)
  const addition = trim(rest)
  const isAttached =
    (slashIsAddition.has(country) && /^ ?\//.test(rest)) ||
    (country === 'BE' && /^,? b\.? ?\d{1,4}$/i.test(rest)) ||
    (digitsOnly.has(country) && /^(?: ?-[\da-z]{1,4}| ?[a-z][ -]?\d{1,3})$/i.test(rest))
  const isText = !/\d/.test(addition) && !endsWithStreet.test(addition)
  const isRemark = isText && (rest.startsWith(',') || shortAddition.test(addition))
  const isKnown = addition === '' || isAttached || isRemark || labeledAddition.test(addition)
  return isKnown ? { street, number, addition } : null
}

const first = new RegExp(
  String.raw`^(?<number>\d{1,5}[a-z]?(?:-\d{1,5}[a-z]?)?)` +
    String.raw`(?: ?(?<suffix>bis|ter|quater|1/2|(?<= )[a-z](?= (?:${frenchWords}) )))?,? (?<rest>.+)$`,
  'iu',
)
/** A story, or a second house number with its street. `rue du 8 Mai 1945` has neither. */
const otherNumber = /^(?:[eè]me|[eé]tage|floor)\b|(?:^|(?<!\bd(?:u|es?)) (?=\S+ \p{L}+ \p{L}))\d+[a-z]? /iu
const leadingUnit = new RegExp(String.raw`^(?:${unit}\.? |#)[\da-z]{1,5},? (?=\d)`, 'iu')
const trailingUnit = new RegExp(String.raw`,| (?=#|${unit}\.? #?(?:[a-z]?\d\w*|[a-z])$)`, 'iu')

function splitFirst(line: string, country: string): StreetParts | null {
  const [before = ''] = leadingUnit.exec(line) ?? []
  const { number, suffix = '', rest = '' } = first.exec(line.slice(before.length))?.groups ?? {}
  // In Canada, `3-12` is the unit 3 of the house 12.
  if (number === undefined || (country === 'CA' && number.includes('-'))) return null
  const end = trailingUnit.exec(rest)?.index ?? rest.length
  const street = rest.slice(0, end)
  const after = trim(rest.slice(end))
  // `3 Rose Court, 12 High Street` has two candidates, and so has `3 12 High Street`.
  const isLabeled = after.startsWith('#') || labeledAddition.test(after)
  if (otherNumber.test(street) || (/\d/.test(after) && !isLabeled)) return null
  if (!/\p{L}{2}/u.test(street) || new RegExp(`^${unit}$`, 'iu').test(street)) return null
  // Where the number can come last, `11 Julilaan` is a name. In France, `3e` is ordinal and `75001` a town.
  if (eitherOrder.has(country) && !startsInFrench.test(street) && (country !== '' || /\d/.test(street)))
    return null
  if (country === 'FR' && /^(?:\d+e|\d{5})$/.test(number)) return null
  return { street, number, addition: [suffix, trim(before), after].filter(Boolean).join(', ') }
}

function splitLine(text: string, country: string): StreetParts | null {
  if (numberFirst.has(country)) return splitFirst(text, country)
  return splitLast(text, country) ?? (eitherOrder.has(country) ? splitFirst(text, country) : null)
}

/**
 * Returns the parts of an address's street, or null if its house number is missing or uncertain. Some people
 * put the number alone on the second line, and some a company or a building before the street's line.
 */
export function splitStreet(lines: readonly string[], country = ''): StreetParts | null {
  if (lines.some(({ length }) => length > 200) || withoutPattern.has(country)) return null
  const [text = '', ...more] = lines.map((line) => line.replaceAll(/\s+/g, ' ').trim())
  if (more.some((line) => splitLine(line, country) !== null)) return null
  const isContinued = !/\d/.test(text) && /^\d{1,4} ?[a-z]?$/i.test(more[0] ?? '')
  return splitLine(isContinued ? `${text} ${more[0]}` : text, country)
}
