const entityPattern = /&(?:#(\d{1,7})|#x([\da-f]{1,6})|([a-z][a-z\d]{1,9}));/gi
type Characters = ReadonlyMap<string, string>
/** The accents in names such as `&uuml;`. */
// prettier-ignore
const accents: Characters = new Map(Object.entries({
  grave: '\u0300', acute: '\u0301', circ: '\u0302', tilde: '\u0303', uml: '\u0308', ring: '\u030a',
  caron: '\u030c', cedil: '\u0327',
}))
/** The other entities that can be part of a term. */
// prettier-ignore
const named: Characters = new Map(Object.entries({
  amp: '&', quot: '"', rdquo: '"', apos: "'", rsquo: "'", shy: '', times: '×', sup2: '²', sup3: '³',
  frac12: '½', frac14: '¼', frac34: '¾',
  szlig: 'ß', aelig: 'æ', oelig: 'œ', oslash: 'ø', eth: 'ð', thorn: 'þ',
}))

function decodeEntity(_entity: string, decimal?: string, hexadecimal?: string, name?: string): string {
  if (name === undefined) {
    const code = decimal === undefined ? Number.parseInt(hexadecimal ?? '', 16) : Number(decimal)
    return code <= 0x10ffff ? String.fromCodePoint(code) : ' '
  }
  const accent = accents.get(name.slice(1))
  return accent === undefined ? (named.get(name.toLowerCase()) ?? ' ') : name.charAt(0) + accent
}

/**
 * Returns the searchable text of an HTML description. Entities that can't be part of a word become spaces.
 */
export function extractText(html: string): string {
  return stripTags(html).replaceAll(entityPattern, decodeEntity)
}

/** Elements whose content is not visible text. */
const hidden = /^<(script|style)\b/i
const hiddenTagLength = '<script>'.length
const hiddenEnds = { script: /<\/script/gi, style: /<\/style/gi } as const

/** Returns the offset of the closing tag if `tag` opens a script or style element, otherwise `at`. */
function skipHiddenContent(html: string, tag: string, at: number): number {
  const name = hidden.exec(tag)?.[1]?.toLowerCase()
  if (name !== 'script' && name !== 'style') return at
  const end = hiddenEnds[name]
  end.lastIndex = at
  return end.exec(html)?.index ?? html.length
}

/** Replaces HTML tags with spaces in linear time, for indexing only: this is not a sanitizer. */
export function stripTags(html: string): string {
  const texts: string[] = []
  let at = 0
  for (;;) {
    const open = html.indexOf('<', at)
    const close = open < 0 ? -1 : html.indexOf('>', open)
    // No ">" follows, so the rest is text.
    if (close < 0) break
    texts.push(html.slice(at, open))
    at = skipHiddenContent(html, html.slice(open, open + hiddenTagLength), close + 1)
  }
  texts.push(html.slice(at))
  return texts.join(' ')
}
