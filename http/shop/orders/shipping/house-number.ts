/**
 * Finds the house number in a street line, for carriers that need it in a separate field. A wrong number
 * sends a parcel to the wrong door, so no number is returned unless the whole line matches a known pattern.
 */

/** A street line in parts. The `addition` is what follows the number, such as an apartment. */
export type StreetParts = { readonly street: string; readonly number: string; readonly addition: string }

const toSet = (codes: string): ReadonlySet<string> => new Set(codes.split(' '))

/**
 * The countries where the house number comes before the street. In these countries, a number at the end of
 * the line is part of the road's name, as in `Route 66`.
 */
const numberFirst = toSet('US CA GB IE IM JE GG AU NZ FR MC GP MQ GF RE ZA SG IN MY PH HK')
/**
 * The countries where the house number can come before or after the street. The empty string stands for an
 * address without a country.
 */
const eitherOrder = new Set(['BE', 'CH', 'LU', ''])
/**
 * The countries whose addresses are never split, because their streets have numbers for names, or their
 * houses are numbered by block.
 */
const withoutPattern = toSet('CO JP KR CN TW')
/** The countries where `12/3` means apartment 3 of house 12. Elsewhere, `12/3` is one house number. */
const slashIsAddition = toSet('AT BE PL NL')
/** The countries whose carriers accept only digits as the house number. */
const digitsOnly = toSet('NL FI')

/** Words for a part of a building. */
const unitWords =
  'apartment|appartement|appt?|apto?|unit|suite|ste|flat|floor|fl|building|bldg|bus|bte|bo[iî]te|box|top|' +
  't[uü]r|stiege|stg|stock|etage|étage|[oeud]g|whg|wohnung|we|haus|hinterhaus|vorderhaus|hh|piso|planta|' +
  'puerta|pta|portal|bajo|local|esc|escalera|escalier|bloco|bloque|b[aâ]t|bâtiment|int|interno|scala|piano|' +
  'lok|m|lgh|hoog|huis|zimmer|raum|gebäude|halle|objekt|eingang|aufgang|klingel|nave|parcela|casa|kamer'
/**
 * Words that show that the following number is not a house number, but that of a post office box, a plot or a
 * road.
 */
const otherWords =
  'km|lote?|plot|postfach|postbus|postboks|postale|apartado|correos|pocztowa|bp|cp|my post|pickpost|zone|' +
  'statale|provinciale|regionale|nacional|nationale|(?:bundes|staats|kreis)str(?:aße|asse)?|der [abkls]'
const endsWithLabel = new RegExp(String.raw`(?:^|[\s,.])(?:${unitWords}|${otherWords})\.?$`, 'iu')
const streetWords = 'str|straße|strasse|weg|gasse|platz|allee|straat|laan|plein'
/**
 * Matches a bare word for "street". A number after it is the street's name and not a house number, as in
 * Berlin's `Straße 101`.
 */
const unnamed = new RegExp(String.raw`^(?:${streetWords}|calle|avenida|via|ul)\.?$`, 'iu')
const endsWithStreet = new RegExp(String.raw`(?:${streetWords})\.?$`, 'iu')
const frenchWords =
  'rue|av|ave|avenue|bd|bld|boulevard|chaussée|chemin|route|place|quai|allée|impasse|square|drève|clos'
const startsInFrench = new RegExp(String.raw`^(?:${frenchWords})[. ]`, 'iu')
const unit = String.raw`(?:${unitWords})(?!\p{L})`
/**
 * Matches an addition to a house number that says what its digits mean, such as `bus 3`, `3º B`, `2. OG` or
 * `2. th`. Digits without such a label are ambiguous.
 */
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
/** Matches a year, which is more likely part of the street's name than a house number, as in `Plein 1945`. */
const year = /^(?:1[89]|20)\d\d(?!\d)/

const trim = (text: string): string => text.replace(/^[\s,./-]+|[\s,]+$/g, '')

/**
 * Returns the house number at the start of `text`, or undefined. `3º` and `3. OG` are not house numbers,
 * because they mean the third floor.
 */
function readNumber(text: string, country: string): string | undefined {
  if (digitsOnly.has(country)) return /^\d{1,4}(?!\d)/.exec(text)?.[0]
  const letter = String.raw`(?: ?[a-ln-z](?:-[a-z])?(?![\p{L}\d]|\.? \d))?`
  const one = String.raw`(\d{1,4})(?![\dºª°]|o(?!\p{L})|\. ?${unit})${letter}`
  const [whole, single, start, separator, end] =
    new RegExp(`^(${one})(?: ?([-/]) ?${one})?`, 'iu').exec(text) ?? []
  // Decide whether two joined numbers form one house number. `12-14` is a range, except in Spain, where the
  // second number is the floor. In Poland, `12/14` is one house only if an apartment number follows.
  const isRange = separator === '-' && Number(end) > Number(start) && country !== 'ES'
  const hasApartment = country === 'PL' && /^[ ,]*(?:\/|m|lok)/i.test(text.slice(whole?.length))
  const isOneHouse = separator === '/' && (!slashIsAddition.has(country) || hasApartment)
  return isRange || isOneHouse ? whole : single
}

function splitLast(line: string, country: string): StreetParts | null {
  const start = line.replace(ordinal, (found) => '_'.repeat(found.length)).search(/\d/)
  // The number must follow a separator or the end of a word. That accepts `Musterstr.12` and `Musterweg12`,
  // but not `B96`, which is the name of a road.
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
/**
 * Matches a floor, or a second house number with its street, either of which makes the first number
 * uncertain. It doesn't match a date in a street's name, as in `rue du 8 Mai 1945`.
 */
const otherNumber = /^(?:[eè]me|[eé]tage|floor)\b|(?:^|(?<!\bd(?:u|es?)) (?=\S+ \p{L}+ \p{L}))\d+[a-z]? /iu
const leadingUnit = new RegExp(String.raw`^(?:${unit}\.? |#)[\da-z]{1,5},? (?=\d)`, 'iu')
const trailingUnit = new RegExp(String.raw`,| (?=#|${unit}\.? #?(?:[a-z]?\d\w*|[a-z])$)`, 'iu')

function splitFirst(line: string, country: string): StreetParts | null {
  const [before = ''] = leadingUnit.exec(line) ?? []
  const { number, suffix = '', rest = '' } = first.exec(line.slice(before.length))?.groups ?? {}
  // Give up if there is no number, or if a Canadian number has a hyphen: `3-12` there means unit 3 of house
  // 12, and not a range.
  if (number === undefined || (country === 'CA' && number.includes('-'))) return null
  const end = trailingUnit.exec(rest)?.index ?? rest.length
  const street = rest.slice(0, end)
  const after = trim(rest.slice(end))
  // Give up if the line has another number that could be the house number, as in `3 Rose Court, 12 High
  // Street` or `3 12 High Street`. A labeled number, such as `#4` or `Apt 4`, is fine.
  const isLabeled = after.startsWith('#') || labeledAddition.test(after)
  if (otherNumber.test(street) || (/\d/.test(after) && !isLabeled)) return null
  if (!/\p{L}{2}/u.test(street) || new RegExp(`^${unit}$`, 'iu').test(street)) return null
  // Reject a leading number that may not be a house number. In countries that allow both orders, it may be
  // part of the street's name, as in `11 Julilaan`, so accept it only before a French street name. (An
  // address without a country is also accepted if its street has no digits.) In France, reject ordinals such
  // as `3e` and postal codes such as `75001`.
  if (eitherOrder.has(country) && !startsInFrench.test(street) && (country !== '' || /\d/.test(street)))
    return null
  if (country === 'FR' && /^(?:\d+e|\d{5})$/.test(number)) return null
  return { street, number, addition: [suffix, trim(before), after].filter((part) => part !== '').join(', ') }
}

function splitLine(text: string, country: string): StreetParts | null {
  if (numberFirst.has(country)) return splitFirst(text, country)
  return splitLast(text, country) ?? (eitherOrder.has(country) ? splitFirst(text, country) : null)
}

/**
 * Splits an address's street lines into street, house number and addition. Returns null if the house number
 * is missing or uncertain.
 *
 * A second line with only a number is joined to the first. If a later line looks like a street with its own
 * number, the result is null, because the first line may name a company or a building.
 */
export function splitStreet(lines: readonly string[], country = ''): StreetParts | null {
  if (lines.some(({ length }) => length > 200) || withoutPattern.has(country)) return null
  const [text = '', ...more] = lines.map((line) => line.replaceAll(/\s+/g, ' ').trim())
  if (more.some((line) => splitLine(line, country) !== null)) return null
  const isContinued = !/\d/.test(text) && /^\d{1,4} ?[a-z]?$/i.test(more[0] ?? '')
  return splitLine(isContinued ? `${text} ${more[0]}` : text, country)
}
