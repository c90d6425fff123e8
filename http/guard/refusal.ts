/** Refusals that never reach the app. They are prepared, because under attack most answers are refusals. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Fault } from '../../node/kit/faults.ts'
import type { Replica } from '../../node/api.ts'
import type { RequestMetrics } from '../kit/metrics.ts'
import { problemOf } from '../kit/problems.ts'

export type Door = { readonly replica: Replica; readonly metrics: RequestMetrics }

type Form = { readonly text: string; readonly headers: readonly string[] }

export class Refusal {
  readonly #code: Fault['code']
  readonly #status: number
  readonly #problem: Form
  /** Without styles, which the browser would have to fetch from a busy server. */
  readonly #page: Form

  /** `remedy` is for people. */
  constructor(fault: Fault, remedy: string) {
    const { status, body, headers } = problemOf(fault)
    const title = String(body['title'])
    const form = (type: string, text: string): Form => {
      const content = ['Content-Type', type, 'Content-Length', String(Buffer.byteLength(text))]
      return { text, headers: [...content, 'Cache-Control', 'no-store', ...Object.entries(headers).flat()] }
    }
    this.#code = fault.code
    this.#status = status
    this.#problem = form('application/problem+json', JSON.stringify(body))
    this.#page = form(
      'text/html; charset=utf-8',
      `<!doctype html><html lang="en"><head><title>${title} · Souk</title></head><body><article class="problem">` +
        `<h1>${title}</h1><p>${fault.message}</p><p>${remedy}</p></article></body></html>`,
    )
  }

  send({ replica, metrics }: Door, { headers: { accept } }: IncomingMessage, response: ServerResponse): void {
    const { text, headers } = accept?.includes('text/html') === true ? this.#page : this.#problem
    const own = ['Souk-Node', replica.self.node, 'Souk-Catalog-Version', String(replica.catalog.version())]
    response.writeHead(this.#status, [...headers, ...own])
    response.end(text)
    metrics.problem(this.#code)
    metrics.refused(this.#status)
  }
}
