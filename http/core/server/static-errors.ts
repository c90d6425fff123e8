import type { IncomingMessage, ServerResponse } from 'node:http'
import type { NodeApi } from '../../../node/api.ts'
import type { SoukError } from '../../../node/util/errors.ts'
import { toProblem } from '../routes/problems.ts'
import type { RequestMetrics } from './metrics.ts'

/** What `StaticError.send` needs for its headers and metrics. */
export type StaticErrorContext = { readonly node: NodeApi; readonly metrics: RequestMetrics }

type Representation = { readonly text: string; readonly headers: readonly string[] }

/** An error response that is sent before routing. It is serialized once, because under attack most responses are errors. */
export class StaticError {
  readonly #code: SoukError['code']
  readonly #status: number
  readonly #problem: Representation
  /** The error as an HTML page. It links no stylesheet, which would be another request to a busy server. */
  readonly #page: Representation

  /** `remedy` is the advice shown on the HTML page. */
  constructor(error: SoukError, remedy: string) {
    const { status, body, headers } = toProblem(error)
    const title = String(body['title'])
    const represent = (type: string, text: string): Representation => {
      const content = ['Content-Type', type, 'Content-Length', String(Buffer.byteLength(text))]
      return { text, headers: [...content, 'Cache-Control', 'no-store', ...Object.entries(headers).flat()] }
    }
    this.#code = error.code
    this.#status = status
    this.#problem = represent('application/problem+json', JSON.stringify(body))
    this.#page = represent(
      'text/html; charset=utf-8',
      `<!doctype html><html lang="en"><head><title>${title} · Souk</title></head><body><article class="problem">` +
        `<h1>${title}</h1><p>${error.message}</p><p>${remedy}</p></article></body></html>`,
    )
  }

  send({ node, metrics }: StaticErrorContext, request: IncomingMessage, response: ServerResponse): void {
    const { text, headers } =
      request.headers.accept?.includes('text/html') === true ? this.#page : this.#problem
    const own = ['Souk-Node', node.self.node, 'Souk-Catalog-Version', String(node.catalog.version())]
    response.writeHead(this.#status, [...headers, ...own])
    response.end(text)
    metrics.countProblem(this.#code)
    metrics.countRejection(this.#status)
  }
}
