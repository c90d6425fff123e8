import type { IncomingMessage, ServerResponse } from 'node:http'
import { toProblem } from '#http/core/routes/problems.ts'
import type { HeaderList } from '#http/core/routes/responses.ts'
import type { NodeApi } from '#node/api.ts'
import type { SoukError } from '#util/errors.ts'
import type { RequestMetrics } from './metrics.ts'
import { addNodeHeaders } from './node-headers.ts'

/** What `StaticError.send` needs for its headers and metrics. */
export type StaticErrorContext = { readonly node: NodeApi; readonly metrics: RequestMetrics }

type Representation = { readonly text: string; readonly headers: Readonly<HeaderList> }

/** An error response that is serialized once, because under attack most responses are errors. */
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
      const content = { 'Content-Type': type, 'Content-Length': String(Buffer.byteLength(text)) }
      return { text, headers: { ...content, 'Cache-Control': 'no-store', ...headers } }
    }
    this.#code = error.code
    this.#status = status
    this.#problem = represent('application/problem+json', JSON.stringify(body))
    this.#page = represent(
      'text/html; charset=utf-8',
      `<!doctype html><html lang="en"><head><title>${title} · Souk</title></head><body>` +
        `<article class="problem"><h1>${title}</h1><p>${error.message}</p><p>${remedy}</p></article>` +
        '</body></html>',
    )
  }

  /** Responds to a request that has not reached the router. */
  send(context: StaticErrorContext, request: IncomingMessage, response: ServerResponse): void {
    const { text, headers } = this.#report(context, request.headers.accept)
    response.writeHead(this.#status, headers).end(text)
    context.metrics.countRejection(this.#status)
  }

  /** Returns the response for a request that has reached the router, by its Accept header. */
  toResponse(context: StaticErrorContext, accept: string | undefined): Response {
    const { text, headers } = this.#report(context, accept)
    return new Response(text, { status: this.#status, headers })
  }

  #report({ node, metrics }: StaticErrorContext, accept: string | undefined): Representation {
    metrics.countProblem(this.#code)
    const { text, headers } = accept?.includes('text/html') ? this.#page : this.#problem
    return { text, headers: addNodeHeaders(node, { ...headers }) }
  }
}
