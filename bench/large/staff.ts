import type { Cluster } from '#bench/cluster.ts'
import { cycle } from '#bench/shop.ts'

/** The timeout of a request that must complete. */
const timeoutMs = 600_000

/**
 * An administrator, who uses the nodes in turn. It streams responses, which the benchmarks' own client can't.
 */
export class Staff {
  /** A line for each request that failed, or that lacked what it should have found. */
  readonly failures: string[] = []
  readonly #cluster: Cluster
  #count = 0
  #cookie: Promise<string> | null = null

  constructor(cluster: Cluster) {
    this.#cluster = cluster
  }

  /** Requests a page, or with `json` posts to the API. It or a later page must contain `expected`. */
  async open(
    path: string,
    { expected = '', json }: { expected?: string; json?: object } = {},
  ): Promise<void> {
    const request = json === undefined ? {} : { method: 'POST', body: JSON.stringify(json) }
    const response = await this.#fetch(path, { ...request, signal: AbortSignal.timeout(timeoutMs) })
    const text = await response.text()
    const next = /href="([^"]*cursor=[^"]*)"/.exec(text)?.[1]?.replaceAll('&amp;', '&')
    if (!response.ok) this.failures.push(`${path} responded with ${response.status}: ${text.slice(0, 300)}`)
    else if (text.includes(expected)) return
    else if (next === undefined) this.failures.push(`${path} did not find ${expected}`)
    else await this.open(next, { expected })
  }

  /** Like `open`, for many pages, with as many at once as there are nodes. */
  async openAll(paths: readonly string[], expected = ''): Promise<void> {
    const left = paths.values()
    const work = async (): Promise<void> => {
      for (const path of left) await this.open(path, { expected })
    }
    await Promise.all(this.#cluster.urls.map(work))
  }

  /** Downloads and discards a file. Returns false if it was cut off after `limitMs`. */
  async download(path: string, limitMs: number): Promise<boolean> {
    const signal = AbortSignal.timeout(limitMs)
    try {
      const response = await this.#fetch(path, { signal })
      if (!response.ok) this.failures.push(`${path} responded with ${response.status}`)
      await response.body?.pipeTo(new WritableStream())
    } catch (error) {
      if (!signal.aborted) this.failures.push(`${path} failed: ${String(error)}`)
    }
    return !signal.aborted
  }

  async #logIn(): Promise<string> {
    const { urls, adminHeaders } = this.#cluster
    const body = new URLSearchParams({ token: adminHeaders.authorization.replace('Bearer ', '') })
    const response = await fetch(`${cycle(urls, 0)}/admin/login`, {
      method: 'POST',
      body,
      redirect: 'manual',
    })
    return response.headers.getSetCookie()[0]?.split(';')[0] ?? ''
  }

  async #fetch(path: string, request: RequestInit): Promise<Response> {
    const { urls, adminHeaders } = this.#cluster
    const cookie = await (this.#cookie ??= this.#logIn())
    const headers = path.startsWith('/api/')
      ? { ...adminHeaders, 'content-type': 'application/json' }
      : { cookie }
    this.#count += 1
    return await fetch(cycle(urls, this.#count) + path, { ...request, headers })
  }
}
