import { existsSync, readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import type { ClusterView } from '#node/ops/monitoring/status.ts'
import type { FlagTable, FlagValues } from '#server/flags/command-line.ts'
import { duration, url } from '#server/flags/flag-values.ts'
import { getErrorMessage } from '#util/errors.ts'
import { tryParseJson } from '#util/json.ts'
import { CliError, ConfirmationRequiredError, describeReason, ReplicationPendingError } from './errors.ts'

/** The flags shared by all commands that send requests to a cluster. */
export const clusterFlags = {
  url: {
    value: 'URL',
    help: 'URL of any node in the cluster',
    schema: url,
    fallback: 'http://127.0.0.1:8080',
  },
  'admin-token-file': {
    value: 'FILE',
    help: 'file with the admin token or an API key (default .souk/admin-token, else /etc/souk/admin-token)',
  },
  json: { help: 'print JSON' },
} as const satisfies FlagTable

/** Returns a flag that takes a duration, and is null if it is omitted. */
export function timeFlag(help: string) {
  return { value: 'TIME', help, schema: duration } as const
}

/** Defines a flag that limits a wait. The default suits the replication of a node's data. */
export function waitFlag(help: string, fallback = '10m') {
  return { ...timeFlag(help), fallback }
}

/** Default token paths: that of the local cluster launcher, then that of a production installation. */
const tokenFiles = ['.souk/admin-token', '/etc/souk/admin-token']
/**
 * The default request timeout. It is short because nodes serve reads from local state, normally in
 * milliseconds.
 */
const readTimeoutMs = 5_000
/**
 * The timeout of one write attempt, which commits one or two log entries and may have to wait for an
 * election.
 */
const changeTimeoutMs = 30_000
/** Total time for which a write is retried while the cluster is unavailable. */
const changeRetryMs = 60_000
/**
 * The pause between retries of a request. It is short, because electing a new primary takes at most a second.
 */
export const retryPauseMs = 500

/** Options of one HTTP request. */
export type RequestOptions = Omit<RequestInit, 'headers'> & {
  readonly headers?: Readonly<Record<string, string>>
  readonly timeoutMs?: number
  /** If true, the body is not buffered and the caller consumes it as a stream. */
  readonly isStream?: boolean
}

/**
 * Sends an HTTP request. Returns null on a network error or timeout.
 * @throws Any other error, such as an untrusted certificate.
 */
export async function tryFetch(
  url: string,
  { timeoutMs = readTimeoutMs, isStream = false, ...init }: RequestOptions = {},
): Promise<Response | null> {
  try {
    const signal = AbortSignal.timeout(timeoutMs)
    const response = await fetch(url, { redirect: 'manual', ...init, signal })
    return isStream || response.body === null
      ? response
      : new Response(await response.arrayBuffer(), response)
  } catch (error) {
    if (!isNetworkError(error)) throw error
    const { code = '', message = '' } = ((error as Error).cause ?? {}) as { code?: string; message?: string }
    if (!/CERT|UNABLE_TO_VERIFY/.test(code)) return null
    throw new CliError(`the certificate of ${new URL(url).host} is not trusted: ${message}`, { cause: error })
  }
}

/**
 * Returns the cluster status from the node at `url`, or null if there is no response or it is not from a Souk
 * node.
 */
export async function fetchClusterStatus(
  url: string,
  timeoutMs = readTimeoutMs,
): Promise<ClusterView | null> {
  return await readStatus(await tryFetch(`${url}/api/cluster`, { timeoutMs }))
}

async function readStatus(response: Response | null): Promise<ClusterView | null> {
  const isNode = response?.ok === true && response.headers.has('souk-node')
  return isNode ? ((await response.json()) as ClusterView) : null
}

/** Returns true if `fetch` failed because of a timeout or a connection error. */
export function isNetworkError(error: unknown): boolean {
  if (!(error instanceof Error)) return false
  // `fetch` reports a network failure as a TypeError with a `cause`.
  return error.name === 'TimeoutError' || (error instanceof TypeError && error.cause !== undefined)
}

/** The fields of an RFC 9457 problem document that the CLI uses. */
export type Problem = {
  readonly status?: number
  readonly detail?: string
  readonly confirm?: string
  readonly consequence?: string
  readonly removed?: boolean
  readonly awaitedBy?: readonly string[]
  readonly sheets?: readonly string[]
}

/** Parses an error response as an RFC 9457 problem. A body that is not JSON becomes the `detail`. */
export async function parseProblem(response: Response): Promise<Problem> {
  const text = await response.text().catch(getErrorMessage)
  return tryParseJson(text) ?? { detail: `${response.status} ${text.slice(0, 200)}`.trim() }
}

/**
 * Returns the delay before retrying a write, or null if the error is final: a 4xx, or a 503 without
 * Retry-After.
 */
function retryAfterMs(response: Response | null): number | null {
  if (response === null) return retryPauseMs
  const afterSeconds = Number(response.headers.get('retry-after') ?? Number.NaN)
  if (response.status < 500) return null
  return Number.isNaN(afterSeconds) ? (response.status === 503 ? null : retryPauseMs) : afterSeconds * 1_000
}

/** Converts an error response to the matching CLI error. */
export function toCliError(
  status: number,
  { detail = `status ${status}`, confirm, consequence, awaitedBy, sheets }: Problem,
): CliError {
  if (confirm !== undefined)
    return new ConfirmationRequiredError(`${consequence ?? detail}; pass --yes to confirm`)
  if (awaitedBy !== undefined) return new ReplicationPendingError(detail)
  if (sheets !== undefined) return new CliError(`${detail}; pass its name with --sheet`)
  if (status === 401)
    return new CliError(`${detail}; pass this cluster's admin token or an API key with --admin-token-file`)
  return new CliError(detail)
}

/**
 * An HTTP client for a cluster. It talks to one node and fails over to the next when that node is
 * unreachable.
 */
export class ClusterClient {
  /** The base URLs of the known nodes. Requests go to the first URL, and a failover moves it to the end. */
  #urls: readonly string[]
  readonly #tokenFile: string | null
  readonly #readTimeoutMs: number
  /**
   * Whether reads need the token too. It becomes true when a read gets a 401 response, which happens if the
   * URL is the shop's public `--https` port.
   */
  #isRestricted = false

  /** @param timeoutMs the timeout of each read that has none of its own */
  constructor(address: string, tokenFile: string | null = null, timeoutMs = readTimeoutMs) {
    this.#urls = [address]
    this.#readTimeoutMs = timeoutMs
    this.#tokenFile = tokenFile
  }

  static fromFlags(flags: FlagValues<typeof clusterFlags>): ClusterClient {
    return new ClusterClient(flags.url, flags.adminTokenFile)
  }

  get url(): string {
    return this.#urls[0] as string
  }

  /**
   * Returns the Authorization header.
   * @throws CliError if the token file is missing or unreadable.
   */
  adminHeaders(): { readonly authorization: string } {
    const file = this.#tokenFile ?? tokenFiles.find((path) => existsSync(path))
    if (file === undefined)
      throw new CliError(`no admin token found at ${tokenFiles.join(' or ')}; pass --admin-token-file`)
    try {
      return { authorization: `Bearer ${readFileSync(file, 'utf8').trim()}` }
    } catch (error) {
      throw new CliError(`can't read the token file ${file}: ${describeReason(error)}`, { cause: error })
    }
  }

  /**
   * Fetches the cluster status, and remembers the other members' URLs for failover.
   * @throws CliError
   */
  async fetchStatus(): Promise<ClusterView> {
    const status = await this.getJson<ClusterView>('/api/cluster')
    const others = status.members.filter(({ node }) => node !== status.node).map((member) => member.url)
    // Don't fail over if the URL is the shop's domain. The domain already resolves to several hosts, and the
    // members' own URLs may be private addresses that lead to unrelated servers from this machine.
    const isDomain = status.certificate?.names.includes(new URL(this.url).hostname) === true
    this.#urls = isDomain ? [this.url] : [this.url, ...others]
    return status
  }

  /**
   * Returns the cluster status, or null if the current node does not provide it.
   * @throws CliError if it rejects the token.
   */
  async tryFetchStatus(): Promise<ClusterView | null> {
    const response = await this.#get('/api/cluster', {})
    if (response?.status === 401) throw toCliError(response.status, await parseProblem(response))
    return await readStatus(response)
  }

  /** Sends a read to the current node. It adds the token only after a Souk node has asked for one. */
  async #get(path: string, options: RequestOptions): Promise<Response | null> {
    const headers = { ...options.headers, ...(this.#isRestricted && this.adminHeaders()) }
    const response = await tryFetch(`${this.url}${path}`, {
      timeoutMs: this.#readTimeoutMs,
      ...options,
      headers,
    })
    if ('authorization' in headers || response?.status !== 401 || !response.headers.has('souk-node'))
      return response
    await response.body?.cancel()
    this.#isRestricted = true
    return await this.#get(path, options)
  }

  /**
   * Sends a request, by default a GET, and parses the JSON response.
   * @throws CliError
   */
  async getJson<T>(path: string, options: RequestOptions = {}): Promise<T> {
    return (await (await this.#request(path, options)).json()) as T
  }

  /** Like `getJson`, with the token. Call `fetchStatus` first, which checks that the server is a Souk node. */
  async getAdmin<T>(path: string, options: RequestOptions = {}): Promise<T> {
    return await this.getJson(path, { ...options, headers: this.adminHeaders() })
  }

  /** Like `write`, for a request and a response in JSON. */
  async writeJson<T>(
    method: string,
    path: string,
    body?: object,
    headers: Readonly<Record<string, string>> = {},
  ): Promise<T> {
    const response = await this.write(path, { method, headers, ...(body && { body: JSON.stringify(body) }) })
    return tryParseJson(await response.text()) as T
  }

  /**
   * Sends a GET request without buffering the response body.
   * @throws CliError
   */
  async getStream(path: string, options: RequestOptions = {}): Promise<Response> {
    return await this.#request(path, { ...options, isStream: true })
  }

  /**
   * Starts a file download with the administrator token.
   * @throws CliError if no node responds or the request is rejected.
   */
  async download(
    path: string,
    timeoutMs: number,
  ): Promise<{ headers: Headers; pieces: AsyncIterable<Uint8Array> }> {
    // Checks that the server is a Souk node before sending it the token.
    await this.fetchStatus()
    const { body, headers } = await this.getStream(path, { headers: this.adminHeaders(), timeoutMs })
    if (body === null) throw new CliError('the response has no body')
    // Call `values()` now, to lock the body. Node.js cancels an unlocked body when its Response is garbage
    // collected.
    return { headers, pieces: body.values() }
  }

  async #request(path: string, options: RequestOptions): Promise<Response> {
    for (const _ of this.#urls) {
      const response = await this.#get(path, options)
      if (response?.headers.has('souk-node')) {
        if (response.ok) return response
        throw toCliError(response.status, await parseProblem(response))
      }
      await response?.body?.cancel()
      if (response?.status === 403)
        throw new CliError(
          `a proxy at ${this.url} denied access to ${path}; ` +
            "allow this machine in the proxy, or pass a node's own --url",
        )
      this.failOver()
    }
    throw this.createUnreachableError()
  }

  /**
   * Sends an idempotent write, with retries and failover. `body` must be JSON.
   * @param isConfirmed Accepts the node's request for confirmation (`--yes`).
   * @throws ConfirmationRequiredError, ReplicationPendingError or CliError
   */
  async write(path: string, options: RequestOptions, isConfirmed = false): Promise<Response> {
    const type = options.body === undefined ? {} : { 'content-type': 'application/json' }
    const headers = { ...type, ...options.headers, ...this.adminHeaders() }
    // Fails fast on a wrong URL, and checks that the server is a Souk node before sending it the token.
    await this.fetchStatus()
    const endMs = performance.now() + changeRetryMs
    for (let confirm = ''; ;) {
      await this.#checkQuorum()
      const response = await tryFetch(`${this.url}${path}${confirm}`, {
        timeoutMs: changeTimeoutMs,
        ...options,
        headers,
      })
      if (response?.ok) return response
      const problem = response === null ? {} : await parseProblem(response)
      if (problem.confirm !== undefined && isConfirmed && confirm === '') {
        confirm = `?confirm=${problem.confirm}`
        continue
      }
      const pauseMs = retryAfterMs(response)
      if (pauseMs === null || performance.now() + pauseMs > endMs)
        throw response === null ? this.createUnreachableError() : toCliError(response.status, problem)
      if (response === null) this.failOver()
      await sleep(pauseMs)
    }
  }

  /**
   * Throws an error with recovery advice if retrying a write is useless. That is so if the cluster has lost
   * its quorum, or is on hold: it elects no primary, because its data is old or was last used on other
   * machines.
   */
  async #checkQuorum(): Promise<void> {
    const view = await this.tryFetchStatus()
    if (view === null) return
    const { sentence, remedy, troubles } = view.condition
    if (troubles[0]?.kind === 'no-majority' || troubles[0]?.kind === 'on-hold')
      throw new CliError(`${sentence} ${remedy}`)
  }

  /** Switches to the next known node. */
  failOver(): void {
    const [first, ...others] = this.#urls
    this.#urls = [...others, first as string]
  }

  createUnreachableError(): CliError {
    const urls = this.#urls.join(' or ')
    return new CliError(`no node responds at ${urls}; start it, or pass another --url`)
  }
}
