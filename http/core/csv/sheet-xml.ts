/** Prepares the XML of a worksheet for the library that reads it. */

/** Matches a cell that has an address and no content. Such a cell only carries a format. */
const emptyCell = /<(?:\w{1,10}:)?c (?=[^<>]{0,200}\br=)[^<>]{0,200}(?:\/>|><\/(?:\w{1,10}:)?c>)/g
/** Matches a cell whose position follows from the cell before it. */
const cellWithoutAddress = /<(?:\w{1,10}:)?c(?=[\s/>])(?![^<>]{0,200}\br=)/
/** Matches the type of a text formula's cell that has no value element. */
const typeWithoutResult =
  / t="str"(?=[^<>]{0,200}><(?:\w{1,10}:)?f\b[^<>]{0,200}(?:\/>|>[^<]*<\/(?:\w{1,10}:)?f>)<\/)/g

/** Matches the type of a relationship to a tab that is no worksheet. */
const otherSheetType =
  /(\bType=["'])[^"'<>]{0,200}\/(?:chartsheet|dialogsheet|xl(?:Intl)?Macrosheet)(?=["'])/g

/**
 * Returns the relationships of a workbook, with each tab of a chart, a dialog or macros as a worksheet. The
 * library takes a workbook with such a tab for damaged.
 */
export function prepareRelationships(part: Buffer): Buffer {
  const xml = part.toString('latin1')
  const [, type] = /\bType=["']([^"'<>]{0,200}\/worksheet)["']/.exec(xml) ?? []
  return type
    ? Buffer.from(
        xml.replace(otherSheetType, (_, start: string) => start + type),
        'latin1',
      )
    : part
}

/**
 * Returns a worksheet without two things that the library misreads:
 * - It builds a grid up to the last cell, even if that is empty. One format at S1048576 would take 400 MiB.
 * - It reads a text formula without a result as an empty text. Without its type, the cell has no value.
 */
export function prepareSheet(part: Buffer): Buffer {
  // Latin-1 keeps each byte, and takes half the memory of other strings.
  const given = part.toString('latin1')
  const filled = cellWithoutAddress.test(given) ? given : given.replace(emptyCell, '')
  const xml = filled.replace(typeWithoutResult, '')
  return xml.length === given.length ? part : Buffer.from(xml, 'latin1')
}
