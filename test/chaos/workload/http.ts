/**
 * Sends each HTTP request on a new connection, because a pooled one could lead to a process that has since
 * been killed.
 */

import { request as open, type IncomingMessage } from 'node:http'
import { text } from 'node:stream/consumers'

export type Request = {
  readonly method?: string
  readonly token?: string
  readonly key?: string
  readonly json?: unknown
  /** A body that is sent as is, instead of JSON. */
  readonly raw?: string | Uint8Array
  readonly headers?: { readonly [name: string]: string }
  readonly timeoutMs?: number
}

export type HttpResponse = {
  /** Null if no complete response arrived. */
  readonly status: number | null
  readonly headers: { readonly [name: string]: string | string[] | undefined }
  /** Null if the body is not JSON. */
  readonly json: unknown
  /** The problem's code. `detail` has its message, or the connection error if there was no response. */
  readonly problem: string | null
  readonly detail: string | null
  /** Whether the connection was never established, so that the request had no effect. */
  readonly isUnsent: boolean
}

/** The timeout of a request that names none. */
export const timeoutDefaultMs = 5_000
const neverSent: ReadonlySet<string> = new Set(['ECONNREFUSED', 'EHOSTUNREACH', 'ENETUNREACH'])

function parseJson(body: string): unknown {
  try {
    return JSON.parse(body)
  } catch (error) {
    if (error instanceof SyntaxError) return null
    throw error
  }
}

function buildHeaders(
  { token, key, json, headers }: Request,
  body: string | Uint8Array | undefined,
): Record<string, string> {
  return {
    connection: 'close',
    ...(token === undefined ? {} : { authorization: `Bearer ${token}` }),
    ...(key === undefined ? {} : { 'idempotency-key': key }),
    ...(json === undefined ? {} : { 'content-type': 'application/json' }),
    ...(body === undefined ? {} : { 'content-length': String(Buffer.byteLength(body)) }),
    ...headers,
  }
}

async function read(response: IncomingMessage): Promise<HttpResponse> {
  const body = await text(response)
  const isJson = /^application\/(problem\+)?json/.test(response.headers['content-type'] ?? '')
  const json = isJson ? parseJson(body) : null
  const { type, detail } = (json ?? {}) as { type?: unknown; detail?: unknown }
  return {
    status: response.statusCode ?? null,
    headers: response.headers,
    json,
    problem: typeof type === 'string' ? type.replace('/problems/', '') : null,
    detail: typeof detail === 'string' ? detail : null,
    isUnsent: false,
  }
}

/** Sends a request. Network errors are returned in the response, never thrown. */
export async function sendRequest(url: string, request: Request): Promise<HttpResponse> {
  const { method = 'GET', json, raw, timeoutMs = timeoutDefaultMs } = request
  const body = json === undefined ? raw : JSON.stringify(json)
  const signal = AbortSignal.timeout(timeoutMs)
  try {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const outgoing = open(
        url,
        { method, headers: buildHeaders(request, body), signal, agent: false },
        resolve,
      )
      outgoing.once('error', reject)
      outgoing.end(body)
    })
    return await read(response)
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException
    const detail = signal.aborted ? `no response in ${timeoutMs} ms` : (code ?? message)
    return {
      status: null,
      headers: {},
      json: null,
      problem: null,
      detail,
      isUnsent: neverSent.has(code ?? ''),
    }
  }
}
