/**
 * A minimal keep-alive HTTP client. Node's own client would use as much CPU time as the node that it
 * measures.
 */

import { connect, type Socket } from 'node:net'

/** A request. It is a GET unless `method` says otherwise. */
export type Request = {
  readonly method?: string
  readonly headers?: { readonly [name: string]: string }
  readonly json?: unknown
  readonly csv?: string
  /** Any other body. `headers` must name its type. */
  readonly body?: string | Buffer | undefined
}
/** A response. `head` holds the status line and the headers, and `body` one character for each byte. */
export type Response = { readonly status: number; readonly head: string; readonly body: string }

const responseTimeoutMs = 30_000
const headEnd = '\r\n\r\n'

/** Returns the value of a response header. */
export function getHeader({ head }: Pick<Response, 'head'>, name: string): string | undefined {
  return new RegExp(`\r\n${name}: ([^\r]+)`, 'i').exec(head)?.[1]
}

/** Returns the body that begins at `start` in chunked transfer coding, or null if it has not ended yet. */
function joinChunks(received: string, start: number): string | null {
  for (let body = '', at = start; ;) {
    const lineEnd = received.indexOf('\r\n', at)
    const length = Number.parseInt(received.slice(at, lineEnd), 16)
    at = lineEnd + length + 4
    if (lineEnd < 0 || received.length < at) return null
    if (length === 0) return body
    body += received.slice(lineEnd + 2, at - 2)
  }
}

/** A connection that carries one request at a time. */
class Connection {
  readonly socket: Socket
  readonly #host: string
  #received = ''
  #pending: PromiseWithResolvers<Response> | null = null

  constructor(url: string) {
    const { host, hostname, port } = new URL(url)
    this.#host = host
    this.socket = connect(Number(port), hostname).setNoDelay(true).setEncoding('latin1')
    this.socket.setTimeout(responseTimeoutMs, () => this.socket.destroy(new Error(`${url} did not respond`)))
    this.socket.on('data', (text: string) => this.#receive(text))
    this.socket.on('error', (error) => this.#pending?.reject(error))
    this.socket.on('close', () => this.#pending?.reject(new Error(`${url} closed the connection`)))
  }

  send(path: string, { method = 'GET', headers = {}, json, csv, body: other }: Request): Promise<Response> {
    const body = json === undefined ? (csv ?? other ?? '') : JSON.stringify(json)
    let head = `${method} ${path} HTTP/1.1\r\nhost: ${this.#host}`
    for (const [name, value] of Object.entries(headers)) head += `\r\n${name}: ${value}`
    if (body !== '') head += `\r\ncontent-length: ${Buffer.byteLength(body)}`
    if (json !== undefined || csv !== undefined)
      head += `\r\ncontent-type: ${json === undefined ? 'text/csv' : 'application/json'}`
    head += headEnd
    this.socket.write(typeof body === 'string' ? head + body : Buffer.concat([Buffer.from(head), body]))
    this.#pending = Promise.withResolvers()
    return this.#pending.promise
  }

  #receive(text: string): void {
    this.#received += text
    const end = this.#received.indexOf(headEnd)
    if (end < 0) return
    const head = this.#received.slice(0, end)
    const status = Number(head.split(' ', 2)[1])
    const start = end + headEnd.length
    const length = status === 204 || status === 304 ? 0 : Number(/\r\ncontent-length: (\d+)/i.exec(head)?.[1])
    if (this.#received.length < start + length) return
    const body = Number.isNaN(length) ? joinChunks(this.#received, start) : this.#received.slice(start)
    if (body === null) return
    this.#received = ''
    this.#pending?.resolve({ status, head, body })
    this.#pending = null
  }
}

/** Sends requests on pooled connections. The pool grows to the number of concurrent requests. */
export class HttpClient {
  readonly #idle = new Map<string, Connection[]>()

  /**
   * Opens connections in advance, because a busy Node.js server accepts only one per event loop iteration.
   */
  async connect(url: string, count: number): Promise<void> {
    const idle = this.#idleAt(url)
    while (idle.length < count) {
      const connection = new Connection(url)
      // The kernel completes a handshake before the server accepts, so only a response proves that it has.
      await connection.send('/healthz', {})
      idle.push(connection)
    }
  }

  /**
   * Sends a request to the server at `url`.
   * @throws If there is no response.
   */
  async send(url: string, path: string, request: Request = {}): Promise<Response> {
    const idle = this.#idleAt(url)
    let connection = idle.pop()
    while (connection?.socket.destroyed === true) connection = idle.pop()
    connection ??= new Connection(url)
    const response = await connection.send(path, request)
    idle.push(connection)
    return response
  }

  /**
   * Sends a request.
   * @throws Unless the response has `status`.
   */
  async expect(status: number, url: string, path: string, request: Request = {}): Promise<Response> {
    const response = await this.send(url, path, request)
    if (response.status !== status)
      throw new Error(`${url}${path} responded with ${response.status}: ${response.body.slice(0, 500)}`)
    return response
  }

  /** Closes the idle connections. */
  disconnect(): void {
    for (const { socket } of [...this.#idle.values()].flat()) socket.destroy()
    this.#idle.clear()
  }

  #idleAt(url: string): Connection[] {
    const idle = this.#idle.get(url) ?? []
    this.#idle.set(url, idle)
    return idle
  }
}
