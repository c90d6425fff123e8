/** Files that another process deletes, replaces or overwrites while the databases are open. */

import {
  closeSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  openSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  truncateSync,
  utimesSync,
  writeFileSync,
  writeSync,
} from 'node:fs'
import { endianness } from 'node:os'
import { join } from 'node:path'
import Database from 'better-sqlite3'
import { describe, expect, onTestFinished, test } from 'vitest'
import { openStores } from '#node/core/state/databases.ts'
import { CorruptShopError } from '#node/core/state/storage-monitor.ts'
import { storeNames, type StoreName } from '#node/core/state/storage.ts'
import { options, setCluster, temporaryDirectory, type OpenedStores } from '#test/fixtures/stores.ts'
import { CorruptDatabaseError, UnlinkedFileError, type StorageError } from '#util/errors.ts'

type Node = { directory: string; stores: OpenedStores; failures: StorageError[] }

function open(directory: string): Node {
  const failures: StorageError[] = []
  const stores = openStores(directory, options({ onFailure: (failure) => failures.push(failure) }))
  onTestFinished(() => stores.close())
  return { directory, stores, failures }
}

/** Commits one row like the group commit, and resolves when it may be acknowledged. */
async function write({ stores }: Node, name: StoreName): Promise<void> {
  const connection = stores.connections[name]
  connection.transaction(() => connection.run('INSERT INTO notes VALUES (zeroblob(5000))'), {
    isFlushed: false,
  })
  await connection.flushed()
}

function countNotes({ stores }: Node): number[] {
  return storeNames.flatMap((name) => stores.connections[name].numbers('SELECT count(*) FROM notes'))
}

/** Each database has one row in its file, and one in its write-ahead log. */
async function startNode(): Promise<Node> {
  const node = open(join(temporaryDirectory(), 'n1'))
  setCluster(node.stores)
  for (const name of storeNames) {
    node.stores.connections[name].run('CREATE TABLE notes (bytes BLOB)')
    await write(node, name)
    node.stores.connections[name].one('PRAGMA wal_checkpoint(TRUNCATE)')
    await write(node, name)
  }
  return node
}

/** Starts on a crash image of the files. Closing them first would checkpoint. */
function restart({ directory }: Node): Node {
  const copy = temporaryDirectory()
  for (const name of readdirSync(directory)) copyFileSync(join(directory, name), join(copy, name))
  return open(copy)
}

function replaceByCopy(path: string): void {
  copyFileSync(path, `${path}.copy`)
  renameSync(`${path}.copy`, path)
}

const losses: { [how: string]: (path: string) => void } = {
  deleted: (path) => rmSync(path),
  renamed: (path) => renameSync(path, `${path}.old`),
  'replaced by a copy': replaceByCopy,
}
const files = storeNames.flatMap((name) => [`${name}.db`, `${name}.db-wal`].map((file) => ({ name, file })))

describe.for(files)('$file', ({ name, file }) => {
  test.for(Object.keys(losses))(
    'if it is %s, the node acknowledges no more writes, and saves a copy so that a restart loses nothing',
    async (how) => {
      const node = await startNode()
      losses[how]?.(join(node.directory, file))
      await expect(write(node, name)).rejects.toThrow(UnlinkedFileError)
      expect(node.failures.map((failure) => failure.file)).toEqual([join(node.directory, file)])
      for (const other of storeNames) await expect(write(node, other)).rejects.toThrow(UnlinkedFileError)
      expect(await node.stores.monitor.rescue()).toEqual([name])
      const again = restart(node)
      expect(again.stores.rescued).toEqual([name])
      expect(countNotes(again)).toEqual(countNotes(node))
    },
  )

  test('if it is truncated in place, the node acknowledges no more writes, and the next start does not use it', async () => {
    const node = await startNode()
    truncateSync(join(node.directory, file), 0)
    await expect(write(node, name)).rejects.toThrow(CorruptDatabaseError)
    expect(node.failures.map((failure) => failure instanceof CorruptShopError)).toEqual([name === 'shop'])
    const start = (): string => (restart(node).stores.shopWasRebuilt ? 'rebuilt' : 'used')
    expect(await Promise.try(start).catch(String)).toMatch(name === 'shop' ? /^rebuilt$/ : /truncated.*wipe/)
  })

  test('if it is overwritten in place by an older copy, even an idle node detects that', async () => {
    const node = await startNode()
    const older = readFileSync(join(node.directory, file))
    await write(node, name)
    if (!file.endsWith('-wal')) node.stores.connections[name].one('PRAGMA wal_checkpoint(PASSIVE)')
    node.stores.monitor.verify()
    expect(node.failures).toEqual([])
    writeFileSync(join(node.directory, file), older)
    node.stores.monitor.verify()
    expect(node.failures.map(({ message }) => message)).toEqual([
      expect.stringContaining(`${file}: was trunc`),
    ])
  })
})

test('no write is acknowledged after the database file was overwritten by an older copy', async () => {
  const node = await startNode()
  const { local } = node.stores.connections
  const older = readFileSync(local.file)
  local.run("INSERT INTO meta VALUES ('newer', '1')")
  local.one('PRAGMA wal_checkpoint(TRUNCATE)')
  await write(node, 'local')
  writeFileSync(local.file, older)
  await expect(write(node, 'local')).rejects.toThrow(CorruptDatabaseError)
})

const directoryLosses: { [how: string]: (directory: string) => void } = {
  removed: (directory) => rmSync(directory, { recursive: true }),
  moved: (directory) => renameSync(directory, `${directory}.old`),
  'hidden by an empty one': (directory) => {
    renameSync(directory, `${directory}.old`)
    mkdirSync(directory)
  },
}

test.for(Object.keys(directoryLosses))(
  'if the data directory is %s while the node runs, the node copies all its open databases back to disk',
  async (how) => {
    const node = await startNode()
    directoryLosses[how]?.(node.directory)
    node.stores.monitor.verify()
    expect(node.failures).toEqual([expect.any(UnlinkedFileError)])
    expect(await node.stores.monitor.rescue()).toEqual(storeNames)
    expect(await node.stores.monitor.rescue()).toEqual([])
    expect(() => openStores(node.directory, options())).toThrow('another node is running')
    const again = restart(node)
    expect(again.stores.log.identity()).toEqual(node.stores.log.identity())
    expect(countNotes(again)).toEqual([2, 2, 2])
  },
)

test('after a crash while deleted databases were being copied back, the node refuses to start instead of starting as a new node', async () => {
  const node = await startNode()
  rmSync(node.directory, { recursive: true })
  node.stores.monitor.verify()
  const rescuing = node.stores.monitor.rescue()
  expect(existsSync(join(node.directory, 'log.db.rescued'))).toBe(false)
  expect(() => restart(node)).toThrow('log.db: was deleted or moved while the node ran')
  await rescuing
})

test('deleting the lock file is a storage failure, because a second node could then open the directory', async () => {
  const node = await startNode()
  rmSync(join(node.directory, 'lock.db'))
  node.stores.monitor.verify()
  expect(node.failures).toEqual([expect.any(UnlinkedFileError)])
})

test('a database file that shrinks during a checkpoint is not reported as a storage failure', async () => {
  const node = await startNode()
  const path = join(node.directory, 'local.db')
  const { local } = node.stores.connections
  local.run('DELETE FROM notes')
  local.database.exec('VACUUM')
  // What a checkpoint does, in steps: it announces its frames in the WAL index, writes them, and truncates
  // the file.
  const [frames] = local.all<{ log: number }>('PRAGMA wal_checkpoint(NOOP)').map(({ log }) => log)
  const attempted = Buffer.alloc(4)
  attempted[`writeUInt32${endianness()}`](frames ?? 0)
  const walIndex = openSync(`${path}-shm`, 'r+')
  onTestFinished(() => closeSync(walIndex))
  writeSync(walIndex, attempted, 0, 4, 128)
  node.stores.monitor.verify()
  truncateSync(path, statSync(path).size - 4_096)
  node.stores.monitor.verify()
  expect(node.failures).toEqual([])
})

test('overwriting deleted data with zeros is not reported as a storage failure', async () => {
  const node = await startNode()
  const { local } = node.stores.connections
  local.database.pragma('secure_delete = OFF')
  local.run("INSERT INTO meta VALUES ('gone', 'a leftover')")
  local.run("DELETE FROM meta WHERE key = 'gone'")
  local.one('PRAGMA wal_checkpoint(TRUNCATE)')
  const readSample = (): Buffer => readFileSync(local.file).subarray(0, 16 * 1024)
  expect(readSample().includes('a leftover')).toBe(true)
  await local.wipe(async () => node.stores.monitor.verify())
  node.stores.monitor.verify()
  expect(readSample().includes('a leftover')).toBe(false)
  expect(node.failures).toEqual([])
})

test('changed timestamps, and checkpoints, deletions or a VACUUM by another connection, are not reported as storage failures', async () => {
  const node = await startNode()
  const path = join(node.directory, 'local.db')
  const other = new Database(path)
  onTestFinished(() => void other.close())
  const statements = ['PASSIVE', 'RESTART', 'TRUNCATE'].map((mode) => `PRAGMA wal_checkpoint(${mode})`)
  for (const sql of [...statements, 'DELETE FROM notes', 'VACUUM', ...statements]) {
    other.exec(sql)
    utimesSync(path, 1, 1)
    node.stores.monitor.verify()
    await write(node, 'local')
  }
  expect(node.failures).toEqual([])
})
