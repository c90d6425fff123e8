/** Temporary files and streaming text decoding for imports that do not fit in memory. */
import { mkdtemp, open, rm, type FileHandle } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { SoukError } from '../../node/util/errors.ts'

const chunkSizeBytes = 128 * 1024

function mapDiskFull(error: unknown): unknown {
  if (!(error instanceof Error) || !('code' in error) || error.code !== 'ENOSPC') return error
  return new SoukError('disk-full', 'not enough disk space for the file', {}, { cause: error })
}

/** An append-only temporary file that can be read repeatedly. It is unlinked on creation, so a crash cannot leak it. */
export class Spool {
  readonly #handle: FileHandle
  #buffered: Uint8Array[] = []
  #bufferedSizeBytes = 0
  #sizeBytes = 0

  private constructor(handle: FileHandle) {
    this.#handle = handle
  }

  static async open(): Promise<Spool> {
    try {
      const directory = await mkdtemp(join(tmpdir(), 'souk-import-'))
      try {
        return new Spool(await open(join(directory, 'spool'), 'wx+', 0o600))
      } finally {
        // On POSIX, an unlinked file stays usable until it is closed.
        await rm(directory, { recursive: true, force: true })
      }
    } catch (error) {
      throw mapDiskFull(error)
    }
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
    try {
      for (let written = 0; written < bytes.length;) {
        const { bytesWritten } = await this.#handle.write(
          bytes,
          written,
          bytes.length - written,
          this.#sizeBytes,
        )
        written += bytesWritten
        this.#sizeBytes += bytesWritten
      }
    } catch (error) {
      throw mapDiskFull(error)
    }
  }

  async *chunks(): AsyncGenerator<Buffer> {
    await this.#flush()
    for (let offset = 0; offset < this.#sizeBytes;) {
      const { bytesRead, buffer } = await this.#handle.read(
        Buffer.alloc(chunkSizeBytes),
        0,
        chunkSizeBytes,
        offset,
      )
      if (bytesRead === 0) return
      offset += bytesRead
      yield buffer.subarray(0, bytesRead)
    }
  }

  async *lines(): AsyncGenerator<string> {
    yield* readLines(this.chunks(), 'the spool', Number.MAX_SAFE_INTEGER)
  }

  async close(): Promise<void> {
    await this.#handle.close()
  }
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
  for await (const text of decodeUtf8(chunks, what)) {
    const lines = text.split('\n')
    const last = lines.pop() ?? ''
    if (lines.length > 0) {
      lines[0] = rest.join('') + lines[0]
      rest = []
      restLength = 0
    }
    rest.push(last)
    restLength += last.length
    if (restLength > lineLengthMax)
      throw new SoukError('invalid-request', `${what} has a line of more than ${lineLengthMax} characters`)
    yield* lines
  }
  if (restLength > 0) yield rest.join('')
}

/** Decodes a byte stream whose chunks may split a character. @throws `invalid-request` for invalid UTF-8 */
async function* decodeUtf8(chunks: AsyncIterable<Uint8Array>, what: string): AsyncGenerator<string> {
  const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })
  const decoded = (bytes: Uint8Array | null): string => {
    try {
      return bytes === null ? decoder.decode() : decoder.decode(bytes, { stream: true })
    } catch (error) {
      throw new SoukError('invalid-request', `${what} is not UTF-8`, {}, { cause: error })
    }
  }
  for await (const chunk of chunks) yield decoded(chunk)
  yield decoded(null)
}
