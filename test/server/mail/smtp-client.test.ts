/** SMTP URLs, and nodemailer against a real SMTP server. */

import { once } from 'node:events'
import { mkdtempDisposableSync, readFileSync } from 'node:fs'
import { createServer, type AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { getCACertificates, setDefaultCACertificates } from 'node:tls'
import { expect, onTestFinished, test } from 'vitest'
import { createSmtpClient } from '#server/mail/smtp-client.ts'
import { parseSmtpUrl } from '#server/mail/smtp-url.ts'
import { makeCertificate } from '#test/fixtures/certificate.ts'
import { TestSmtpServer } from '#test/fixtures/smtp-server.ts'
import { watchTimers } from '#test/fixtures/timers.ts'
import { needs, program } from '#test/harness/requirements.ts'

const parse = (url: string) => parseSmtpUrl(url, 'smtp-url')
const mail = {
  from: 'shop@example.org',
  senderName: 'Kiln\r\nBcc: eve@example.org',
  to: 'ada@example.org',
  subject: 'Hello\r\nBcc: eve@example.org',
  text: 'plain',
  html: '<img src="cid:logo">',
  attachments: [
    { cid: 'logo', filename: 'logo.png', contentType: 'image/png', content: new Uint8Array([1]) },
  ],
  messageId: '<1@example.org>',
}

async function start(...options: ConstructorParameters<typeof TestSmtpServer>): Promise<TestSmtpServer> {
  const server = await new TestSmtpServer(...options).listen()
  onTestFinished(async () => {
    // Otherwise the server would wait for the client's idle connections.
    server.disconnect()
    await server.close()
  })
  return server
}

test.each([
  [
    'smtp://me@a.test:p%23w@mail.test',
    { port: 587, tls: 'starttls', auth: { user: 'me@a.test', pass: 'p#w' } },
  ],
  ['smtps://mail.test', { port: 465, tls: 'implicit', auth: null }],
  ['smtp://mail.test:465/', { port: 465, tls: 'implicit' }],
  ['smtp://[::1]:1025', { host: '::1', tls: 'opportunistic' }],
  ['smtp://localhost.evil.test:25', { tls: 'starttls' }],
  ['smtp://relay:25?tls=off', { host: 'relay', tls: 'off', connectionsMax: null }],
  ['smtp://relay?connections=3&tls=off', { tls: 'off', connectionsMax: 3 }],
  ['smtps://mail.test/?connections=30', { tls: 'implicit', connectionsMax: 30 }],
])('the SMTP URL %s is parsed into the expected options', (url, server) =>
  expect(parse(url)).toMatchObject(server),
)

test.each([
  'https://me:hunter2@mail.test',
  'smtp://me:12/hunter2@mail.test',
  'smtp://me:hunter2#@mail.test',
  'smtp://me:hunter2%@mail.test',
  'smtp://hunter2@mail.test',
  'smtp://me:hunter2@mail.test?tls=off',
  'smtp://me:hunter2@mail.test?sendmail=true',
  'smtp://me:hunter2@mail.test?connections=0',
  'smtp://me:hunter2@mail.test?connections=31',
])('the invalid SMTP URL %s is refused with an error that does not contain the password', (url) => {
  expect(() => parse(url)).toThrow(/^--smtp-url: (?!.*hunter2)/)
})

test('the SMTP client sends the text, the HTML and the logo to one recipient, and no field can inject a header', async () => {
  const server = await start()
  expect(await createSmtpClient(parse(server.url)).send(mail)).toMatchObject({ failedAt: null, status: 250 })
  expect(server.mails).toMatchObject([{ from: mail.from, to: mail.to, messageId: mail.messageId }])
  const source = server.mails[0]?.source
  for (const part of ['text/plain', 'text/html', 'Content-ID: <logo>']) expect(source).toContain(part)
  expect(source).not.toMatch(/^Bcc:/m)
})

test('the SMTP client reuses its connection, and opens a new one after the server has dropped it or refused the sender', async () => {
  const server = await start()
  const { send } = createSmtpClient(parse(server.url))
  const sendAndCount = async () => [(await send(mail)).failedAt, server.connectionCount]
  for (let count = 0; count < 3; count += 1) expect(await sendAndCount()).toEqual([null, 1])
  server.disconnect()
  expect(await sendAndCount()).toEqual([null, 2])
  server.password = 'new'
  expect(await sendAndCount()).toEqual(['sender', 2])
  server.password = null
  expect(await sendAndCount()).toEqual([null, 3])
  expect(server.mails.length).toBe(5)
})

test('the SMTP client opens a new connection after ten emails', async () => {
  const server = await start()
  const { send } = createSmtpClient(parse(server.url))
  for (let count = 0; count < 10; count += 1) await send(mail)
  expect(server.connectionCount).toBe(1)
  expect(await send(mail)).toMatchObject({ failedAt: null })
  expect(server.connectionCount).toBe(2)
})

test.for([true, false])(
  'a probe reports whether the server accepts a recipient, delivers nothing and hangs up (pipelining: %s)',
  async (hasPipelining) => {
    const server = await start({ disabledCommands: ['STARTTLS'], hidePIPELINING: !hasPipelining })
    server.password = 'hunter2'
    const { send } = createSmtpClient(parse(server.url.replace('//', '//me:hunter2@')))
    const probe = (to: string) => send({ ...mail, to, isProbe: true })
    expect(await probe('ada@example.org')).toMatchObject({ failedAt: null })
    expect(await probe('ada@nowhere.test')).toMatchObject({ failedAt: 'recipient', status: 550 })
    await expect.poll(() => server.openCount).toBe(0)
    expect(server.mails).toEqual([])
  },
)

test('the SMTP client closes its connections when they are idle', async () => {
  const server = await start()
  const timers = watchTimers()
  await createSmtpClient(parse(server.url)).send(mail)
  expect(server.openCount).toBe(1)
  await expect
    .poll(() => {
      timers.expire(5_000)
      return server.openCount
    })
    .toBe(0)
})

test('the SMTP client logs in to a local server that accepts a password only over TLS', async () => {
  const server = await start({ allowInsecureAuth: false })
  server.password = 'hunter2'
  const { send } = createSmtpClient(parse(server.url.replace('//', '//me:hunter2@')))
  expect(await send(mail)).toMatchObject({ failedAt: null })
})

test('if STARTTLS fails, the SMTP client falls back to plain text only for a server on this machine', async () => {
  const server = createServer((socket) => {
    let isData = false
    socket.on('error', () => undefined).write('220 ready\r\n')
    createInterface({ input: socket }).on('line', (line) => {
      if (isData && line !== '.') return
      isData = line === 'DATA'
      const replies: Record<string, string> = {
        EHLO: '250-hello\r\n250 STARTTLS',
        STAR: '454 4.7.0 TLS not available due to local problem',
        DATA: '354 go on',
      }
      socket.write(`${replies[line.slice(0, 4)] ?? '250 ok'}\r\n`)
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  const local = parse(`smtp://127.0.0.1:${(server.address() as AddressInfo).port}`)
  expect(await createSmtpClient(local).send(mail)).toMatchObject({ failedAt: null })
  expect(await createSmtpClient({ ...local, tls: 'starttls' }).send(mail)).toMatchObject({ failedAt: 'tls' })
})

test.each([
  ['web1', 'example.org'],
  ['ip-10-0-0-1.ec2.internal', 'example.org'],
  ['web1.example.net', 'web1.example.net'],
])('on a machine named %s, the SMTP client sends EHLO %s', async (machine, name) => {
  const names: string[] = []
  const server = await start({
    onMailFrom: (_address, { hostNameAppearsAs }, respond) => respond(void names.push(hostNameAppearsAs)),
  })
  await createSmtpClient(parse(server.url), machine).send(mail)
  expect(names).toEqual([name])
})

test('the SMTP client reports which step of sending failed, and never reveals the password', async () => {
  const server = await start()
  const { send } = createSmtpClient(parse(server.url))
  expect(await send({ ...mail, to: 'a@nowhere.test' })).toMatchObject({ failedAt: 'recipient', status: 550 })
  expect(await send({ ...mail, to: 'a@b.test, c@d.test' })).toMatchObject({ failedAt: 'recipient' })
  server.failsEvery = 1
  expect(await send(mail)).toMatchObject({ failedAt: 'message', status: 451 })
  server.password = 'right'
  expect(await send(mail)).toMatchObject({ failedAt: 'sender', status: 530 })
  const wrong = await createSmtpClient(parse(server.url.replace('//', '//me:hunter2@'))).send(mail)
  expect(wrong).toEqual({ failedAt: 'login', status: 535, text: '535 not [password]' })
  server.isDown = true
  expect(await send(mail)).toMatchObject({ failedAt: 'connection', status: 421 })
})

test.each([
  ['offers no STARTTLS', 'starttls', { disabledCommands: ['STARTTLS'] }],
  ['has an untrusted certificate', 'starttls', {}],
  ['speaks no TLS', 'implicit', {}],
] as const)(
  'when TLS is required, the SMTP client sends nothing to a server that %s',
  async (_name, tls, options) => {
    const server = await start(structuredClone(options) as object)
    expect(await createSmtpClient({ ...parse(server.url), tls }).send(mail)).toMatchObject({
      failedAt: 'tls',
    })
    expect(server.mails).toEqual([])
  },
)

test(
  'the SMTP client logs in and sends over TLS only if the certificate matches the server’s host name',
  needs(program('openssl')),
  async () => {
    using directory = mkdtempDisposableSync(join(tmpdir(), 'souk-smtp-'))
    const files = makeCertificate(directory.path, 'localhost')
    const key = readFileSync(files.key)
    const cert = readFileSync(files.certificate)
    const trusted = getCACertificates()
    setDefaultCACertificates([cert])
    onTestFinished(() => setDefaultCACertificates(trusted))
    for (const tls of ['starttls', 'implicit'] as const) {
      const server = await start({ key, cert, secure: tls === 'implicit', allowInsecureAuth: false })
      server.password = 'hunter2'
      const auth = { user: 'me', pass: server.password }
      const send = (host: string) =>
        createSmtpClient({ host, port: server.port, tls, auth, connectionsMax: 1 }).send(mail)
      expect(await send('127.0.0.1')).toMatchObject({ failedAt: 'tls' })
      expect(await send('localhost')).toMatchObject({ failedAt: null })
      expect(server.mails).toHaveLength(1)
    }
  },
)
