import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { connect, createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { connect as connectTls, type ConnectionOptions } from 'node:tls'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import type { HttpOptions } from '#http/core/context.ts'
import { defaultTimeouts } from '#http/core/limits.ts'
import type { Audience } from '#http/core/routes/audience.ts'
import { makeCertificate } from '#test/fixtures/certificate.ts'
import { claimBasePort } from '#test/fixtures/ports.ts'
import { until } from '#test/fixtures/real-cluster.ts'
import { adminToken, asAdmin, fetchFrom, guest, stockedShop } from '#test/fixtures/shop.ts'
import { withOwnCertificate } from '#test/fixtures/simulated-domain.ts'
import { isListening, requestTls } from '#test/fixtures/tls-client.ts'
import { needs, program } from '#test/harness/requirements.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { hire, staffPath } from '#test/http/staff.ts'
import { dayMs, hourMs } from '#util/durations.ts'
import { SoukError } from '#util/errors.ts'

const host = '127.0.0.1'
const origin = 'https://shop.test'
const groups = {
  '/cluster': ['/cluster', '/api/cluster', '/api/cluster/events', '/api/cluster/history', '/api/%63luster'],
  '/metrics': ['/metrics'],
  '/docs': ['/docs', '/openapi.json'],
}
const restricted = Object.values(groups).flat()
const form = { 'content-type': 'application/x-www-form-urlencoded' }
/** A slow handshake must not time out, except in the test of that timeout. */
const patient = { ...defaultTimeouts, headersMs: hourMs }

type Options = Partial<HttpOptions> & { nodes?: number; publicPaths?: string[]; audience?: Audience }

async function start({ nodes = 1, publicPaths = [], audience = 'everybody', ...http }: Options = {}) {
  const directory = mkdtempSync(join(tmpdir(), 'souk-tls-'))
  const files = makeCertificate(directory, host)
  const chain = readFileSync(files.certificate, 'utf8')
  const key = readFileSync(files.key, 'utf8')
  rmSync(directory, { recursive: true })
  const { port, release } = await claimBasePort()
  onTestFinished(release)
  const shop = await stockedShop({
    nodes,
    https: () => withOwnCertificate({ chain, key }),
    http: { publicUrl: origin, timeouts: patient, monotonicMs: () => 0, ...http },
  })
  const ports = { origin, publicPaths, address: { host, port }, redirect: { host, port: port + 1 } }
  const listen = () => shop.app.app.listenPublic(ports, audience, async (one) => [one])
  await listen()
  await until(
    'both ports listen',
    () => shop.logged.filter(({ message }) => message.startsWith('listening')).length === 2,
  )
  const send = (path: string, headers = {}, body?: string) =>
    requestTls(
      { host, port, ca: chain, servername: '', path, headers, method: body === undefined ? 'GET' : 'POST' },
      body,
    )
  const statuses = (headers = {}) =>
    Promise.all(restricted.map(async (path) => (await send(path, headers)).status))
  const open = (isTls: boolean): Socket => {
    const socket = isTls ? connectTls({ host, port, ca: chain }) : connect(port, host)
    onTestFinished(() => void socket.destroy())
    return socket.on('error', () => undefined)
  }
  return { ...shop, port, send, statuses, open, listen }
}

describe('access at --https', needs(program('openssl')), () => {
  test('operator paths such as /metrics need staff credentials on the --https port, but not on the --http port', async () => {
    const { app, statuses } = await start()
    const { token } = await guest(app)
    for (const [headers, status] of [
      [{}, 401],
      [{ authorization: 'Bearer wrong' }, 401],
      [{ cookie: `__Host-souk_admin=${token}; __Host-souk_session=${token}` }, 401],
      [{ authorization: `Bearer ${token}` }, 403],
      [asAdmin, 200],
    ] as const)
      expect(await statuses(headers)).toEqual(restricted.map(() => status))
    expect((await fetchFrom(app, '/metrics')).status).toBe(200)
  })

  test.each(Object.entries(groups))(
    '--public-paths %s makes only that group of paths public',
    async (name, paths) => {
      const { statuses } = await start({ publicPaths: [name] })
      expect(await statuses()).toEqual(restricted.map((path) => (paths.includes(path) ? 200 : 401)))
    },
  )

  test('with --admin-http, the --https port does not serve the admin', async () => {
    const { send } = await start({ audience: 'shoppers' })
    for (const path of ['/admin/login', '/metrics']) expect((await send(path, asAdmin)).status).toBe(404)
  })

  test.each(['/cluster/manual/merchant/stock.md', '/docs?operation=getApiCart'])(
    'a browser that opens %s on the --https port returns there after its login',
    async (path) => {
      const { send } = await start()
      const next = new URLSearchParams({ next: path }).toString()
      expect((await send(path, { accept: 'text/html' })).headers.location).toBe(`/admin/login?${next}`)
      const { headers } = await send('/admin/login', { ...form, origin }, `token=${adminToken}&${next}`)
      expect(headers.location).toBe(path)
    },
  )

  test('a browser that logs in on the --https port can open the cluster console, but its cookie can’t open the admin API', async () => {
    const { send, statuses } = await start()
    expect((await send('/cluster', { accept: 'text/html' })).headers.location).toBe(
      '/admin/login?next=%2Fcluster',
    )
    const body = `token=${adminToken}&next=/cluster`
    expect((await send('/admin/login', { ...form, origin: 'http://shop.test' }, body)).status).toBe(403)
    const { headers } = await send('/admin/login', { ...form, origin }, body)
    const [cookie = ''] = String(headers['set-cookie']).split(';')
    expect(headers).toMatchObject({ location: '/cluster', 'strict-transport-security': 'max-age=31536000' })
    expect(headers['set-cookie']).toContain(`${cookie}; Path=/; HttpOnly; Secure; SameSite=Strict`)
    expect(await statuses({ cookie })).toEqual(restricted.map(() => 200))
    expect((await send('/api/admin/log-level', { cookie })).status).toBe(401)
    expect(String((await send('/admin/logout', form, '')).headers['set-cookie'])).toContain(
      'souk_admin=; Max-Age=0; Path=/;',
    )
  })

  test('with --admin-url, the storefront’s host accepts no admin cookie', async () => {
    const { send } = await start({ adminUrl: 'https://admin.shop.test' })
    const atAdmin = { host: 'admin.shop.test' }
    const { headers } = await send('/admin/login', { ...form, ...atAdmin }, `token=${adminToken}`)
    const [cookie = ''] = String(headers['set-cookie']).split(';')
    expect((await send('/api/cluster', { cookie, ...atAdmin })).status).toBe(200)
    expect((await send('/api/cluster', { cookie })).status).toBe(401)
    expect((await send('/api/cluster', asAdmin)).status).toBe(200)
  })

  test.each(['the admin token', 'a person'])(
    'the cluster’s event stream closes when its viewer, logged in as %s, loses access',
    async (kind) => {
      const { app, open } = await start()
      const person = await hire(app, 'Pat', 'packer')
      const { cookie } = (kind === 'a person' ? person.client : await AdminClient.at(app)).headers()
      const socket = open(true)
      socket.write(
        `GET /api/cluster/events HTTP/1.0\r\nAccept: text/event-stream\r\nCookie: ${cookie}\r\n\r\n`,
      )
      expect(String(await once(socket, 'data'))).toContain('200 OK')
      if (kind === 'a person')
        await fetchFrom(app, `${staffPath}/${person.id}`, { method: 'DELETE', headers: asAdmin })
      else app.app.setAdminToken('another-token-of-the-administrator')
      await until('the stream ends', () => socket.closed)
    },
  )

  test('the --https port reveals neither the node’s own URL nor why the node is not ready', async () => {
    const { app, send } = await start()
    const session = await send('/api/guests', {}, '')
    const authorization = `Bearer ${(JSON.parse(session.text) as { token: string }).token}`
    for (const response of [
      session,
      await send('/api/cart', { authorization }),
      await send('/cart', { authorization }),
    ]) {
      expect(response.headers['souk-home']).toBe(`n1 ${origin}`)
      expect(response.text).not.toContain(app.url)
    }
    app.host.parts.readiness.add(() => 'waiting for 10.0.0.2')
    expect(JSON.parse((await send('/readyz')).text)).toMatchObject({ status: 503, detail: 'not ready' })
  })

  test('the dashboard warns weeks before the certificate expires, even while there is a more serious problem', async () => {
    const { cluster, app, send } = await start({ nodes: 3 })
    cluster.host('n3').kill()
    cluster.setClusterTime(340 * dayMs)
    await until('n3 is dead', () => app.node.cluster.view().condition.sentence.includes('n3 is dead'))
    const headers = (await AdminClient.at(app)).headers()
    // A node checks its own certificate once a second.
    await expect
      .poll(async () => (await send('/admin', headers)).text)
      .toContain('The certificate for shop.test at n1 expires on')
  })

  test('port 80 redirects only to the shop’s public URL, whatever the request’s Host header and target', async () => {
    const { port } = await start()
    for (const [target, path] of [
      ['/a?b=%20', '/a?b=%20'],
      ['//other.test', '//other.test'],
      ['http://other.test/', '/'],
      ['*', '/'],
    ]) {
      const response = await text(
        connect(port + 1, host).end(`GET ${target} HTTP/1.1\r\nHost: other.test\r\n\r\n`),
      )
      expect(response).toContain(`308 Permanent Redirect\r\nLocation: ${origin}${path}\r\n`)
    }
  })
})

describe('connections at --https', needs(program('openssl')), () => {
  test('a client that is silent or slow before, during or after the TLS handshake is disconnected', async () => {
    const { open } = await start({ timeouts: { ...defaultTimeouts, headersMs: 500, checkIntervalMs: 50 } })
    const sockets = [open(false), open(false), open(true)].map((socket) => socket.resume())
    // The header of a handshake record of 512 bytes.
    sockets[0]!.write(Uint8Array.of(22, 3, 1, 2, 0))
    await vi.waitFor(() => {
      sockets[0]!.write('a')
      expect(sockets.filter(({ closed }) => closed)).toHaveLength(3)
      expect(sockets).toHaveLength(3)
    }, 20_000)
  })

  test('TLS 1.3 is preferred, and TLS 1.2 has no suite with CBC', async () => {
    const { port } = await start()
    const negotiate = async (options: ConnectionOptions) => {
      const socket = connectTls({ host, port, rejectUnauthorized: false, ...options })
      onTestFinished(() => void socket.destroy())
      await once(socket, 'secureConnect')
      return socket.getProtocol()
    }
    const offer = (ciphers: string) => negotiate({ maxVersion: 'TLSv1.2', ciphers })
    expect(await negotiate({})).toBe('TLSv1.3')
    expect(await offer('ECDHE-ECDSA-AES128-GCM-SHA256')).toBe('TLSv1.2')
    await expect(offer('ECDHE-ECDSA-AES128-SHA:ECDHE-ECDSA-AES256-SHA384')).rejects.toMatchObject({
      code: expect.stringMatching(/HANDSHAKE_FAILURE|ECONNRESET/),
    })
  })

  test('a client that reads no responses is disconnected', async () => {
    let nowMs = 0
    const { open, logged } = await start({
      timeouts: { ...patient, checkIntervalMs: 50 },
      monotonicMs: () => nowMs,
      publicPaths: ['/docs'],
    })
    open(true).write('GET /openapi.json HTTP/1.1\r\nHost: shop.test\r\n\r\n'.repeat(60))
    const line = await until('it is closed', () => {
      nowMs += hourMs
      return logged.find(({ message }) => message.includes('did not read'))
    })
    expect(line.data).toMatchObject({ address: host })
  })

  test('unfinished TLS handshakes count against the connection limit of their IP address', async () => {
    const { open, send } = await start({ shoppersPerAddress: 1 })
    const socket = open(false)
    await once(socket, 'connect')
    await expect(send('/healthz')).rejects.toMatchObject({ code: 'ECONNRESET' })
    socket.destroy()
    await vi.waitFor(() => send('/healthz'), 20_000)
    await vi.waitFor(() => send('/healthz'), 20_000)
  })

  test('TLS handshakes are rate-limited', async () => {
    const { send } = await start({ budgets: { handshakes: { address: { perSecond: 0.001, burst: 2 } } } })
    const results = await Promise.allSettled(Array.from({ length: 5 }, () => send('/healthz')))
    expect(new Set(results.map(({ status }) => status))).toEqual(new Set(['fulfilled', 'rejected']))
  })

  test('a stopping node closes both public ports at once if another node serves, and finishes its open requests', async () => {
    const { app, open, port } = await start({ nodes: 3 })
    await until('another node is in service', () => app.node.portGate.mayCloseAtOnce())
    const socket = open(true)
    // The response to the first request shows that the node has read the beginning of the second.
    socket.write('HEAD /healthz HTTP/1.1\r\nHost: shop.test\r\n\r\nGET /healthz HTTP/1.1\r\n')
    await once(socket, 'readable')
    expect(String(socket.read())).toMatch(/200 OK.*Connection: keep-alive/s)
    app.app.leave()
    await until('both are closed', async () => !(await isListening(port)) && !(await isListening(port + 1)))
    socket.write('Host: shop.test\r\n\r\n')
    expect(await text(socket)).toMatch(/200 OK.*Connection: close/s)
  })

  test('a single node keeps its public ports open while it shuts down, but closes them if its storage fails', async () => {
    const { app, send, port } = await start()
    app.app.leave()
    for (const path of ['/', '/products']) expect((await send(path)).status).toBe(200)
    app.app.fence({ error: new SoukError('internal', 'lost'), isSafeToKill: () => false })
    await until('both are closed', async () => !(await isListening(port)) && !(await isListening(port + 1)))
  })

  test('a public port that is in use fails the node’s start, but is retried if it is taken later', async () => {
    const { app, port, listen, logged, send } = await start()
    await expect(listen()).rejects.toThrow('EADDRINUSE')
    const gate = vi.spyOn(app.node.portGate, 'isOpen', 'get').mockReturnValue(false)
    await until('it is closed', async () => !(await isListening(port)))
    const other = createServer().listen(port, host)
    await once(other, 'listening')
    gate.mockRestore()
    await until('it has logged the failure', () => logged.some(({ level }) => level === 'error'))
    const listKinds = () => app.node.troubles.list().map(({ kind }) => kind)
    await expect.poll(listKinds).toContain('port-closed')
    other.close()
    await vi.waitFor(() => send('/healthz'), 20_000)
    await expect.poll(listKinds).not.toContain('port-closed')
  })
})
