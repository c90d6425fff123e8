/** Restoring a backup into a directory is all or nothing. */

import { existsSync, readFileSync, readdirSync, truncateSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, test } from 'vitest'
import { openStores } from '../../../node/core/state/databases.ts'
import { runRestore } from '../../../node/process/restore.ts'
import { systemRandom } from '../../../node/process/system.ts'
import { StorageError } from '../../../node/util/errors.ts'
import type { ClusterId, MemberId, UserId } from '../../../node/util/ids.ts'
import { takeBackup } from '../../fixtures/backups.ts'
import { stockedCluster } from '../../fixtures/simulated-cluster.ts'
import { options, temporaryDirectory } from '../../fixtures/stores.ts'
import type { Host } from '../../sim/machines/host.ts'

const identity = { memberId: 'first' as MemberId, privateKey: new Uint8Array([1]) }
const ports = { random: systemRandom(), nowMs: Date.now(), identity }
type Made = { readonly whole: Buffer; readonly erased: UserId; readonly guest: UserId }
let made: Promise<Made> | undefined

/** Creates a backup with two accounts, one of which is erased afterward, and a guest with an order. */
async function make(): Promise<Made> {
  const cluster = await stockedCluster(1)
  const [host] = cluster.hosts as [Host]
  const register = async (email: string): Promise<UserId> =>
    (await cluster.run(host.api.users.register({ email, password: 'correct horse' }))).user.id
  await register('ada@example.test')
  const erased = await register('gone@example.test')
  const guest = cluster.guest()
  await cluster.add(guest, host)
  const contact = { email: 'guest@example.test' }
  const { order } = await cluster.run(host.api.orders.place(guest, { key: 'first', hash: '*', contact }))
  await cluster.run(host.api.orders.change(order.id, { to: 'shipped' }))
  return { whole: await cluster.run(takeBackup(host)), erased, guest }
}

/** Writes the backup to a fresh directory. */
async function backupFile(): Promise<Made & { path: string; directory: string }> {
  const { whole, ...users } = await (made ??= make())
  const path = join(temporaryDirectory(), 'shop.backup')
  writeFileSync(path, whole)
  return { whole, ...users, path, directory: join(dirname(path), 'node') }
}

function readContents(directory: string): { clusterId: ClusterId | null; accounts: number; carts: number } {
  const stores = openStores(directory, options())
  const { log, shop, local } = stores
  const contents = {
    clusterId: log.identity().clusterId,
    accounts: shop.accounts.after(null, 1_000).length,
    carts: local.carts.count(),
  }
  stores.close()
  return contents
}

test('a corrupt or truncated file is rejected, and nothing is written', async () => {
  const { whole, path, directory } = await backupFile()
  const size = whole.byteLength
  for (const length of [0, 4, 10, size >> 1, size - 33, size - 1]) {
    writeFileSync(path, whole)
    truncateSync(path, length)
    expect(() => runRestore(path, directory, ports), `${length} bytes`).toThrow('not a valid backup')
  }
  for (const place of [3, 9, 20, size >> 1, size - 100, size - 20]) {
    const rotten = Buffer.from(whole)
    rotten[place] = (rotten[place] ?? 0) ^ 0x10
    writeFileSync(path, rotten)
    expect(() => runRestore(path, directory, ports), `byte ${place}`).toThrow('not a valid backup')
  }
  writeFileSync(path, Buffer.concat([whole, Buffer.from('x')]))
  expect(() => runRestore(path, directory, ports)).toThrow('not a valid backup')
  expect(existsSync(directory)).toBe(false)
})

test('each restore creates a new cluster, and never overwrites a node', async () => {
  const { path } = await backupFile()
  const [one, other] = ['one', 'other'].map((name) => join(dirname(path), name)) as [string, string]
  expect(runRestore(path, null, ports).join()).toContain('accounts: 2')
  for (const directory of [one, other]) runRestore(path, directory, ports)
  const [first, second] = [readContents(one), readContents(other)]
  expect([first.accounts, first.carts]).toEqual([2, 1])
  expect(second).toEqual({ ...first, clusterId: expect.not.stringMatching(String(first.clusterId)) })
  const before = readFileSync(join(one, 'log.db'))
  expect(() => runRestore(path, one, ports)).toThrow('already holds a node')
  expect(readFileSync(join(one, 'log.db'))).toEqual(before)
})

test('an interrupted restore blocks startup and can be repeated', async () => {
  const { path, directory } = await backupFile()
  let draws = 0
  const next = (): number => 0
  // The new cluster id is generated after all rows have been written.
  const bytes = (): Uint8Array => {
    draws += 1
    throw new Error('killed')
  }
  expect(() => runRestore(path, directory, { ...ports, random: { next, bytes } })).toThrow('killed')
  expect([draws, readdirSync(directory).includes('shop.db')]).toEqual([1, true])
  expect(() => openStores(directory, options())).toThrow(StorageError)
  runRestore(path, directory, ports)
  expect(readContents(directory).accounts).toBe(2)
})

test('an account erased after the backup stays erased if it is listed next to the backup', async () => {
  const { erased, path, directory } = await backupFile()
  writeFileSync(join(dirname(path), 'erased-accounts-n1.txt'), `a${'0'.repeat(32)}\n${erased}\na123`)
  expect(runRestore(path, directory, ports).join()).toContain('erased')
  expect(readContents(directory).accounts).toBe(1)
  const shop = readFileSync(join(directory, 'shop.db'))
  expect([shop.includes('ada@example.test'), shop.includes('gone@example.test')]).toEqual([true, false])
})

test('a guest who registered after the backup and erased the account stays erased', async () => {
  const { guest, path, directory } = await backupFile()
  writeFileSync(join(dirname(path), 'erased-accounts-n1.txt'), `${guest}\n`)
  runRestore(path, directory, ports)
  expect(readContents(directory)).toMatchObject({ accounts: 2, carts: 0 })
  expect(readFileSync(join(directory, 'shop.db')).includes('guest@example.test')).toBe(false)
})
