/** Temporary files and streaming text decoding for imports that do not fit in memory. */

import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto'
import { mkdtempDisposable, open, type FileHandle } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { SoukError } from '#util/errors.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { nested, withValues } from '#util/message.ts'

const chunkSizeBytes = 128 * 1024
const tagSizeBytes = 16

/**
 * Returns the AES-GCM nonce for a chunk, which is its index. That is unique, because each file has its own
 * key (NIST SP 800-38D, section 8.2.1).
 */
function toNonce(index: number): Buffer {
  const nonce = Buffer.alloc(12)
  nonce.writeUInt32BE(index, 8)
  return nonce
}

function rethrowDiskFull(error: NodeJS.ErrnoException): never {
  if (error.code !== 'ENOSPC') throw error
  throw new SoukError('disk-full', 'not enough disk space for the file', {}, { cause: error })
}

/**
 * An append-only temporary file that can be read repeatedly. It is unlinked on creation, so a crash cannot
 * leave it behind.
 *
 * The file is encrypted with a key that exists only in this object's memory. It may contain personal data,
 * which would otherwise remain in the freed disk blocks, where a customer's erasure can't remove it.
 */
export class Spool {
  readonly #handle: FileHandle
  readonly #key = randomBytes(32)
  /** The size of each chunk in the file, with its authentication tag. */
  readonly #sizesBytes: number[] = []
  #buffered: Uint8Array[] = []
  #bufferedSizeBytes = 0

  private constructor(handle: FileHandle) {
    this.#handle = handle
  }

  static async open(): Promise<Spool> {
    // The file is unlinked on return. On POSIX, it stays usable until its handle is closed.
    await using directory = await mkdtempDisposable(join(tmpdir(), 'souk-import-')).catch(rethrowDiskFull)
    return new Spool(await open(join(directory.path, 'spool'), 'wx+', 0o600).catch(rethrowDiskFull))
  }

  async append(bytes: Uint8Array): Promise<void> {
    this.#buffered.push(bytes)
    this.#bufferedSizeBytes += bytes.byteLength
    if (this.#bufferedSizeBytes >= chunkSizeBytes) await this.#flush()
  }

  async appendLine(text: string): Promise<void> {
    await this.append(Buffer.from(`${text}\n`))
  }

  async #flush(): Promise<void> {
    const bytes = Buffer.concat(this.#buffered, this.#bufferedSizeBytes)
    this.#buffered = []
    this.#bufferedSizeBytes = 0
    for (let at = 0; at < bytes.length; at += chunkSizeBytes) {
      const cipher = createCipheriv('aes-256-gcm', this.#key, toNonce(this.#sizesBytes.length))
      const encrypted = cipher.update(bytes.subarray(at, at + chunkSizeBytes))
      const chunk = Buffer.concat([encrypted, cipher.final(), cipher.getAuthTag()])
      this.#sizesBytes.push(chunk.length)
      await this.#handle.appendFile(chunk).catch(rethrowDiskFull)
    }
  }

  async *chunks(): AsyncGenerator<Buffer> {
    await this.#flush()
    let position = 0
    for (const [index, sizeBytes] of this.#sizesBytes.entries()) {
      const { buffer } = await this.#handle.read(Buffer.alloc(sizeBytes), { position })
      position += sizeBytes
      const decipher = createDecipheriv('aes-256-gcm', this.#key, toNonce(index))
      decipher.setAuthTag(buffer.subarray(-tagSizeBytes))
      const bytes = decipher.update(buffer.subarray(0, -tagSizeBytes))
      decipher.final()
      yield bytes
    }
  }

  lines(): AsyncGenerator<string> {
    return readLines(this.chunks(), 'the spool', Number.MAX_SAFE_INTEGER)
  }

  async close(): Promise<void> {
    await this.#handle.close()
  }

  readonly [Symbol.asyncDispose] = (): Promise<void> => this.close()
}

/**
 * Splits a byte stream into lines. `what` names the stream in errors.
 * @throws `invalid-request` for invalid UTF-8 or a line that is too long
 */
export async function* readLines(
  chunks: AsyncIterable<Uint8Array>,
  what: string,
  lineLengthMax: number,
): AsyncGenerator<string> {
  // Collect the pieces of an unfinished line and join them once, to avoid quadratic copying.
  let rest: string[] = []
  let restLength = 0
  const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })
  /** Decodes a chunk, which may split a character. Without one, it ends the stream. */
  const decode = (chunk?: Uint8Array): string => {
    try {
      return decoder.decode(chunk, { stream: chunk !== undefined })
    } catch {
      throw invalidRequest(withValues('{what} is not UTF-8', { what: nested(what) }))
    }
  }
  for await (const chunk of chunks) {
    const lines = decode(chunk).split('\n')
    const last = lines.pop() ?? ''
    if (lines.length > 0) {
      lines[0] = rest.join('') + lines[0]
      rest = []
      restLength = 0
    }
    rest.push(last)
    restLength += last.length
    if (restLength > lineLengthMax)
      throw invalidRequest(
        withValues('{what} has a line of more than {count} characters', {
          what: nested(what),
          count: lineLengthMax,
        }),
      )
    yield* lines
  }
  decode()
  if (restLength > 0) yield rest.join('')
}
