import { once } from 'node:events'
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net'

/**
 * A TCP proxy that simulates a server crash: the server processes the request, then all connections close
 * before the response arrives.
 */
export class LossyProxy {
  readonly #server: Server
  readonly #sockets = new Set<Socket>()
  #losing = { request: '', responses: 0 }

  private constructor(server: Server) {
    this.#server = server
  }

  static async to(port: number): Promise<LossyProxy> {
    const server = createServer()
    const wire = new LossyProxy(server)
    server.on('connection', (socket) => wire.#carry(socket, connect(port, '127.0.0.1')))
    await once(server.listen(0, '127.0.0.1'), 'listening')
    return wire
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`
  }

  /** Drops the next responses to requests that start with `request`, such as `POST /cart`. */
  lose(request: string, count: number): void {
    this.#losing = { request, responses: count }
  }

  /** How many responses are still to be dropped. */
  get left(): number {
    return this.#losing.responses
  }

  async close(): Promise<void> {
    this.#cut()
    this.#server.close()
    await once(this.#server, 'close')
  }

  #cut(): void {
    for (const socket of this.#sockets) socket.destroy()
  }

  #carry(client: Socket, server: Socket): void {
    let request = ''
    client.on('data', (bytes) => {
      const text = bytes.toString('latin1')
      if (/^[A-Z]+ \/\S* HTTP\/1\.1\r\n/.test(text)) request = text
      server.write(bytes)
    })
    server.on('data', (bytes) => {
      if (this.#losing.responses === 0 || !request.startsWith(this.#losing.request)) client.write(bytes)
      else {
        this.#losing.responses -= 1
        this.#cut()
      }
    })
    const end = (): void => {
      for (const socket of [client, server]) {
        socket.destroy()
        this.#sockets.delete(socket)
      }
    }
    for (const socket of [client, server]) {
      this.#sockets.add(socket)
      socket.on('error', end).on('close', end)
    }
  }
}
