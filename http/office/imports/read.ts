/** The first half of an import: a file becomes checked changes on disk, before anything is changed. */
import { setImmediate } from 'node:timers/promises'
import type { z } from 'zod'
import type { Product } from '../../../node/catalog/product.ts'
import { productChangeSchema } from '../../../node/catalog/product.ts'
import type { Currency } from '../../../node/kit/currencies.ts'
import { Fault, isFault } from '../../../node/kit/faults.ts'
import { compiled } from '../../../node/kit/id-schemas.ts'
import type { ImportJob } from '../../kit/documents.ts'
import { listFieldErrors, parseJson } from '../../kit/input.ts'
import { importProductsMax } from '../../kit/limits.ts'
import { productLine } from '../../kit/schemas.ts'
import type { Shop } from '../../shop.ts'
import { mergeOf } from '../products/documents.ts'
import { changeSizeBytesMax } from './batches.ts'
import type { Tally } from './batches.ts'
import type { CurrentProduct, LineChange, Reject } from './csv/products.ts'
import { productsOf } from './csv/products.ts'
import { readCsv } from './csv/records.ts'
import { Spool, linesOf } from './spool.ts'

type Source = { readonly type: ImportJob['type']; readonly file: Spool }

/** Products checked before others have a turn. */
const productsPerTurn = 100
/** A product has at most 512 KiB. */
const lineLengthMax = 2_000_000

/** The changes of a file, in order. Fault `invalid-request` for an unreadable file. */
async function* changesOf(shop: Shop, { type, file }: Source, tally: Tally): AsyncGenerator<LineChange> {
  const reject: Reject = (rejected) => tally.reject(rejected)
  const { catalog } = shop.replica
  const currency = catalog.currency()
  if (type === 'application/jsonl')
    return yield* jsonLines(linesOf(file.chunks(), 'the file', lineLengthMax), currency, reject)
  const current: CurrentProduct = (handle) => {
    const text = catalog.productJson(handle)
    return text === null ? null : (JSON.parse(text) as Product)
  }
  const rows = await Spool.open()
  try {
    const reading = { currency: currency.code, digits: currency.digits, current }
    const csv = await readCsv(file.chunks())
    tally.ignoredColumns = csv.header.ignored
    yield* productsOf(csv, rows, reading, reject)
  } finally {
    await rows.close()
  }
}

async function* jsonLines(
  lines: AsyncIterable<string>,
  currency: Currency,
  reject: Reject,
): AsyncGenerator<LineChange> {
  const seen = new Set<string>()
  let line = 0
  for await (const raw of lines) {
    line += 1
    const text = line === 1 ? raw.replace(/^\uFEFF/, '') : raw
    if (text.trim() === '') continue
    const change = jsonChange(text, currency)
    if (typeof change === 'string') reject({ line, reason: change })
    else if (seen.has(change.handle)) reject({ line, reason: 'the handle occurs twice in the file' })
    else {
      if (seen.size >= importProductsMax)
        throw new Fault('too-large', `an import has at most ${importProductsMax} products`)
      seen.add(change.handle)
      yield { line, change }
    }
  }
}

/** The change, or what is wrong with the line. */
function jsonChange(text: string, currency: Currency): LineChange['change'] | string {
  try {
    const parsed = compiled(productLine).safeParse(parseJson(text, 'the line'))
    if (!parsed.success) return issueText(parsed.error)
    const { handle, ...patch } = parsed.data
    return { op: 'merge', handle, fields: mergeOf(patch, currency) }
  } catch (error) {
    if (isFault(error)) return error.message
    throw error
  }
}

function issueText(error: z.ZodError): string {
  const { path = '', message = 'not valid' } = listFieldErrors(error)[0] ?? {}
  return path === '' ? message : `${path}: ${message}`
}

/** Writes the valid changes into `changes`, and tells how many there are so far. */
export async function spoolChanges(
  shop: Shop,
  source: Source,
  changes: Spool,
  tally: Tally,
  told: (count: number) => void,
): Promise<void> {
  let count = 0
  for await (const { line, change } of changesOf(shop, source, tally)) {
    const checked = compiled(productChangeSchema).safeParse(change)
    const text = checked.success ? JSON.stringify([line, checked.data]) : ''
    if (!checked.success) tally.reject({ line, reason: issueText(checked.error) })
    else if (Buffer.byteLength(text) > changeSizeBytesMax)
      tally.reject({ line, reason: 'the product is too large' })
    else {
      await changes.appendLine(text)
      count += 1
      if (count % productsPerTurn !== 0) continue
      told(count)
      await setImmediate()
    }
  }
  told(count)
}
