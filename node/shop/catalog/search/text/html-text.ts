import { stripTags } from '../../normalize.ts'

const entityPattern = /&(?:#(\d{1,7})|#x([\da-f]{1,6})|([a-z][a-z\d]{1,9}));/gi
type Characters = ReadonlyMap<string, string>
/** The accents in names such as `&uuml;`. */
// prettier-ignore
const accents: Characters = new Map(Object.entries({
  grave: '\u0300', acute: '\u0301', circ: '\u0302', tilde: '\u0303', uml: '\u0308', ring: '\u030a', caron: '\u030c', cedil: '\u0327',
}))
/** The other entities that can be part of a term. */
// prettier-ignore
const named: Characters = new Map(Object.entries({
  amp: '&', quot: '"', rdquo: '"', apos: "'", rsquo: "'", shy: '', times: '×', sup2: '²', sup3: '³',
  frac12: '½', frac14: '¼', frac34: '¾', szlig: 'ß', aelig: 'æ', oelig: 'œ', oslash: 'ø', eth: 'ð', thorn: 'þ',
}))

function decodeEntity(_entity: string, decimal?: string, hexadecimal?: string, name?: string): string {
  if (name === undefined) {
    const code = decimal === undefined ? Number.parseInt(hexadecimal ?? '', 16) : Number(decimal)
    return code <= 0x10ffff ? String.fromCodePoint(code) : ' '
  }
  const accent = accents.get(name.slice(1))
  return accent === undefined ? (named.get(name.toLowerCase()) ?? ' ') : name.charAt(0) + accent
}

/** Returns the searchable text of a description. An entity that is no part of a word becomes a space. */
export function extractText(html: string): string {
  return stripTags(html).replaceAll(entityPattern, decodeEntity)
}
