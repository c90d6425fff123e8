import { randomUUID } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { stat } from 'node:fs/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import type { ImportResponse, ImportJobResponse } from '#features/imports/schemas.ts'
import { formatCount } from '#util/format-count.ts'
import {
  tryFetch,
  parseProblem,
  toCliError,
  retryPauseMs,
  type ClusterClient,
  type Problem,
} from './client.ts'
import { describeReason, CliError } from './errors.ts'
import { withProgress } from './files.ts'
import { Progress, formatSize } from './terminal.ts'
import { slowPollIntervalMs } from './wait.ts'

/** The timeout of one upload. It matches the server's own limit. */
const uploadTimeoutMs = 3_600_000
/**
 * The most attempts per import. All attempts share an idempotency key, so each resumes where the last
 * stopped.
 */
const attemptsMax = 10
/** How long to retry while no node responds. It is long enough for a node to restart. */
const unreachableTimeoutMs = 60_000

/** A catalog file to import. */
export type Upload = {
  readonly path: string
  readonly type: 'text/csv' | 'application/jsonl'
  readonly isDryRun: boolean
  /** Deletes the variants that the file does not name. */
  readonly deletesVariants?: boolean
  /** Applies the unedited values of the shop's own export too. */
  readonly restores?: boolean
  /** Leaves images at other hosts linked, instead of copying them. */
  readonly linksImages?: boolean
  /**
   * Options for reading a CSV file, passed to the API as the query parameters `kind`, `columns`, `language`,
   * `consent` and `wording`.
   */
  readonly choice?: Readonly<Record<string, string | null>>
  /** The author shown in the catalog history. Null uses the node's default. */
  readonly by: string | null
}

async function getFileSize(path: string): Promise<number> {
  try {
    const stats = await stat(path)
    // Accept only regular files: a retried upload reads the file again, which is impossible with a pipe.
    if (!stats.isFile()) throw new CliError('not a regular file')
    return stats.size
  } catch (error) {
    throw new CliError(`can't read ${path}: ${describeReason(error)}`, { cause: error })
  }
}

function toAuthorHeader(by: string | null): Readonly<Record<string, string>> {
  return by === null ? {} : { 'souk-admin': encodeURIComponent(by) }
}

/**
 * Imports what the dry run `preview` showed, and waits for the import to finish.
 * @throws CliError if the preview has expired, or the import fails.
 */
export async function confirmImport(
  client: ClusterClient,
  preview: string,
  by: string | null,
): Promise<ImportResponse> {
  const path = `/api/admin/imports/${encodeURIComponent(preview)}/confirm`
  const response = await client.write(path, { method: 'POST', headers: toAuthorHeader(by) })
  const outcome = await waitForImport(client, response)
  if (outcome instanceof CliError) throw outcome
  return outcome
}

/**
 * Uploads a catalog file and waits for the import to finish, failing over between nodes.
 * @throws CliError if the file is rejected or no node can finish the import.
 */
export async function importFile(client: ClusterClient, upload: Upload): Promise<ImportResponse> {
  const sizeBytes = await getFileSize(upload.path)
  const admin = client.adminHeaders()
  // Discovers the other nodes and validates the token before uploading what may be gigabytes.
  await client.fetchStatus()
  await client.getAdmin('/api/admin/imports')
  const headers = {
    ...admin,
    'content-type': upload.type,
    'content-length': String(sizeBytes),
    'idempotency-key': randomUUID(),
    prefer: 'respond-async',
    ...toAuthorHeader(upload.by),
  }
  let lastResponseAtMs = performance.now()
  for (let attempt = 1; ;) {
    const response = await send(client.url, upload, headers, sizeBytes)
    if (response !== null) {
      const outcome = await waitForImport(client, response)
      if (!(outcome instanceof CliError)) return outcome
      if (attempt === attemptsMax) throw outcome
      attempt += 1
      lastResponseAtMs = performance.now()
    } else if (performance.now() - lastResponseAtMs > unreachableTimeoutMs)
      throw client.createUnreachableError()
    client.failOver()
    await sleep(retryPauseMs)
  }
}

/**
 * Waits for an import's result. Returns a retryable failure as a CliError.
 * @throws CliError for a rejected file
 */
async function waitForImport(client: ClusterClient, response: Response): Promise<ImportResponse | CliError> {
  // 200 means that the server ignored `Prefer: respond-async` (RFC 7240) and responded with the finished
  // import.
  if (response.status === 200) return (await response.json()) as ImportResponse
  const location = response.headers.get('location')
  const job = location === null ? null : await pollJob(client, location)
  if (job?.answer) return job.answer
  if (response.ok && job === null) return new CliError('the node that ran the import is unreachable')
  const problem = (job?.problem ?? (await parseProblem(response))) as Problem
  const status = problem.status ?? response.status
  if (status < 500) throw toCliError(status, problem)
  return toCliError(status, problem)
}

/** Uploads the file. Returns null on a network error. */
async function send(
  url: string,
  { path, isDryRun, deletesVariants, restores, linksImages, choice }: Upload,
  headers: Readonly<Record<string, string>>,
  sizeBytes: number,
): Promise<Response | null> {
  const formatProgress = (sentBytes: number): string =>
    `${formatSize(sentBytes)} of ${formatSize(sizeBytes)} sent`
  const flags = [
    isDryRun && 'dryRun=true&retain=true',
    deletesVariants && 'deleteVariants=true',
    restores && 'restore=true',
    linksImages && 'copyImages=false',
    ...Object.entries(choice ?? {}).map(
      ([name, value]) => value !== null && `${name}=${encodeURIComponent(value)}`,
    ),
  ].filter((flag) => typeof flag === 'string')
  return await tryFetch(`${url}/api/admin/import${flags.length === 0 ? '' : '?'}${flags.join('&')}`, {
    method: 'POST',
    headers,
    body: ReadableStream.from(withProgress(createReadStream(path), formatProgress)),
    duplex: 'half',
    redirect: 'follow',
    timeoutMs: uploadTimeoutMs,
    isStream: true,
  })
}

/**
 * Polls an import job until it ends. Returns null if the cluster no longer knows the job, or no node
 * responds.
 */
async function pollJob(client: ClusterClient, location: string): Promise<ImportJobResponse | null> {
  const headers = client.adminHeaders()
  using progress = new Progress()
  let lastResponseAtMs = performance.now()
  while (performance.now() - lastResponseAtMs < unreachableTimeoutMs) {
    const response = await tryFetch(`${client.url}${location}`, { headers })
    if (response?.status === 404) return null
    if (response?.ok) {
      lastResponseAtMs = performance.now()
      const job = (await response.json()) as ImportJobResponse
      if (job.endedAt !== null) return job
      const { state, read, done, products } = job
      progress.show(
        state === 'reading'
          ? `${formatCount(read, 'product')} read`
          : `${done} of ${formatCount(products, 'product')} done`,
      )
    } else client.failOver()
    await sleep(slowPollIntervalMs)
  }
  return null
}
