import { SoukError } from '#util/errors.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { tryParseJson } from '#util/json.ts'

/** A keyset pagination position: the sort key and id of a page's last row. */
export type CursorPosition = { readonly key: string | number; readonly id: string }

/** The maximum length of a cursor. It fits the longest sort key and id, as JSON in base64url. */
const cursorLengthMax = 2_000

function invalidCursor(): SoukError {
  return invalidRequest('the cursor does not belong to this list; start again without it')
}

/** Encodes an opaque pagination cursor. `list` names the list and its sort order. */
export function encodeCursor(list: string, position: CursorPosition): string {
  return Buffer.from(JSON.stringify([list, position.key, position.id])).toString('base64url')
}

/**
 * Decodes a pagination cursor.
 * @throws `invalid-request` if it is malformed or belongs to another list.
 */
export function decodeCursor(list: string, keyType: 'string' | 'number', cursor: string): CursorPosition {
  if (cursor.length > cursorLengthMax || !/^[A-Za-z0-9_-]+$/.test(cursor)) throw invalidCursor()
  const parsed = tryParseJson(Buffer.from(cursor, 'base64url').toString('utf8'))
  if (!Array.isArray(parsed) || parsed.length !== 3) throw invalidCursor()
  const [name, key, id] = parsed as unknown[]
  if (name !== list || typeof id !== 'string' || typeof key !== keyType) throw invalidCursor()
  return { key: key as string | number, id }
}

/**
 * Yields the rows of one page after another, until a page is empty. `readAfter` gets the last row of the
 * previous page. No statement is open between two rows, so the caller may pause or write.
 */
export function* readPages<Row>(readAfter: (last?: Row) => Row[]): Generator<Row> {
  for (let page = readAfter(); page.length > 0; page = readAfter(page.at(-1))) yield* page
}
