import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import type { SharedSettings } from '#node/ops/agreement/agreement.ts'
import type { Variables } from '#server/flags/command-line.ts'
import { parseFlags } from '#server/flags/flags.ts'
import { toPortable } from '#server/hosts/host-settings.ts'
import { createSettingsReader } from '#server/hosts/shared-settings.ts'
import { temporaryDirectory } from '#test/fixtures/stores.ts'

const toKey = (id: string): string => `${id}:${Buffer.alloc(32, id).toString('base64')}\n`

/** Returns a node's reader. A value of a `_FILE` variable is the content of a file at a path of its own. */
function createNode(given: Variables = {}, extensions: { name: string; hash: string }[] = []) {
  const directory = temporaryDirectory()
  const write = (name: string, text: string): string => {
    writeFileSync(join(directory, name), text)
    return join(directory, name)
  }
  const all = {
    SOUK_DATA: directory,
    SOUK_HTTP: '127.0.0.1:8080',
    SOUK_P2P: '127.0.0.1:9080',
    SOUK_PUBLIC_URL: 'https://shop.example',
    SOUK_SECRET_FILE: toKey('k1') + toKey('k2'),
    SOUK_ADMIN_TOKEN_FILE: 'token',
    ...given,
  }
  const variables = Object.fromEntries(
    Object.entries(all).map(([name, value]) => [name, name.endsWith('_FILE') ? write(name, value) : value]),
  )
  return { read: createSettingsReader(parseFlags([], variables, 'host'), variables, extensions), write }
}

const listDifferences = (one: SharedSettings, other: SharedSettings): string[] =>
  Object.keys(one).filter((flag) => !one[flag]!.some((form) => other[flag]!.includes(form)))

test.for<[Variables, Variables]>([
  [
    {},
    { SOUK_NAME: 'b', SOUK_HTTP: '[::]:1', SOUK_P2P: '10.0.0.2:2', SOUK_ZONE: 'a', SOUK_LOG_LEVEL: 'debug' },
  ],
  [{}, { SOUK_ORDER_WAIT: '5000ms', SOUK_HEARTBEAT: '200ms', SOUK_DISABLE_BUDGETS: '0' }],
  [{}, { SOUK_SECRET_FILE: `# rotated\n${toKey('k2')}${toKey('k1')}`, SOUK_ADMIN_TOKEN_FILE: 'token\n' }],
  [{ SOUK_SMTP_URL: 'smtp://mail' }, { SOUK_SMTP_URL_FILE: 'smtp://mail\n' }],
  [{ SOUK_TRUSTED_PROXY: '10.0.0.1,10.0.0.2' }, { SOUK_TRUSTED_PROXY: '10.0.0.2/32,10.0.0.1' }],
  [{ SOUK_BACKUP_TO: '/mnt/a' }, { SOUK_BACKUP_TO: '/mnt/b', SOUK_BACKUP_EVERY: '60m' }],
])('nodes with the settings %o and %o are considered to agree', ([one, other]) => {
  expect(listDifferences(createNode(one).read(), createNode(other).read())).toEqual([])
})

test.for<[Variables, string]>([
  [{ SOUK_STRIPE_KEY_FILE: 'sk_test_1' }, 'stripe-key-file'],
  [{ SOUK_PAYPAL_CREDENTIALS_FILE: 'secret=1' }, 'paypal-credentials-file'],
  [{ SOUK_SECRET_FILE: toKey('k1') }, 'secret-file'],
  [{ SOUK_SMTP_URL_FILE: 'smtp://mail' }, 'smtp-url'],
  [{ SOUK_TRUSTED_PROXY: '10.0.0.1' }, 'trusted-proxy'],
  [{ SOUK_DISABLE_BUDGETS: '1' }, 'disable-budgets'],
])('a node with %o differs from a default node in %s', ([variables, flag]) => {
  expect(listDifferences(createNode().read(), createNode(variables).read())).toEqual([flag])
})

test('the shared settings reflect a changed secret file when they are read again', () => {
  const { read, write } = createNode()
  const before = read()
  write('SOUK_ADMIN_TOKEN_FILE', 'another')
  expect(listDifferences(before, read())).toEqual(['admin-token-file'])
})

test('the settings for a new host replace this host’s own listen addresses, and keep the admin port on loopback', () => {
  expect(
    toPortable({
      SOUK_P2P: '10.0.0.1:9081',
      SOUK_P2P_PUBLIC: '10.0.0.1:9081',
      SOUK_HTTPS: '0.0.0.0:443',
      SOUK_HTTP: 'localhost:8080',
      SOUK_ADMIN_HTTP: '[fd00::1]:8081',
    }),
  ).toEqual({
    SOUK_P2P: '[::]:9081',
    SOUK_HTTPS: '0.0.0.0:443',
    SOUK_HTTP: 'localhost:8080',
    SOUK_ADMIN_HTTP: '127.0.0.1:8081',
  })
})

test('extensions are compared by the hash of their code, not by their paths', () => {
  const read = (path: string, hash: string) =>
    createNode({ SOUK_EXTENSION: path }, [{ name: 'a', hash }]).read()
  expect(listDifferences(read('/a.ts', '1'), read('/b.ts', '1'))).toEqual([])
  expect(listDifferences(read('/a.ts', '1'), read('/a.ts', '2'))).toEqual(['extension'])
})
