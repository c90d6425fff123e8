/** Packs answers for clients that can unpack them. */
import { promisify } from 'node:util'
import { brotliCompress, brotliCompressSync, constants, gzip, gzipSync } from 'node:zlib'

export type Encoding = 'br' | 'gzip'

/** Smaller texts fit into one network packet anyway. */
const lengthMin = 1_200
/** These levels take 0.2 ms for a page. The next ones take twice as long and save a twentieth. */
const quick = { br: { params: { [constants.BROTLI_PARAM_QUALITY]: 3 } }, gzip: { level: 3 } } as const
/** For files, which are packed once. */
const thorough = { br: { params: { [constants.BROTLI_PARAM_QUALITY]: 11 } }, gzip: { level: 9 } } as const

const pack = { br: promisify(brotliCompress), gzip: promisify(gzip) } as const

/** Browsers send few different lists. */
const known = new Map<string, Encoding | null>()
const knownMax = 100

/** The best one that the client takes; null when it takes none. `accepted`: its Accept-Encoding. */
export function encodingOf(accepted: string | string[] | undefined): Encoding | null {
  if (typeof accepted !== 'string') return null
  let encoding = known.get(accepted)
  if (encoding === undefined) {
    const names = accepted
      .toLowerCase()
      .split(',')
      .filter((item) => !/;\s*q=0(\.0*)?\s*$/.test(item))
      .map((item) => item.split(';', 1)[0]?.trim())
    encoding = names.includes('br') ? 'br' : names.includes('gzip') ? 'gzip' : null
    if (known.size >= knownMax) known.clear()
    known.set(accepted, encoding)
  }
  return encoding
}

export function isWorthPacking(text: string | Uint8Array): boolean {
  return text.length >= lengthMin
}

export function packQuickly(text: string | Uint8Array, encoding: Encoding): Buffer<ArrayBuffer> {
  return encoding === 'br' ? brotliCompressSync(text, quick.br) : gzipSync(text, quick.gzip)
}

/** Takes its time, beside the event loop. */
export async function packWell(bytes: Uint8Array, encoding: Encoding): Promise<Buffer<ArrayBuffer>> {
  return encoding === 'br' ? await pack.br(bytes, thorough.br) : await pack.gzip(bytes, thorough.gzip)
}

/** Texts of answers: a Response gives its own only as a stream. */
const texts = new WeakMap<Response, string>()

/** Lets `packed` pack the answer. */
export function packable(answer: Response, text: string): Response {
  texts.set(answer, text)
  return answer
}

/** Returns the number of characters of a `packable` response, or 0 for another one. */
export function textLength(response: Response): number {
  return texts.get(response)?.length ?? 0
}

/** The answer as a client with this Accept-Encoding gets it. */
export function packed(answer: Response, accepted: string | string[] | undefined): Response {
  const text = texts.get(answer)
  const encoding = text === undefined ? null : encodingOf(accepted)
  if (text === undefined || encoding === null) return answer
  const { status, headers } = answer
  headers.set('Content-Encoding', encoding)
  return new Response(packQuickly(text, encoding), { status, headers })
}
