/** Who can change a host's settings, and who gets to see the change. */

import { once } from 'node:events'
import { createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { expect, onTestFinished, test } from 'vitest'
import { createChangeClient, createChangeHandler } from '#server/hosts/setting-changes.ts'
import { systemLogger } from '#server/runtime/system.ts'
import { Keyring } from '#server/secrets/keyring.ts'
import { temporaryDirectory } from '#test/fixtures/stores.ts'

const toKeyring = (id: string): Keyring => new Keyring(`${id}:${Buffer.alloc(32, id).toString('base64')}`)
const member = { p2p: 'b:9080', peerId: 'member' }
const change = {
  id: 'a'.repeat(32),
  changes: { SOUK_SMTP_URL: 's' },
  isUndo: false,
  skipChecks: [],
  yes: false,
}

function createMember(socketPath: string | null) {
  const logger = systemLogger({ level: 'error', base: {} })
  const handle = createChangeHandler({ keyring: toKeyring('k1'), logger, socketPath })
  const sent: string[] = []
  const connect = (keyrings: Keyring[], binding = 'command member') =>
    createChangeClient(keyrings, async (_, create) => {
      sent.push(create(binding))
      return { response: await handle(sent.at(-1)!, { binding, host: '' }), binding }
    })
  return { handle, connect, sent }
}

test('a host accepts a change of its settings only if it is signed with the cluster secret, for this connection, and unaltered', async () => {
  const socketPath = join(temporaryDirectory(), 's')
  const server = createServer().listen(socketPath)
  onTestFinished(() => void server.close())
  const received = once(server, 'connection').then(([socket]) => text(socket as Socket))
  const { handle, connect, sent } = createMember(socketPath)
  const forged = { kind: 'submit', change: { ...change, yes: true } } as const
  await expect(connect([toKeyring('k2')]).request(member, forged)).rejects.toThrow('another cluster secret')
  await connect([toKeyring('k2'), toKeyring('k1')]).request(member, { kind: 'submit', change })
  expect(JSON.parse(await received)).toEqual(change)
  const request = sent.at(-1)!
  expect(await handle(request, { binding: 'replayer member', host: '' })).toContain('refusal')
  expect(await handle(request.replace('SMTP', 'NODE'), { binding: 'command member', host: '' })).toContain(
    'refusal',
  )
})

test('a change of settings is not sent if a different node responds at the member’s address', async () => {
  const { connect, sent } = createMember(null)
  const request = connect([toKeyring('k1')], 'command other').request(member, { kind: 'submit', change })
  await expect(request).rejects.toThrow('another node has that address')
  expect(sent).toEqual([])
})

test('a node that the systemd service does not run refuses changes of settings, and says why', async () => {
  const request = createMember(null)
    .connect([toKeyring('k1')])
    .request(member, { kind: 'probe' })
  await expect(request).rejects.toThrow('not run by the service')
})
