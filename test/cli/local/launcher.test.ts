/** Unit tests of the local cluster launcher that start no node processes. */

import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { CliError } from '#cli/errors.ts'
import {
  claimDirectory,
  deleteData,
  ensureSecrets,
  getClusterFiles,
  newRecord,
  checkCurrency,
  getNode,
  listNodes,
  readRecord,
  applyOptions,
  withMoreNodes,
  writeRecord,
} from '#cli/local/directory.ts'
import { probeReadiness } from '#cli/local/http.ts'
import { withLock } from '#cli/local/lock.ts'
import { formatCommand, parseOptions } from '#cli/local/options.ts'
import { processState } from '#cli/local/process.ts'
import { listIgnoredVariables, merchantArguments, nodeArguments, nodeEnvironment } from '#cli/local/start.ts'
import {
  pickLatestView,
  statusJson,
  statusTable,
  type NodeStatus,
  type NodeState,
} from '#cli/local/status.ts'
import type { ClusterView } from '#node/ops/monitoring/status.ts'
import { lockDifference } from '#scripts/installed.ts'
import { UsageError } from '#server/flags/command-line.ts'
import { startServer } from '#test/fixtures/local-server.ts'
import { linux, needs } from '#test/harness/requirements.ts'

const fresh = newRecord({ basePort: null, eligible: null, currency: null, sample: true })
let directory = ''

beforeEach(() => {
  directory = realpathSync(mkdtempSync(join(tmpdir(), 'souk-launcher-')))
})
afterEach(() => {
  rmSync(directory, { recursive: true, force: true })
})

describe('the command line', () => {
  test('without arguments, the launcher starts the cluster in ./.souk', () => {
    expect(parseOptions([])).toEqual({
      command: { kind: 'up', count: null },
      data: '.souk',
      backup: null,
      restoreArguments: [],
      basePort: null,
      eligible: null,
      currency: null,
      fresh: false,
      sample: true,
      follow: false,
      yes: false,
      json: false,
    })
  })

  test.each([
    [['5'], { kind: 'up', count: 5 }],
    [['up'], { kind: 'up', count: null }],
    [['up', '25', '--json'], { kind: 'up', count: 25 }],
    [['--json', 'kill', 'n2'], { kind: 'kill', node: 'n2' }],
    [['kill', '--data', 'd', 'n2'], { kind: 'kill', node: 'n2' }],
    [['logs', 'n1', '--follow'], { kind: 'logs', node: 'n1' }],
    [['down'], { kind: 'down' }],
  ])('the launcher parses the arguments %j', (args, command) => {
    expect(parseOptions(args).command).toEqual(command)
  })

  test.each([
    ['.souk', 'souk local start n1'],
    ['/tmp/shop', 'souk local start n1 --data /tmp/shop'],
    ["Ada's shop", `souk local start n1 --data 'Ada'\\''s shop'`],
  ])('a command that a message suggests for the directory %s can be pasted into a shell', (data, line) => {
    expect(formatCommand({ data }, 'start n1')).toBe(line)
  })

  test('the launcher accepts options before and after the command', () => {
    const before = parseOptions(['--data', 'd', '--base-port=9000', '--eligible', '3', '--fresh', 'up', '5'])
    expect(before).toEqual(
      parseOptions(['up', '5', '--fresh', '--eligible=3', '--base-port', '9000', '--data=d']),
    )
    expect(before).toMatchObject({ data: 'd', basePort: 9000, eligible: 3, fresh: true })
  })

  test.each([
    [['up', '0']],
    [['up', '-1']],
    [['up', 'three']],
    [['up', '3.5']],
    [['0']],
    [['up', '3', '4']],
    [['201']],
    [['kill']],
    [['kill', 'n1', 'n2']],
    [['status', 'n1']],
    [['explode']],
    [['--base-port', '0']],
    [['--base-port', '64400']],
    [['--base-port', 'http']],
    [['--eligible', '0']],
    [['--currency', 'EURO']],
    [['--currency', 'DEM']],
    [['--currency', '']],
    [['--data', '']],
    [['--data']],
    [['--unknown']],
    [['status', '--fresh']],
    [['status', '--follow']],
  ])('the launcher rejects the arguments %j as a usage error', (args) => {
    expect(() => parseOptions(args)).toThrow(UsageError)
  })
})

describe('the data directory', () => {
  test('the data directory and the secrets have owner-only permissions', () => {
    claimDirectory(directory)
    ensureSecrets(directory, [])
    const { secret, adminToken } = getClusterFiles(directory)
    expect(statSync(directory).mode & 0o777).toBe(0o700)
    for (const file of [secret, adminToken]) expect(statSync(file).mode & 0o777).toBe(0o600)
    const [, key = ''] = /^[0-9a-f]{8}:([A-Za-z0-9+/]{43}=)\n$/.exec(readFileSync(secret, 'utf8')) ?? []
    expect(Buffer.from(key, 'base64')).toHaveLength(32)
  })

  test('the launcher preserves its secrets, and does not regenerate them for nodes with data', () => {
    ensureSecrets(directory, [])
    const { secret } = getClusterFiles(directory)
    const before = readFileSync(secret, 'utf8')
    const local = getNode(directory, fresh, 1)
    mkdirSync(local.directory)
    writeFileSync(join(local.directory, 'log.db'), '')
    ensureSecrets(directory, [local])
    expect(readFileSync(secret, 'utf8')).toBe(before)
    rmSync(secret)
    expect(() => ensureSecrets(directory, [local])).toThrow(/cluster-secret is missing/)
  })

  test('a data directory with foreign files is rejected, and --fresh deletes only the launcher’s files', () => {
    writeFileSync(join(directory, 'thesis.txt'), '')
    expect(() => claimDirectory(directory)).toThrow(/thesis.txt/)
    writeRecord(directory, fresh)
    mkdirSync(join(directory, 'n1'))
    claimDirectory(directory)
    deleteData(directory)
    expect(existsSync(join(directory, 'n1'))).toBe(false)
    expect(readRecord(directory)).toBeNull()
    expect(existsSync(join(directory, 'thesis.txt'))).toBe(true)
  })

  test('the launcher fails with a clear error if it can’t create the data directory', needs(linux), () => {
    expect(() => claimDirectory('/proc/souk')).toThrow(/can't create the directory \/proc\/souk: ENOENT/)
  })

  test('a data directory with nodes but without cluster.json is refused', () => {
    mkdirSync(join(directory, 'n1'))
    expect(() => claimDirectory(directory)).toThrow(/no cluster.json/)
  })

  test.each(['', '{', '[]', 'null', '{"format":"souk-cluster-1","nodes":["n1"]}'])(
    'a cluster.json with the content %j is reported as damaged',
    (text) => {
      writeFileSync(getClusterFiles(directory).record, text)
      expect(() => readRecord(directory)).toThrow(/damaged/)
    },
  )

  test('the launcher stores --base-port and --eligible', () => {
    const record = withMoreNodes({ ...fresh, basePort: 9000, eligible: 3 }, 5)
    writeRecord(directory, record)
    expect(readRecord(directory)).toEqual(record)
    expect(applyOptions(directory, record, { basePort: 9000, eligible: 3 })).toEqual(record)
    expect(() => applyOptions(directory, record, { basePort: 9100, eligible: null })).toThrow(
      /base port 9000/,
    )
    expect(() => applyOptions(directory, record, { basePort: null, eligible: 4 })).toThrow(/--eligible 3/)
  })

  test('the launcher stores --currency, and refuses a different one later', () => {
    const record = newRecord(parseOptions(['--currency', 'eur'], { SOUK_CURRENCY: 'GBP' }))
    expect(record.currency).toBe('EUR')
    expect(fresh.currency).toBe('USD')
    expect(parseOptions([], { SOUK_CURRENCY: 'GBP' }).currency).toBe('GBP')
    for (const given of [null, 'EUR']) checkCurrency(directory, record.currency, given)
    expect(() => checkCurrency(directory, record.currency, 'USD')).toThrow(/sells in EUR.*can't be changed/)
  })

  test('the launcher accepts a new --eligible only if no existing node is affected', () => {
    const record = withMoreNodes(fresh, 3)
    expect(applyOptions(directory, record, { basePort: null, eligible: 3 }).eligible).toBe(3)
    expect(() => applyOptions(directory, record, { basePort: null, eligible: 2 })).toThrow(CliError)
  })

  test('the launcher never reuses the index of a removed node', () => {
    const three = withMoreNodes(fresh, 3)
    const two = { ...three, nodes: three.nodes.filter((index) => index !== 3) }
    expect(withMoreNodes(two, 1).nodes).toEqual([1, 2, 4])
    expect(() => withMoreNodes(three, 198)).toThrow(/no more than 200/)
  })
})

describe("a node's arguments", () => {
  const record = withMoreNodes({ ...fresh, basePort: 9000, eligible: 2 }, 3)
  const flags = (index: number, state = record): string =>
    nodeArguments(directory, state, getNode(directory, state, index)).join(' ')

  test('`souk start` accepts the arguments that the launcher passes', () => {
    expect(flags(2)).toBe(
      `--name n2 --data ${directory}/n2 --http 127.0.0.1:9002 --p2p 127.0.0.1:10002 ` +
        '--shop 127.0.0.1:9000 --public-url http://127.0.0.1:9000 ' +
        `--secret-file ${directory}/cluster-secret ` +
        `--admin-token-file ${directory}/admin-token ` +
        '--join 127.0.0.1:10001,127.0.0.1:10002,127.0.0.1:10003 --expect 3',
    )
    expect(flags(3)).toMatch(/--not-eligible$/)
  })

  test('a node gets the same arguments at every start, and is not started if all nodes have lost their data', () => {
    const first = flags(2)
    const begun = { ...record, initialised: true }
    expect(() => flags(2, begun)).toThrow(/the cluster is lost/)
    mkdirSync(join(directory, 'n1'))
    for (const file of ['local.db.rescued', 'local.db']) {
      writeFileSync(join(directory, 'n1', file), '')
      expect(flags(2, begun)).toBe(first)
      rmSync(join(directory, 'n1', file))
    }
  })
})

describe('the state of a process', () => {
  const local = (): ReturnType<typeof getNode> => getNode(directory, fresh, 1)

  test('a node counts as stopped without a pid file, and as dead with a stale pid file', () => {
    expect(processState(local())).toEqual({ kind: 'stopped' })
    for (const text of ['4194304999', 'nonsense', '']) {
      writeFileSync(local().pidFile, text)
      expect(processState(local())).toEqual({ kind: 'dead' })
    }
  })

  test('a node counts as dead if another program has reused its pid', () => {
    writeFileSync(local().pidFile, `${process.pid}\n`)
    expect(processState(local())).toEqual({ kind: 'dead' })
  })
})

describe('the status', () => {
  const view = (term: number, primary: string | null): ClusterView =>
    ({
      term,
      primary: primary && { node: primary, url: '' },
      members: [],
      condition: { troubles: [] },
    }) as unknown as ClusterView
  const node = (index: number, state: NodeState, seen: ClusterView | null): NodeStatus => ({
    local: getNode(directory, fresh, index),
    pid: 1,
    state,
    view: seen,
  })

  test('the launcher’s status uses the view with the highest Raft term, and ignores a primary whose process has exited', () => {
    const both = [node(1, 'ready', view(3, 'n1')), node(2, 'ready', view(4, 'n2'))]
    expect(pickLatestView(both).primary).toBe('n2')
    expect(pickLatestView([node(1, 'ready', view(4, null)), node(2, 'ready', view(4, 'n2'))]).primary).toBe(
      'n2',
    )
    expect(pickLatestView([node(1, 'dead', null), node(2, 'ready', view(3, 'n1'))]).primary).toBeNull()
    expect(pickLatestView([node(1, 'paused', null), node(2, 'ready', view(3, 'n1'))]).primary).toBeNull()
    expect(pickLatestView([node(1, 'dead', null)])).toEqual({ view: null, primary: null })
  })

  test('the table starts with the shop’s URL, and the JSON has the documented format', () => {
    const status = { nodes: [node(1, 'ready', view(1, 'n1'))], view: view(1, 'n1'), primary: 'n1' }
    expect(statusTable('/somewhere', fresh, status)).toMatch(/^http:\/\/127\.0\.0\.1:8080 is the shop/)
    expect(JSON.parse(statusJson('/somewhere', fresh, status))).toEqual({
      shop: 'http://127.0.0.1:8080',
      nodes: [{ node: 'n1', url: 'http://127.0.0.1:8081', pid: 1, state: 'ready' }],
      primary: 'n1',
      adminTokenFile: '/somewhere/admin-token',
    })
  })
})

describe('the dependency check', () => {
  const entry = { version: '1.0.0', integrity: 'sha512-a' }
  test('the launcher compares the installed packages with the lockfile', () => {
    const wanted = { packages: { '': {}, a: entry, other: { ...entry, optional: true } } }
    expect(lockDifference(wanted, { packages: { a: entry } })).toBeNull()
    expect(lockDifference(wanted, {})).toBe('a is missing')
    expect(lockDifference(wanted, { packages: { a: { ...entry, version: '1.0.1' } } })).toBe('a differs')
    expect(lockDifference(wanted, { packages: { a: entry, b: entry } })).toMatch(/^b is not/)
  })
})

describe('the lock', () => {
  test('the launcher’s lock is exclusive, and is released after success or failure', async () => {
    const order: string[] = []
    let release = (): void => {}
    const held = new Promise<void>((resolve) => (release = resolve))
    const first = withLock(directory, async () => {
      order.push('first in')
      await held
      order.push('first out')
      throw new Error('failed')
    })
    const second = withLock(directory, async () => order.push('second in'))
    release()
    await expect(first).rejects.toThrow('failed')
    await second
    expect(order).toEqual(['first in', 'first out', 'second in'])
  })
})

test('node paths and ports derive from the directory, base port and index', () => {
  const [, second] = listNodes('/d', withMoreNodes(fresh, 2))
  expect(second).toMatchObject({ name: 'n2', httpPort: 8082, p2pPort: 9082, url: 'http://127.0.0.1:8082' })
})

test('the launcher warns about SOUK_* variables that will have no effect on the nodes', () => {
  const env = { SOUK_CURRENCY: 'EUR', SOUK_PUBLIC_URL: 'https://shop.example' }
  expect(listIgnoredVariables(env, ['n1'])).toEqual([
    'SOUK_PUBLIC_URL is ignored: the launcher sets this flag itself',
    'SOUK_CURRENCY does not affect running nodes: n1',
  ])
  expect(listIgnoredVariables({ SOUK_CURRENCY: 'EUR' }, [])).toEqual([])
})

test('the launcher lifts the per-IP shopper limit unless a trusted proxy is configured', () => {
  expect(nodeEnvironment({})).toEqual({ SOUK_SHOPPERS_PER_ADDRESS: '1000000', SOUK_STOP_DELAY: '0s' })
  expect(nodeEnvironment({ SOUK_TRUSTED_PROXY: '127.0.0.1' })).not.toHaveProperty('SOUK_SHOPPERS_PER_ADDRESS')
})

test('the launcher passes the merchant’s secret files to the nodes, unless a variable sets the same secret', () => {
  expect(merchantArguments(directory, {})).toEqual([])
  const smtp = join(directory, 'smtp-url')
  const stripe = join(directory, 'stripe-key')
  for (const path of [smtp, stripe]) writeFileSync(path, 'secret')
  claimDirectory(directory)
  deleteData(directory)
  expect(merchantArguments(directory, {})).toEqual(['--smtp-url-file', smtp, '--stripe-key-file', stripe])
  expect(merchantArguments(directory, { SOUK_SMTP_URL: 'url', SOUK_STRIPE_KEY_FILE: 'file' })).toEqual([])
})

describe('the readiness of a running node', () => {
  const probe = (port: number, timeoutMs = 20_000) =>
    probeReadiness({ url: `http://127.0.0.1:${port}` }, timeoutMs)

  test('a node counts as busy if it accepts the connection and does not respond in time', async () => {
    expect(await probe(await startServer(() => undefined), 20)).toBe('busy')
  })

  test('a node counts as starting while its port is closed', async () => {
    const unusedPort = 4
    expect(await probe(unusedPort)).toBe('starting')
  })

  test.each([
    { status: 200, readiness: 'ready' },
    { status: 503, readiness: 'unready' },
  ])(
    'a node counts as $readiness if its readiness probe responds with $status',
    async ({ status, readiness }) => {
      const port = await startServer((_request, response) => response.writeHead(status).end())
      expect(await probe(port)).toBe(readiness)
    },
  )
})
