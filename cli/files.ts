/** Streams downloads to disk or stdout in constant memory. */

import { existsSync, statSync } from 'node:fs'
import { rename, rm, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { isNetworkError } from './client.ts'
import { getErrorCode, CliError, ConfirmationRequiredError, describeReason } from './errors.ts'
import { Progress, formatSize, standardOutput } from './terminal.ts'

/** The file mode of downloads. Only the owner may read them, because they can contain orders and accounts. */
const ownerOnly = 0o600

/** Passes a stream through and shows the number of bytes transferred on the terminal. */
export async function* withProgress(
  chunks: AsyncIterable<Uint8Array>,
  formatProgress: (sizeBytes: number) => string,
): AsyncGenerator<Uint8Array> {
  using progress = new Progress()
  let sizeBytes = 0
  for await (const chunk of chunks) {
    sizeBytes += chunk.byteLength
    progress.show(formatProgress(sizeBytes))
    yield chunk
  }
}

/** Runs a download, and converts network and file system errors to CliError. */
async function wrapTransferErrors<T>(target: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work()
  } catch (error) {
    if (isNetworkError(error)) throw new CliError('the download was interrupted', { cause: error })
    if (getErrorCode(error) === undefined) throw error
    throw new CliError(`can't write ${target}: ${describeReason(error)}`, { cause: error })
  }
}

/**
 * Returns whether saving to `path` would replace any data.
 * @throws CliError if `path` is a directory or a device.
 */
export function hasContent(path: string): boolean {
  const stats = statSync(path, { throwIfNoEntry: false })
  if (stats?.isFile() === false)
    throw new CliError(
      `${path} is ${stats.isDirectory() ? 'a directory' : 'not a regular file'}; name a file`,
    )
  return stats !== undefined && stats.size > 0
}

/** Returns the error that asks before an unrelated file is replaced. `kind` is such as "a backup". */
export function askToOverwrite(path: string, kind: string): ConfirmationRequiredError {
  return new ConfirmationRequiredError(
    `${path} exists, and is not ${kind}; name another file, or pass --yes to overwrite it`,
  )
}

/**
 * Writes a stream to `path` atomically, through a temporary file. `check` may reject that file by throwing.
 * @throws CliError
 */
export async function saveFile(
  path: string,
  chunks: AsyncIterable<Uint8Array>,
  check: (partial: string) => Promise<void> = async () => undefined,
): Promise<void> {
  const partial = `${path}.part`
  await wrapTransferErrors(path, async () => {
    await rm(partial, { force: true })
    try {
      await writeFile(partial, withProgress(chunks, formatSize), { flag: 'wx', mode: ownerOnly, flush: true })
      await check(partial)
      await rename(partial, path)
    } catch (error) {
      await rm(partial, { force: true })
      if (getErrorCode(error) === 'ENOENT' && !existsSync(dirname(path)))
        throw new CliError(`the directory ${dirname(path)} does not exist; create it first`, { cause: error })
      throw error
    }
  })
}

/**
 * Writes a stream to stdout.
 * @throws CliError
 */
export async function printFile(chunks: AsyncIterable<Uint8Array>): Promise<void> {
  const formatProgress = process.stdout.isTTY ? () => '' : formatSize
  await wrapTransferErrors('the output', () =>
    pipeline(withProgress(chunks, formatProgress), standardOutput(), { end: false }),
  )
}
