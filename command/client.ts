/** Asks a cluster through one of its nodes, by HTTP. When that node is gone, the next one is asked. */
import { existsSync, readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import type { ClusterView } from '../node/cluster/view.ts'
import type { FlagTable, FlagValues } from '../node/process/command-line.ts'
import { url } from '../node/process/flag-values.ts'
import { Failure, messageOf, Question, StillCopying } from './failure.ts'

/** The flags of every verb that asks a cluster. */
export const clusterFlags = {
  url: { value: 'URL', help: 'any node of the cluster', schema: url, fallback: 'http://127.0.0.1:8080' },
  'admin-token-file': {
    value: 'FILE',
    help: 'administrator token, or any key that may do it (default .souk/admin-token, else /etc/souk/admin-token)',
    optional: true,
  },
  json: { help: 'prints JSON, for programs' },
} as const satisfies FlagTable

/** Where the launcher keeps it, and where docs/operating.md has it installed. */
const tokenFiles = ['.souk/admin-token', '/etc/souk/admin-token']
/** A node answers a read in milliseconds, from its own memory. */
const readTimeoutMs = 5_000
/** A change is an entry or two of the log, and may wait for an election. */
const changeTimeoutMs = 30_000
/** How long a change is sent again while nobody can take it. */
const changeRetryMs = 60_000
/** An election takes a second at most. */
export const retryPauseMs = 500

export type Asked = {
  readonly method?: string
  readonly headers?: { readonly [name: string]: string }
  readonly body?: string
  readonly timeoutMs?: number
  /** The caller reads the body, as it comes. */
  readonly isStream?: boolean
}

/** An answer with its body, or null when nobody gave one in time. A bug in this program is not among these. */
export async function ask(
  address: string,
  { timeoutMs = readTimeoutMs, isStream = false, ...init }: Asked = {},
): Promise<Response | null> {
  try {
    const signal = AbortSignal.timeout(timeoutMs)
    const answer = await fetch(address, { ...init, redirect: 'manual', signal })
    return isStream || answer.body === null ? answer : new Response(await answer.arrayBuffer(), answer)
  } catch (error) {
    if (isNoAnswer(error)) return null
    throw error
  }
}

/** The cluster as the node at this address sees it; null when it gives no answer, or another program does. */
export async function viewAt(url: string, timeoutMs = readTimeoutMs): Promise<ClusterView | null> {
  const answer = await ask(`${url}/api/cluster`, { timeoutMs })
  const isNode = answer?.ok === true && answer.headers.has('souk-node')
  return isNode ? ((await answer.json()) as ClusterView) : null
}

export function isNoAnswer(error: unknown): boolean {
  if (!(error instanceof Error)) return false
  // A TypeError of `fetch` has its cause on the network.
  return error.name === 'TimeoutError' || (error instanceof TypeError && error.cause !== undefined)
}

export type Problem = {
  readonly type?: string
  readonly detail?: string
  readonly confirm?: string
  readonly consequence?: string
  readonly awaitedBy?: readonly string[]
}

/** The RFC 9457 document of a refusal; its `detail` is for people. */
export async function problemOf(answer: Response): Promise<Problem> {
  const text = await answer.text().catch(messageOf)
  try {
    return JSON.parse(text) as Problem
  } catch {
    return { detail: `${answer.status} ${text.slice(0, 200)}`.trim() }
  }
}

/** When to send a change again; null when that does not help. Nobody knows whether it was done after a 5xx but 503. */
function retryAfterMs(answer: Response | null): number | null {
  if (answer === null) return retryPauseMs
  const afterSeconds = Number(answer.headers.get('retry-after') ?? Number.NaN)
  if (answer.status < 500) return null
  return Number.isNaN(afterSeconds) ? (answer.status === 503 ? null : retryPauseMs) : afterSeconds * 1_000
}

export function refusal(
  status: number,
  { detail = `status ${status}`, confirm, consequence, awaitedBy }: Problem,
): Failure {
  if (confirm !== undefined)
    return new Question(`${consequence ?? detail}; repeat it with --yes if you want that`)
  if (awaitedBy !== undefined) return new StillCopying(detail)
  if (status === 401) return new Failure(`${detail}; --admin-token-file names the key for this cluster`)
  return new Failure(detail)
}

export class ClusterClient {
  /** The first one is asked. */
  #urls: readonly string[]
  readonly #tokenFile: string | null

  constructor(address: string, tokenFile: string | null = null) {
    this.#urls = [address]
    this.#tokenFile = tokenFile
  }

  static of(flags: FlagValues<typeof clusterFlags>): ClusterClient {
    return new ClusterClient(flags.url, flags.adminTokenFile)
  }

  get url(): string {
    return this.#urls[0] as string
  }

  /** Throws Failure. */
  adminHeaders(): { readonly authorization: string } {
    const file = this.#tokenFile ?? tokenFiles.find((path) => existsSync(path))
    if (file === undefined)
      throw new Failure(
        `this needs the administrator token or a key, and there is no ${tokenFiles.join(' and no ')}; give --admin-token-file`,
      )
    try {
      return { authorization: `Bearer ${readFileSync(file, 'utf8').trim()}` }
    } catch (error) {
      throw new Failure(`can't read the key: ${messageOf(error)}`, { cause: error })
    }
  }

  /** The cluster as the asked node sees it. From then on the other nodes are known, too. Throws Failure. */
  async view(): Promise<ClusterView> {
    const view = await this.read<ClusterView>('/api/cluster')
    const others = view.members.filter(({ node }) => node !== view.node).map((member) => member.url)
    this.#urls = [this.url, ...others]
    return view
  }

  /** Throws Failure. */
  async read<T>(path: string, asked: Asked = {}): Promise<T> {
    return (await (await this.#answer(path, asked)).json()) as T
  }

  /** An answer whose body the caller reads. Throws Failure. */
  async get(path: string, asked: Asked = {}): Promise<Response> {
    return await this.#answer(path, { ...asked, isStream: true })
  }

  /**
   * Starts the download of a file with the administrator token.
   *
   * @throws Failure if no node responds, or if it refuses.
   */
  async download(
    path: string,
    timeoutMs: number,
  ): Promise<{ headers: Headers; pieces: AsyncIterable<Uint8Array> }> {
    const { body, headers } = await this.get(path, { headers: this.adminHeaders(), timeoutMs })
    if (body === null) throw new Failure('the node sent no file')
    // Locks the body. Node.js cancels an unlocked one when its Response is garbage collected, and it then reads as empty.
    return { headers, pieces: body.values() }
  }

  async #answer(path: string, asked: Asked): Promise<Response> {
    for (const _ of this.#urls) {
      const answer = await ask(`${this.url}${path}`, asked)
      if (answer?.headers.has('souk-node') === true) {
        if (answer.ok) return answer
        throw refusal(answer.status, await problemOf(answer))
      }
      await answer?.body?.cancel()
      if (answer?.status === 403)
        throw new Failure(
          `a proxy at ${this.url} refuses ${path}; let this machine through there, or name a node with --url`,
        )
      this.askNext()
    }
    throw this.silence()
  }

  /**
   * Sends a change that may be repeated until it is done or refused, also to other nodes. With `isConfirmed` it agrees to
   * what a node asks. Throws Failure and Question.
   */
  async change(path: string, asked: Asked, isConfirmed = false): Promise<Response> {
    const headers = { ...asked.headers, ...this.adminHeaders() }
    // An address where nobody is fails at once, and the token goes to no other program.
    await this.view()
    const endMs = performance.now() + changeRetryMs
    for (let confirm = ''; ;) {
      await this.#checkMajority()
      const answer = await ask(`${this.url}${path}${confirm}`, {
        timeoutMs: changeTimeoutMs,
        ...asked,
        headers,
      })
      if (answer?.ok === true) return answer
      const problem = answer === null ? {} : await problemOf(answer)
      if (problem.confirm !== undefined && isConfirmed && confirm === '') {
        confirm = `?confirm=${problem.confirm}`
        continue
      }
      const pauseMs = retryAfterMs(answer)
      if (pauseMs === null || performance.now() + pauseMs > endMs)
        throw answer === null ? this.silence() : refusal(answer.status, problem)
      if (answer === null) this.askNext()
      await sleep(pauseMs)
    }
  }

  /** While a majority is lost nothing can be changed, however long one waits. Throws Failure that says what to do. */
  async #checkMajority(): Promise<void> {
    const view = await viewAt(this.url)
    if (view === null) return
    const { sentence, remedy, troubles } = view.condition
    if (troubles[0]?.kind === 'no-majority') throw new Failure(`${sentence} ${remedy}`)
  }

  /** The asked node is gone or busy: from now on another one is asked, if one is known. */
  askNext(): void {
    const [first, ...others] = this.#urls
    this.#urls = [...others, first as string]
  }

  silence(): Failure {
    const urls = this.#urls.join(' or ')
    return new Failure(`no node answers at ${urls}; start it, or name another one with --url`)
  }
}
