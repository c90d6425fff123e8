/** Who gets a member's settings, and whom a new host believes. */

import { expect, test } from 'vitest'
import { UsageError } from '#server/flags/command-line.ts'
import {
  createEnrollmentHandler,
  createEnrollmentClient,
  formatJoinToken,
  parseJoinToken,
} from '#server/hosts/enrollment.ts'
import { systemLogger } from '#server/runtime/system.ts'
import { Keyring } from '#server/secrets/keyring.ts'
import { startCluster } from '#test/fixtures/simulated-cluster.ts'

const toKey = (id: string): string => `${id}:${Buffer.alloc(32, id).toString('base64')}\n`
const keyring = new Keyring(toKey('k1'))
const addresses = ['[2001:db8::1]:9080', 'b.example:9080']

async function startMember() {
  const cluster = await startCluster({ nodes: 1 })
  const { api } = cluster.host('n1')
  const record = await cluster.run(api.joinTokens.create(60_000))
  const handle = createEnrollmentHandler({
    api: () => api,
    keyring: new Keyring(toKey('k2') + toKey('k1')),
    logger: systemLogger({ level: 'error', base: {} }),
    variables: {
      SOUK_NAME: 'n1',
      SOUK_EXPECT: '1',
      SOUK_SMTP_URL: 'smtp://secret',
      SOUK_SECRET_FILE: import.meta.filename,
    },
  })
  const responses: string[] = []
  /** The token's first address is down. The member sees the peer ids `seen`, and the host `host member`. */
  const connect = (signer = keyring, seen = 'host member') =>
    createEnrollmentClient(
      parseJoinToken(formatJoinToken({ ...record, addresses }, signer)),
      async (address, create) => {
        if (address === addresses[0]) throw new Error('refused')
        const response = await cluster.run(
          handle(create('host member'), { binding: seen, host: '::ffff:c000:207' }),
        )
        responses.push(response)
        return { response, binding: 'host member' }
      },
    )
  return { connect, responses, revoke: () => cluster.run(api.joinTokens.revoke(record.id)) }
}

test('a new host with a join token gets the shared settings, including the contents of their files, until the token is revoked', async () => {
  const { connect, revoke } = await startMember()
  const { settings, observedHost } = await connect().enroll()
  expect(settings).toEqual({
    SOUK_SMTP_URL: 'smtp://secret',
    SOUK_SECRET_FILE: expect.stringContaining('Who gets'),
  })
  expect(observedHost).toBe('192.0.2.7')
  await revoke()
  await expect(connect().enroll()).rejects.toThrow('expired or was revoked')
  await expect(connect().findUnreachable([])).rejects.toThrow('expired or was revoked')
})

test('a join request gets nothing if its token has the wrong secret, or if it is relayed over another connection', async () => {
  const { connect, responses } = await startMember()
  await expect(connect(new Keyring(toKey('k3'))).enroll()).rejects.toThrow('belongs to another shop')
  await expect(connect(keyring, 'relay member').enroll()).rejects.toThrow('belongs to another shop')
  expect(new Set(responses)).toEqual(new Set(['{"proof":"","refusal":""}']))
})

const text = formatJoinToken({ id: 'a'.repeat(12), cluster: 'b'.repeat(32), addresses }, keyring)

test('a joining host rejects a server that only echoes the host’s own proof', async () => {
  const client = createEnrollmentClient(parseJoinToken(text), async (_, create) => ({
    response: JSON.stringify({ ...JSON.parse(create('ids')), body: [] }),
    binding: 'ids',
  }))
  await expect(client.findUnreachable([])).rejects.toThrow('belongs to another shop')
})

test('a join token needs no shell quoting, and is rejected if it is cut short at either end', () => {
  expect(text).toMatch(/^\w[\w.-]+$/)
  expect(parseJoinToken(`${text}\n`).addresses).toEqual(addresses)
  for (let length = 1; length < text.length; length += 1)
    for (const part of [text.slice(0, length), text.slice(length)])
      expect(() => parseJoinToken(part)).toThrow(UsageError)
})
