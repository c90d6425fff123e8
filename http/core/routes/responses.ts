import { setImmediate } from 'node:timers/promises'
import type { Context } from 'hono'
import { type Columns, type DecimalMark, formatHeader, formatRows } from '#http/core/csv/report.ts'
import { isWorthCompressing, markCompressible } from '#http/core/server/compression.ts'
import { addNodeHeaders } from '#http/core/server/node-headers.ts'
import { localizeLinks, type Translator, untranslated } from '#http/core/ui/i18n/translator.ts'
import type { NodeApi } from '#node/api.ts'
import type { Problem } from './problems.ts'

type Body = string | Uint8Array<ArrayBuffer> | ReadableStream<Uint8Array>
/** Response headers by name. */
export type HeaderList = Record<string, string>

/** The Content-Type of each format of exports. */
export const fileTypes = { csv: 'text/csv; charset=utf-8', jsonl: 'application/jsonl' } as const
/** The format of an export file. */
export type FileFormat = keyof typeof fileTypes
/**
 * A part of an export: a text, or a record that is not formatted yet. `id` names the record if `format` fails,
 * so it must not be personal data.
 */
export type ExportPart = string | { readonly id: string; readonly format: () => string }
/** Smaller pieces of a download are joined into chunks of at least this length. */
const chunkLengthMin = 16 * 1024
/** A download yields to the event loop after this many pieces, and after each long piece. */
const textsPerTick = 25

/**
 * Joins texts into chunks of at least `chunkLengthMin`. It yields to the event loop regularly, so the
 * producer of `texts` does not have to.
 */
export async function* toChunks(texts: AsyncIterable<string>): AsyncGenerator<Uint8Array> {
  let count = 0
  let waiting = ''
  for await (const text of texts) {
    if (++count % textsPerTick === 0 || text.length >= chunkLengthMin) await setImmediate()
    waiting += text
    if (waiting.length < chunkLengthMin) continue
    yield Buffer.from(waiting)
    waiting = ''
  }
  if (waiting !== '') yield Buffer.from(waiting)
}

/** Returns the line that takes the place of a failed record in the CSV or JSON Lines file `name`. */
function formatFailure(name: string, id: string): string {
  const error = `ERROR: Souk could not export ${id}`
  return `${name.endsWith('.csv') ? `"${error.replaceAll('"', '""')}"` : JSON.stringify({ error })}\n`
}

/**
 * The longest list that `jsonList` sends in one piece, which allows compression. Longer lists are streamed.
 */
const wholeListLengthMax = 50

async function* serializeList(field: string, items: readonly unknown[], others: object) {
  yield `{${JSON.stringify(field)}:[`
  for (const [index, item] of items.entries()) {
    const text = JSON.stringify(item)
    yield index === 0 ? text : `,${text}`
  }
  const rest = JSON.stringify(others).slice(1)
  yield rest === '}' ? ']}' : `],${rest}`
}

/**
 * Creates responses with the headers Souk-Node and Souk-Catalog-Version. A Hono middleware could add the
 * headers too, but it would take longer than a catalog query.
 */
export class ResponseFactory {
  readonly #node: NodeApi
  readonly #cacheControl: string | undefined
  readonly #translator: Translator

  /** `cacheControl` is the default for successful responses. */
  constructor(node: NodeApi, cacheControl?: string, translator = untranslated) {
    this.#cacheControl = cacheControl
    this.#node = node
    this.#translator = translator
  }

  /** Returns a factory whose pages and redirects keep the shopper in the translator's language. */
  withTranslator(translator: Translator): ResponseFactory {
    return new ResponseFactory(this.#node, this.#cacheControl, translator)
  }

  raw(body: Body | null, status: number, headers: HeaderList): Response {
    const isSuccess = status === 200 || status === 304
    if (isSuccess && this.#cacheControl !== undefined) headers['Cache-Control'] ??= this.#cacheControl
    else if (body !== null) headers['Cache-Control'] ??= 'no-store'
    return new Response(body, { status, headers: addNodeHeaders(this.#node, headers) })
  }

  /**
   * Creates a text response, and marks a large one for compression. A response with an ETag is not
   * compressed, because each encoding would need its own ETag.
   */
  #text(text: string, status: number, headers: HeaderList): Response {
    if ('ETag' in headers || !isWorthCompressing(text)) return this.raw(text, status, headers)
    headers['Vary'] = 'Accept-Encoding'
    return markCompressible(this.raw(text, status, headers), text)
  }

  json(value: unknown, status = 200, headers: HeaderList = {}): Response {
    return this.jsonText(JSON.stringify(value), status, headers)
  }

  /** Like `json`, for an object whose `field` is a list that may take long to serialize. */
  jsonList(value: object, field: string, headers: HeaderList = {}): Response {
    const { [field]: items, ...others } = value as Record<string, readonly unknown[]>
    if (items!.length <= wholeListLengthMax) return this.json(value, 200, headers)
    const body = ReadableStream.from(toChunks(serializeList(field, items!, others)))
    return this.raw(body, 200, { ...headers, 'Content-Type': 'application/json' })
  }

  /** Like `json`, for JSON that is already serialized. */
  jsonText(text: string, status = 200, headers: HeaderList = {}): Response {
    headers['Content-Type'] = 'application/json'
    return this.#text(text, status, headers)
  }

  html(text: string, status = 200, headers: HeaderList = {}): Response {
    headers['Content-Type'] = 'text/html; charset=utf-8'
    return this.#text(localizeLinks(this.#translator, text), status, headers)
  }

  /**
   * Yields the texts of the export file `name`. A record that fails is reported, and is replaced by a line that
   * names it, so that the file doesn't look complete.
   */
  async *formatParts(name: string, parts: AsyncIterable<ExportPart>): AsyncGenerator<string> {
    for await (const part of parts) {
      if (typeof part === 'string') yield part
      else
        yield (
          this.#node.failedItems.attempt(`${name}: ${part.id}`, part.format) ?? formatFailure(name, part.id)
        )
    }
  }

  /** Streams an export. See `formatParts`. */
  file(
    context: Context,
    stem: string,
    format: FileFormat,
    parts: AsyncIterable<ExportPart>,
    more: HeaderList = {},
  ): Response {
    const headers = { 'Content-Type': fileTypes[format], ...more }
    const name = `${stem}.${format}`
    return this.download(context, name, toChunks(this.formatParts(name, parts)), headers)
  }

  /** Streams an attachment with backpressure. If `chunks` throws, the connection is aborted. */
  download(
    context: Context,
    name: string,
    chunks: AsyncIterable<Uint8Array> | Uint8Array[],
    more: HeaderList,
  ): Response {
    const headers = {
      'Content-Disposition': `attachment; filename="${name}"`,
      'Cache-Control': 'no-store',
      ...more,
    }
    return this.raw(context.req.method === 'HEAD' ? null : ReadableStream.from(chunks), 200, headers)
  }

  empty(status: 204 | 301 | 303 | 304 | 308 | 401, headers: HeaderList = {}): Response {
    if (headers['Location'] !== undefined) headers['Location'] = this.#translator.toPath(headers['Location'])
    return this.raw(null, status, headers)
  }

  problem({ body, status, headers }: Problem): Response {
    const all = { ...headers, 'Content-Type': 'application/problem+json' }
    return this.raw(JSON.stringify(body), status, all)
  }
}

type Page<Item, Cursor> = { readonly items: readonly Item[]; readonly next: Cursor | null }

/**
 * Yields `header`, and then the items of all pages of a paginated list. The caller reads the first
 * page itself, before the download starts, so that a failure to read it can still produce an error response.
 */
export async function* formatPages<Item, Cursor>(
  first: Page<Item, Cursor>,
  read: (cursor: Cursor) => Promise<Page<Item, Cursor>>,
  getId: (item: Item) => string,
  format: (item: Item) => string,
  header = '',
): AsyncGenerator<ExportPart> {
  yield header
  for (let page = first; ; page = await read(page.next)) {
    for (const item of page.items) yield { id: getId(item), format: () => format(item) }
    if (page.next === null) return
  }
}

/** Converts the items of a page, and keeps its cursor. */
export function mapPage<Item, Cursor, Result>(
  { items, next }: Page<Item, Cursor>,
  convert: (item: Item) => Result,
): Page<Result, Cursor> {
  return { items: items.map(convert), next }
}

/** Like `formatPages`, for a CSV file with one row for each item. */
export function formatCsvPages<Item, Cursor>(
  first: Page<Item, Cursor>,
  read: (cursor: Cursor) => Promise<Page<Item, Cursor>>,
  getId: (item: Item) => string,
  columns: Columns<Item>,
  decimalMark: DecimalMark = 'point',
): AsyncGenerator<ExportPart> {
  const format = (item: Item): string => formatRows(columns, [item], decimalMark)
  return formatPages(first, read, getId, format, formatHeader(columns, decimalMark))
}
