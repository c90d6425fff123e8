/** The servers to which a shop sends its emails and webhook requests. Both are 30 ms away. */

import { once } from 'node:events'
import { mkdtempDisposableSync, readFileSync } from 'node:fs'
import { createServer as createHttpServer } from 'node:http'
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { makeCertificate } from '#test/fixtures/certificate.ts'
import { TestSmtpServer } from '#test/fixtures/smtp-server.ts'

const roundTripMs = 30
const collectIntervalMs = 50

/** What is kept of an email. Whole messages would take a gigabyte in a run of the large shop. */
type Mail = { readonly sizeBytes: number; readonly hasInvoice: boolean; readonly hasEInvoice: boolean }

/** The receivers' URLs, and what has arrived, by its id. A repeated delivery counts once. */
export type Receivers = {
  readonly smtpUrl: string
  readonly webhookUrl: string
  readonly mails: Map<string, Mail>
  readonly webhooks: Set<unknown>
  /** While `isDown` is true, the SMTP server closes every connection on which it gets a byte. */
  readonly mailServer: { isDown: boolean }
}

/** Makes a server listen on a free port of 127.0.0.1, and returns the port. `cleanup` closes the server. */
export async function listen(server: Server, cleanup: AsyncDisposableStack): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  cleanup.defer(() => void server.close())
  return (server.address() as AddressInfo).port
}

/** Returns a TCP proxy that delays all bytes by half a round trip. */
function createDistantProxy(port: number, target = { isDown: false }): Server {
  const forward = (from: Socket, to: Socket): void => {
    from.on('data', (bytes) => {
      if (target.isDown) from.destroy()
      else setTimeout(() => to.writable && to.write(bytes), roundTripMs / 2)
    })
    from.on('close', () => setTimeout(() => to.end(), roundTripMs / 2))
    from.on('error', () => to.destroy())
  }
  return createServer({ noDelay: true }, (client) => {
    const upstream = connect({ port, host: '127.0.0.1', noDelay: true })
    forward(client, upstream)
    forward(upstream, client)
  })
}

function summarize(source: string): Mail {
  const pdf = /application\/pdf[^]*?\r\n\r\n([^-]*)/.exec(source)?.[1] ?? ''
  return {
    sizeBytes: source.length,
    hasInvoice: pdf !== '',
    hasEInvoice: Buffer.from(pdf, 'base64').includes('factur-x.xml'),
  }
}

/** Starts an SMTP server with STARTTLS and a login, and a receiver of webhooks. `cleanup` stops them. */
export async function startReceivers(cleanup: AsyncDisposableStack): Promise<Receivers> {
  const files = makeCertificate(cleanup.use(mkdtempDisposableSync(join(tmpdir(), 'souk-'))).path, 'localhost')
  const tls = { key: readFileSync(files.key), cert: readFileSync(files.certificate) }
  const smtp = cleanup.adopt(await new TestSmtpServer(tls).listen(), (server) => server.close())
  smtp.password = 'bench'
  const mails = new Map<string, Mail>()
  const collect = (): void => {
    for (const { messageId, source } of smtp.mails.splice(0)) mails.set(messageId, summarize(source))
  }
  cleanup.use(setInterval(collect, collectIntervalMs))
  const webhooks = new Set<unknown>()
  const http = createHttpServer((request, response) => {
    // The real date would tell nodes with shifted clocks that their clocks are wrong.
    response.sendDate = false
    webhooks.add(request.headers['webhook-id'])
    request.resume().on('end', () => response.end())
  })
  const mailServer = { isDown: false }
  const smtpPort = await listen(createDistantProxy(smtp.port, mailServer), cleanup)
  const webhookPort = await listen(createDistantProxy(await listen(http, cleanup)), cleanup)
  return {
    smtpUrl: `smtp://shop:${smtp.password}@127.0.0.1:${smtpPort}`,
    webhookUrl: `http://127.0.0.1:${webhookPort}/`,
    mails,
    webhooks,
    mailServer,
  }
}
