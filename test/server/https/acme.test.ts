/** Tests the ACME client against CAs that fail. test/processes/https/ has a real one. */

import { execFileSync } from 'node:child_process'
import type { RequestListener } from 'node:http'
import { json } from 'node:stream/consumers'
import { beforeAll, describe, expect, test, vi } from 'vitest'
import { createAcmeClient } from '#server/https/acme.ts'
import { startServer } from '#test/fixtures/local-server.ts'
import { watchTimers } from '#test/fixtures/timers.ts'
import { needs, program } from '#test/harness/requirements.ts'

/** Orders from a CA that has a directory and nonces, and passes the signed requests to `handle`. */
async function order(handle: RequestListener, timeoutMs = 60_000) {
  const port = await startServer((request, response) => {
    if (request.method === 'POST') return handle(request, response)
    response.setHeader('Replay-Nonce', 'nonce').end(
      JSON.stringify({
        newNonce: directoryUrl,
        newAccount: directoryUrl,
        newOrder: `${directoryUrl}order`,
      }),
    )
  })
  const directoryUrl: string = `http://127.0.0.1:${port}/`
  const client = createAcmeClient({ directoryUrl, email: null, timeoutMs })
  return await client.order(client.createAccountKey().key, 'shop.test')
}

test.each([
  [429, 'rateLimited', '7200', { kind: 'other', retryAfterMs: 7_200_000 }],
  [503, 'serverInternal', 'soon', { kind: 'other', retryAfterMs: 0 }],
  [403, 'unauthorized', '', { kind: 'account', retryAfterMs: 0 }],
])(
  'an ACME order that gets %i %s fails immediately, without retrying',
  async (status, type, retryAfter, expected) => {
    const problem = JSON.stringify({ type: `urn:ietf:params:acme:error:${type}`, detail: 'the reason' })
    const failure = await order((_, response) =>
      response.writeHead(status, { 'Retry-After': retryAfter }).end(problem),
    )
    expect(failure).toEqual({ error: 'the reason', ...expected })
  },
)

test('an ACME order fails with a clear error after a lost connection or an oversized response', async () => {
  expect(await order(({ socket }) => socket.destroy())).toMatchObject({
    error: expect.stringMatching(/^no connection to 127/),
  })
  expect(await order((_, response) => response.end(' '.repeat(100_000)))).toMatchObject({
    error: expect.stringContaining('too large'),
  })
})

test('the ACME client does not follow a redirect', async () => {
  const paths = new Set<string | undefined>()
  const failure = await order(({ url }, response) => {
    paths.add(url)
    response.writeHead(307, { Location: '/elsewhere' }).end()
  })
  expect(failure).toMatchObject({ error: expect.stringContaining('redirect') })
  expect([...paths]).toEqual(['/'])
})

test('the request to a CA that does not respond is aborted', async () => {
  const closed = vi.fn<() => void>()
  const timers = watchTimers()
  const failure = await order(({ socket }) => {
    socket.on('close', closed)
    timers.expire(2_000)
  }, 2_000)
  expect(failure).toMatchObject({
    error: 'no response within 2 seconds',
  })
  await vi.waitFor(() => expect(closed).toHaveBeenCalled(), 20_000)
})

test.for([
  [undefined, 'the validation is still pending'],
  [{ detail: 'could not connect' }, 'the validation is still pending (could not connect)'],
] as const)(
  'if the CA is still validating when the time runs out, and the challenge’s error is %j, the order fails with “%s”',
  async ([error, expected]) => {
    const timers = watchTimers()
    let isOrdered = false
    const failure = await order(({ url: path, headers }, response) => {
      const url = `http://${headers.host}/`
      // Let the time run out when the client asks about its order for the first time.
      if (isOrdered && path === '/created') timers.expire(20_000)
      isOrdered ||= path === '/order'
      // One body serves as the account, the order and the authorization.
      const body = {
        status: 'pending',
        authorizations: [url],
        challenges: [{ type: 'http-01', status: 'processing', error }],
      }
      response.writeHead(path === '/order' ? 201 : 200, {
        'Replay-Nonce': 'nonce',
        Location: `${url}created`,
      })
      response.end(JSON.stringify(body))
    }, 20_000)
    expect(failure).toMatchObject({ error: expected, kind: 'validation' })
  },
)

describe('renewal information', needs(program('openssl')), () => {
  /** The example of RFC 9773, section 4.1. Its serial number needs a leading zero. */
  const id = 'aYhba4dGQEHhs3uEe6CuLN4ByNQ.AIdlQyE'
  let chain = ''
  beforeAll(() => {
    const command = [
      'req -x509 -newkey ed25519 -nodes -keyout /dev/null -config /dev/null -subj /CN=shop.test',
      '-set_serial 0x87654321 -addext 2.5.29.35=DER:3016801469885B6B87464041E1B37B847BA0AE2CDE01C8D4',
    ]
    chain = execFileSync('openssl', command.join(' ').split(' '), { encoding: 'utf8', stdio: 'pipe' })
  })

  /** Returns the client of a CA that passes new orders and the requests about `id` to `handle`. */
  async function connect(handle: RequestListener) {
    const port = await startServer((request, response) => {
      response.setHeader('Replay-Nonce', 'nonce').setHeader('Location', url)
      if (['/order', `/info/${id}`].includes(request.url!)) return handle(request, response)
      const paths = { newNonce: url, newAccount: url, newOrder: `${url}order`, renewalInfo: `${url}info/` }
      response.end(JSON.stringify(paths))
    })
    const url: string = `http://127.0.0.1:${port}/`
    return createAcmeClient({ directoryUrl: url, email: null })
  }

  test.for([
    [200, '1970-01-01T01:00:02.123456789+01:00', { window: { startMs: 1_000, endMs: 2_123 } }],
    [200, '1970-01-01T00:00:01Z', { window: null }],
    [200, 'soon', { window: null }],
    [404, '', { window: null }],
    [503, '', { window: null, error: 'the CA responded with status 503' }],
  ] as const)(
    'has a window only for a valid response: status %i with the window’s end "%s"',
    async ([status, end, expected]) => {
      const body = JSON.stringify({ suggestedWindow: { start: '1970-01-01T00:00:01Z', end } })
      const client = await connect((_, response) =>
        response.writeHead(status, { 'Retry-After': 90 }).end(body),
      )
      expect(await client.fetchRenewalInfo(chain)).toEqual({ ...expected, retryAfterMs: 90_000 })
    },
  )

  test.for([
    [409, 'alreadyReplaced', [id, undefined]],
    [403, 'unauthorized', [id, undefined]],
    [429, 'rateLimited', [id]],
  ] as const)(
    'an order that the CA refuses with %i %s is sent with these values of "replaces": %j',
    async ([status, type, expected]) => {
      const replaced: unknown[] = []
      const client = await connect((request, response) => {
        void json(request).then((body) => {
          const payload = Buffer.from((body as { payload: string }).payload, 'base64url')
          replaced.push(JSON.parse(payload.toString()).replaces)
          response.writeHead(status).end(JSON.stringify({ type: `urn:ietf:params:acme:error:${type}` }))
        })
      })
      await client.order(client.createAccountKey().key, 'shop.test', chain)
      expect(replaced).toEqual(expected)
    },
  )
})
