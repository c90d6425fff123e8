/**
 * Encrypts backups in the age format (https://age-encryption.org/v1), so that the `age` program opens them.
 */

import { hash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { UsageError } from '#server/flags/command-line.ts'
import { stripBom } from '#util/bom.ts'
import { SoukError } from '#util/errors.ts'
import { invalidRequest } from '#util/field-errors.ts'
import type { Chunks } from '#util/streams.ts'
import { Thread } from '#util/thread.ts'
import type { AgeRequest } from './age-thread.ts'

/** What every age file starts with. */
export const ageMagic = Buffer.from('age-encryption.org/v1\n')

const identityPattern = /^AGE-SECRET-KEY-1[0-9A-Z]{58}$/gm
/**
 * Other kinds of key that the `age` program accepts, recognized here for a helpful error message. They are
 * unsupported because `toPlainSize` knows only the header size of an X25519 key.
 */
const otherKeyPatterns = {
  'a post-quantum key': /^AGE-SECRET-KEY-PQ-1/m,
  'the key of an age plugin': /^AGE-PLUGIN-/m,
  'a key with a passphrase': /^(age-encryption\.org\/|-----BEGIN AGE ENCRYPTED)/,
  'an SSH key': /^-----BEGIN (OPENSSH|RSA) /,
  'a public key': /^(age1|ssh-)/m,
}
/** The size of an age header for one X25519 recipient, including the nonce. */
const headerSizeBytes = 184
const chunkSizeBytes = 64 * 1024
const tagSizeBytes = 16
/**
 * The thread exits after being idle for this long. It takes about 15 MiB, and an idle shop encrypts nothing.
 */
const idleMs = 60_000

/** Returns the text of a new key file. */
export async function createBackupKey(): Promise<string> {
  const { generateX25519Identity } = await import('age-encryption')
  return `${await generateX25519Identity()}\n`
}

/**
 * Reads `--backup-key-file`, or returns null without one.
 * @throws UsageError
 */
export function readBackupKey(path: string | null): BackupKey | null {
  if (path === null) return null
  try {
    return new BackupKey(readFileSync(path, 'utf8'))
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException
    throw new UsageError(`--backup-key-file: ${path}${code ? ` can't be read (${code})` : `: ${message}`}`)
  }
}

/** Returns the size of the content of an age file that `BackupKey` has written. */
export function toPlainSize(sizeBytes: number): number {
  const payloadBytes = sizeBytes - headerSizeBytes
  return payloadBytes - tagSizeBytes * Math.ceil(payloadBytes / (chunkSizeBytes + tagSizeBytes))
}

/**
 * An age identity (private key), with which backups are encrypted and decrypted. The work runs on a worker
 * thread, because the library takes 20 ms per megabyte.
 */
export class BackupKey {
  /** The secret key, as the line `AGE-SECRET-KEY-1…` of the key file. */
  readonly identity: string
  /** A short hash that tells keys apart without revealing them. */
  readonly id: string
  readonly #thread: Thread<AgeRequest>

  /**
   * Parses a file of `age-keygen`, or a recovery file.
   * @throws UsageError, which does not repeat the text
   */
  constructor(text: string) {
    const [identity, ...others] = stripBom(text).replaceAll('\r', '').match(identityPattern) ?? []
    const kind = Object.entries(otherKeyPatterns).find(([, pattern]) => pattern.test(text))?.[0]
    if (identity === undefined && kind !== undefined)
      throw new UsageError(`${kind} is not supported as a backup key; create one with age-keygen -o FILE`)
    if (identity === undefined || others.length > 0)
      throw new UsageError('a backup key is a file of age-keygen, with one line AGE-SECRET-KEY-1…')
    this.identity = identity
    this.id = hash('sha256', `souk backup key ${identity}`).slice(0, 8)
    this.#thread = new Thread(new URL('./age-thread.ts', import.meta.url), { workerData: identity, idleMs })
  }

  /**
   * Encrypts `pieces`, and yields the bytes of the age file.
   * @throws The error of `pieces`, or `storage-failed`.
   */
  encrypt(pieces: Chunks): AsyncGenerator<Uint8Array> {
    return this.#transform('encrypt', pieces)
  }

  /**
   * Decrypts an age file, and yields its content.
   * @throws The errors of `encrypt`, and `invalid-request` if the file is damaged or was encrypted with
   * another key.
   */
  decrypt(pieces: Chunks): AsyncGenerator<Uint8Array> {
    return this.#transform('decrypt', pieces)
  }

  async *#transform(operation: AgeRequest['operation'], pieces: Chunks): AsyncGenerator<Uint8Array> {
    using running = this.#thread.acquire()
    const { worker, ended } = running
    // Remember an error of the input here, so that it can be rethrown unchanged. It would lose its class on
    // the way through the thread.
    const inputErrors: unknown[] = []
    const source = (async function* () {
      try {
        yield* pieces
      } catch (error) {
        inputErrors.push(error)
        throw new Error('the input failed', { cause: error })
      }
    })()
    const input = ReadableStream.from(source) as ReadableStream<Uint8Array>
    const { readable, writable: output } = new TransformStream<Uint8Array, Uint8Array>()
    try {
      worker.postMessage({ operation, input, output } satisfies AgeRequest, [input, output] as never[])
      yield* readable.pipeThrough(new TransformStream<Uint8Array, Uint8Array>(), { signal: ended })
    } catch (error) {
      if (inputErrors.length > 0) throw inputErrors[0]
      if (operation === 'decrypt' && error === 'invalid')
        throw invalidRequest('the backup is damaged, or is encrypted with another key')
      throw new SoukError('storage-failed', `the backup key is invalid, or its thread failed to ${operation}`)
    } finally {
      // Close the input, which may be holding a snapshot open.
      await source.return()
    }
  }
}
