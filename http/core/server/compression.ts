import { promisify } from 'node:util'
import { brotliCompress, brotliCompressSync, constants, gzip, gzipSync } from 'node:zlib'

/** A supported Content-Encoding. */
export type Encoding = 'br' | 'gzip'

/**
 * The minimum length of a response body that gets compressed. A shorter body fits one network packet anyway.
 */
const lengthMin = 1_200
/**
 * A finished Brotli compressor retains its input and its last output chunk until the next full garbage
 * collection (test/findings/node-brotli-retains-buffers.sh). To limit that memory, output chunks are small,
 * and all texts reuse one input buffer.
 */
const chunkSize = 4_096
const input = Buffer.allocUnsafeSlow(256 * 1024)
/**
 * Compression levels for dynamic responses. Level 3 takes 0.2 ms per page, and one level higher doubles that
 * to save 5%. Level 1 takes half the time for 8% more bytes, which suits a response that is sent only once.
 */
const levels = { cached: 3, once: 1 } as const
/** Levels for static files, which are compressed once. */
const best = { br: { params: { [constants.BROTLI_PARAM_QUALITY]: 11 } }, gzip: { level: 9 } } as const

const compressors = { br: promisify(brotliCompress), gzip: promisify(gzip) } as const

/** Caches the chosen encoding per Accept-Encoding value. Browsers send few distinct values. */
const encodingCache = new Map<string, Encoding | null>()
const encodingCacheSizeMax = 100

/** Returns whether an Accept-Encoding header allows an encoding. */
export function acceptsEncoding(accepted: string, encoding: Encoding): boolean {
  return accepted
    .toLowerCase()
    .split(',')
    .some((item) => item.split(';', 1)[0]?.trim() === encoding && !/;\s*q=0(\.0*)?\s*$/.test(item))
}

/** Returns the best supported encoding in an Accept-Encoding header, or null if there is none. */
export function negotiateEncoding(accepted: string | string[] | undefined): Encoding | null {
  if (typeof accepted !== 'string') return null
  let encoding = encodingCache.get(accepted)
  if (encoding === undefined) {
    encoding = (['br', 'gzip'] as const).find((name) => acceptsEncoding(accepted, name)) ?? null
    if (encodingCache.size >= encodingCacheSizeMax) encodingCache.clear()
    encodingCache.set(accepted, encoding)
  }
  return encoding
}

/** Returns whether a body is large enough to benefit from compression. */
export function isWorthCompressing(text: string | Uint8Array): boolean {
  return text.length >= lengthMin
}

/** Compresses synchronously at a low level, for dynamic responses. */
export function compressFast(
  text: string,
  encoding: Encoding,
  use: keyof typeof levels,
): Buffer<ArrayBuffer> {
  // Use the shared input buffer if the text is sure to fit. A UTF-16 code unit takes at most three bytes in
  // UTF-8.
  const fits = 3 * text.length <= input.length
  const bytes = fits ? input.subarray(0, input.write(text)) : text
  const level = levels[use]
  return encoding === 'br'
    ? brotliCompressSync(bytes, { chunkSize, params: { [constants.BROTLI_PARAM_QUALITY]: level } })
    : gzipSync(bytes, { chunkSize, level })
}

/** Compresses at the highest level on the thread pool, for static files. */
export async function compressBest(bytes: Uint8Array, encoding: Encoding): Promise<Buffer<ArrayBuffer>> {
  return encoding === 'br' ? await compressors.br(bytes, best.br) : await compressors.gzip(bytes, best.gzip)
}

/** The body texts of compressible responses, because a Response exposes its body only as a stream. */
const texts = new WeakMap<Response, string>()

/** Registers the response's body text for `compressResponse`, and returns the response. */
export function markCompressible(response: Response, text: string): Response {
  texts.set(response, text)
  return response
}

/** Returns the number of characters of a response that is marked as compressible, otherwise 0. */
export function textLength(response: Response): number {
  return texts.get(response)?.length ?? 0
}

/**
 * Compresses the response if it is marked as compressible and the Accept-Encoding header `accepted` allows
 * it.
 */
export function compressResponse(response: Response, accepted: string | string[] | undefined): Response {
  const text = texts.get(response)
  const encoding = text === undefined ? null : negotiateEncoding(accepted)
  if (text === undefined || encoding === null) return response
  const { status, headers } = response
  headers.set('Content-Encoding', encoding)
  return new Response(compressFast(text, encoding, 'once'), { status, headers })
}
