/** What root accepts from a node, which an attacker may control. */

import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { expect, test } from 'vitest'
import { Host } from '#cli/host/host.ts'
import type { Machine } from '#cli/host/machine.ts'
import { receiveChange } from '#cli/host/receive.ts'
import { temporaryDirectory } from '#test/fixtures/stores.ts'

const change = { id: 'a'.repeat(32), changes: {}, isUndo: true, skipChecks: [], yes: true }

function receive(body: object, directory = temporaryDirectory()) {
  // It has no methods, so a change that gets as far as the service fails with another message.
  const machine = { configDirectory: join(directory, 'etc') } as Machine
  return receiveChange(
    Readable.from([Buffer.from(JSON.stringify(body))]),
    join(directory, 'socket'),
    () => machine,
  )
}

test.for([
  [{ NODE_OPTIONS: '--require /tmp/x' }, 'is not a shared setting'],
  [{ SOUK_DATA: '/etc' }, 'is not a shared setting'],
  [{ SOUK_THEME: '/root' }, 'is not a shared setting'],
  [{ SOUK_RECOVERY_FILE: 'x' }, 'is not a shared setting'],
  [{ SOUK_SMTP_URL: 'smtp://a\nSOUK_DATA=/etc' }, 'has a control character'],
] as const)(
  '`souk configure --receive` refuses the unsafe settings %o from another host',
  async ([changes, message]) => {
    expect(await receive({ ...change, changes })).toEqual({
      state: 'failed',
      lines: [expect.stringContaining(message)],
      undo: {},
    })
  },
)

test('`souk configure --receive` refuses a change that is too large, or whose id is a file path', async () => {
  await expect(receive({ ...change, id: '../etc/passwd' })).rejects.toThrow('malformed')
  const changes = { SOUK_TLS_CERT_FILE: 'x'.repeat(2 ** 20) }
  await expect(receive({ ...change, changes })).rejects.toThrow('too large')
})

test('`souk configure --receive` deletes the progress files of old changes', async () => {
  const directory = temporaryDirectory()
  for (let count = 0; count < 30; count += 1)
    await receive({ ...change, id: String(count).padStart(32, '0'), changes: { A: '' } }, directory)
  expect(readdirSync(directory)).toHaveLength(21)
})

test.for([
  ['/data/a.js', 'copy it into'],
  ['/etc/extensions/../../data/a.js', 'copy it into'],
  ['/etc/extensions/a.js', 'this host lacks the file'],
] as const)(
  'an extension is refused unless its file exists in the directory that only root can write to: %s',
  ([path, message]) => {
    const root = temporaryDirectory()
    const host = new Host({
      configDirectory: join(root, 'etc'),
      dataDirectory: join(root, 'data'),
    } as Machine)
    expect(() => host.preview({ SOUK_EXTENSION: root + path })).toThrow(message)
  },
)
