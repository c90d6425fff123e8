// @module-tag gate

/** Tests the ACME client against CAs that fail. test/processes/https/ has a real one. */

import type { RequestListener } from 'node:http'
import { expect, test, vi } from 'vitest'
import { createAcmeClient } from '../../../../node/process/https/acme.ts'
import { startServer } from '../../../fixtures/local-server.ts'

/** Orders from a CA that has a directory and nonces, and passes the signed requests to `handle`. */
async function order(handle: RequestListener, timeoutMs = 60_000) {
  const port = await startServer((request, response) => {
    if (request.method === 'POST') return handle(request, response)
    response
      .setHeader('Replay-Nonce', 'nonce')
      .end(JSON.stringify({ newNonce: directoryUrl, newAccount: directoryUrl }))
  })
  const directoryUrl: string = `http://127.0.0.1:${port}/`
  const client = createAcmeClient({ directoryUrl, email: null, timeoutMs })
  return await client.order(client.createAccountKey().key, 'shop.test')
}

test.each([
  [429, 'rateLimited', '7200', { kind: 'other', retryAfterMs: 7_200_000 }],
  [503, 'serverInternal', 'soon', { kind: 'other', retryAfterMs: 0 }],
  [403, 'unauthorized', '', { kind: 'account', retryAfterMs: 0 }],
])('%i %s is returned at once', async (status, type, retryAfter, expected) => {
  const problem = JSON.stringify({ type: `urn:ietf:params:acme:error:${type}`, detail: 'the reason' })
  const failure = await order((_, response) =>
    response.writeHead(status, { 'Retry-After': retryAfter }).end(problem),
  )
  expect(failure).toEqual({ error: 'the reason', ...expected })
})

test('a lost connection and an oversized response are named', async () => {
  expect(await order(({ socket }) => socket.destroy())).toMatchObject({
    error: expect.stringMatching(/^no connection to 127/),
  })
  expect(await order((_, response) => response.end(' '.repeat(100_000)))).toMatchObject({
    error: expect.stringContaining('too large'),
  })
})

test('a redirect is not followed', async () => {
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
  expect(await order(({ socket }) => socket.on('close', closed), 2_000)).toMatchObject({
    error: 'no response within 2 seconds',
  })
  await vi.waitFor(() => expect(closed).toHaveBeenCalled(), 20_000)
})
