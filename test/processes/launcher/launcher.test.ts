/** Tests how the launcher starts a cluster, with real processes and a stub node. */

import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Readable } from 'node:stream'
import { finished } from 'node:stream/promises'
import { describe, expect, test } from 'vitest'
import { soukCommand } from '#test/fixtures/bundle.ts'
import { prepareCluster, until, withCluster, type ClusterInfo } from '#test/fixtures/real-cluster.ts'
import { needs, program } from '#test/harness/requirements.ts'
import { runProgram } from '#test/harness/run-program.ts'
import { root } from '#test/repository/sources.ts'
import { database, entry, states } from './fake-cluster.ts'

describe('the launcher’s `up`', () => {
  test('starts a cluster, and prints only JSON with --json', async () => {
    const { cluster, close } = await prepareCluster({ entry })
    try {
      const { code, stdout } = await cluster.run('up', '3', '--json')
      expect(code).toBe(0)
      const info = JSON.parse(stdout) as ClusterInfo
      expect(Object.keys(info)).toEqual(['shop', 'nodes', 'primary', 'adminTokenFile'])
      expect(info.nodes.map(({ node }) => node)).toEqual(['n1', 'n2', 'n3'])
      expect(info.nodes[1]).toEqual({
        node: 'n2',
        url: cluster.url('n2'),
        pid: expect.any(Number),
        state: 'ready',
      })
      expect(info.primary).toBe('n1')
      expect(info.adminTokenFile).toBe(join(cluster.directory, 'admin-token'))
      const ports = [1, 2, 3].map((index) => `127.0.0.1:${cluster.basePort + 1000 + index}`)
      for (const name of ['n1', 'n3'])
        expect(database(cluster, name)).toContain(`join=${ports.join()} expect=3 `)
      expect(
        readFileSync(join(cluster.directory, 'n1', 'imported'), 'utf8')
          .trim()
          .split('\n'),
      ).toHaveLength(1)
    } finally {
      await close(false)
    }
  })

  test('is idempotent: starts stopped nodes, resumes paused ones, and adds nodes up to N', async () => {
    await withCluster({ nodes: 3, eligible: 3, entry }, async (cluster, first) => {
      expect(await cluster.command('up', '3')).toEqual(first)
      await cluster.command('kill', 'n2')
      await cluster.command('pause', 'n3')
      const second = await cluster.command('up', '5')
      expect(states(second)).toEqual(['ready', 'ready', 'ready', 'ready', 'ready'])
      expect(second.nodes[0]?.pid).toBe(first.nodes[0]?.pid)
      expect(second.nodes[2]?.pid).toBe(first.nodes[2]?.pid)
      expect(database(cluster, 'n5')).toContain('eligible=false')
      expect((await cluster.command('up', '1')).nodes).toHaveLength(5)
      expect(existsSync(join(cluster.directory, 'n1', 'imported'))).toBe(false)
    })
  })

  test('without a number, creates three nodes, but adds none to an existing cluster', async () => {
    await withCluster({ nodes: 1, entry }, async (cluster) => {
      await cluster.command('down')
      expect(states(await cluster.command('up'))).toEqual(['ready'])
      expect(states(await cluster.command('up', '--fresh', '--no-sample'))).toHaveLength(3)
    })
  })

  test('--fresh recreates the cluster with new secrets', async () => {
    await withCluster({ nodes: 2, entry }, async (cluster, first) => {
      const token = cluster.adminToken()
      const second = await cluster.command('up', '1', '--fresh', '--no-sample')
      expect(second.nodes).toHaveLength(1)
      expect(second.nodes[0]?.pid).not.toBe(first.nodes[0]?.pid)
      expect(cluster.adminToken()).not.toBe(token)
      expect(existsSync(join(cluster.directory, 'n2'))).toBe(false)
      const args = ['up', '1', '--fresh', '--no-sample', '--json', '--data', cluster.directory]
      const third = execFileSync(join(root, 'scripts/launch-cluster.sh'), args, {
        env: { ...process.env, SOUK_ENTRY: entry },
        encoding: 'utf8',
        stdio: ['ignore', 'pipe', 'ignore'],
      })
      expect((JSON.parse(third) as ClusterInfo).nodes[0]?.url).toBe(cluster.url('n1'))
    })
  })

  // These three tests run concurrently, because each waits for a launcher timeout.
  test.concurrent('reports a port in use and starts nothing', async () => {
    const { cluster, close } = await prepareCluster({ entry })
    const intruder = createServer().listen(cluster.basePort + 1002, '127.0.0.1')
    try {
      await once(intruder, 'listening')
      const { code, stderr } = await cluster.run('up', '3')
      expect(code).toBe(1)
      expect(stderr).toContain(`port ${cluster.basePort + 1002} (libp2p of n2) is in use`)
      expect(existsSync(join(cluster.directory, 'n1'))).toBe(false)
    } finally {
      intruder.close()
      await close(false)
    }
  })

  test.concurrent('reports that the port which the nodes share is in use, and starts nothing', async () => {
    const { cluster, close } = await prepareCluster({ entry })
    const intruder = createServer().listen(cluster.basePort, '127.0.0.1')
    try {
      await once(intruder, 'listening')
      const { code, stderr } = await cluster.run('up', '1')
      expect(code).toBe(1)
      expect(stderr).toEqual(expect.stringContaining(`port ${cluster.basePort} (shop) is in use`))
    } finally {
      intruder.close()
      await close(false)
    }
  })

  test.concurrent('warns if no node responds on the shared port, and leaves the cluster running', async () => {
    const { cluster, close } = await prepareCluster({ entry, env: { FAKE_SHOP: 'no' } })
    try {
      const { code, stderr } = await cluster.run('up', '1')
      expect(code).toBe(0)
      expect(stderr).toEqual(expect.stringContaining(`no node responds at ${cluster.shop}`))
    } finally {
      await close(false)
    }
  })

  test('waits for a port that is about to be released', async () => {
    const { cluster, close } = await prepareCluster({ entry })
    const holder = createServer()
    try {
      holder.listen(cluster.basePort + 1, '127.0.0.1')
      await once(holder, 'listening')
      const running = cluster.run('up', '1')
      // The launcher takes the lock just before it checks the ports, and then waits up to 3 s.
      await until('the launcher is at work', () => existsSync(join(cluster.directory, 'launcher.lock')))
      holder.close()
      expect(await running).toMatchObject({ code: 0 })
    } finally {
      holder.close()
      await close(false)
    }
  })

  test('shows the error of a node that exits while starting', async () => {
    const { cluster, close } = await prepareCluster({ entry: '/nonexistent/node.ts' })
    try {
      const { code, stderr } = await cluster.run('up', '1')
      expect(code).toBe(1)
      expect(stderr).toMatch(/n1 exited while starting:[^]*Cannot find module/)
    } finally {
      await close(false)
    }
  })

  test('saves no option that has failed, and deletes nothing for a mistyped path', async () => {
    await withCluster({ nodes: 1, entry }, async (cluster) => {
      const missing = join(cluster.directory, 'missing.js')
      for (const option of ['--extension', '--copy-of']) {
        const outcome = await cluster.run('up', '--fresh', option, missing)
        expect(outcome).toMatchObject({ code: 1, stderr: expect.stringContaining('nothing was changed') })
      }
      expect(states(await cluster.status())).toEqual(['ready'])
      await cluster.command('down')
      const broken = join(cluster.directory, 'broken.js')
      writeFileSync(broken, 'throw new Error("broken")')
      const outcome = await cluster.run('up', '--extension', broken)
      expect(outcome).toMatchObject({ code: 1, stderr: expect.stringContaining('--extension was not saved') })
      expect(states(await cluster.command('up'))).toEqual(['ready'])
    })
  })

  test('creates only one cluster when it is run twice concurrently', async () => {
    const { cluster, close } = await prepareCluster({ entry })
    try {
      const [one, other] = await Promise.all([cluster.command('up', '3'), cluster.command('up', '3')])
      expect(one).toEqual(other)
      expect(states(one)).toEqual(['ready', 'ready', 'ready'])
    } finally {
      await close(false)
    }
  })
})

describe('the launcher’s node processes', () => {
  test(
    'run in their own session and inherit no file descriptors from the caller',
    needs(program('ps', 'procps')),
    async () => {
      const { cluster, close } = await prepareCluster({ entry })
      try {
        const script = join(root, 'scripts/launch-cluster.sh')
        const place = ['--data', cluster.directory, '--base-port', String(cluster.basePort)]
        const child = spawn(script, ['up', '1', '--no-sample', ...place], {
          env: { ...process.env, SOUK_ENTRY: entry },
          // Node.js itself protects only the first 16 descriptors, and those that follow without a gap.
          stdio: ['ignore', 'pipe', 'pipe', 'pipe', ...Array<'ignore'>(96).fill('ignore'), 'pipe'],
        })
        // A pipe ends only when every writer has closed it, so its end proves that the running node did not
        // inherit it.
        const ends = child.stdio.filter((stream) => stream !== null && stream !== undefined) as Readable[]
        expect(ends).toHaveLength(4)
        await Promise.all(ends.map((stream) => finished(stream.resume(), { writable: false })))
        expect(states(await cluster.status())).toEqual(['ready'])
        const pid = cluster.pid('n1')
        const session = execFileSync('ps', ['-o', 'sid=', '-p', String(pid)], { encoding: 'utf8' })
        expect(Number(session)).toBe(pid)
      } finally {
        await close(false)
      }
    },
  )

  test('keep running when another cluster is stopped', async () => {
    await withCluster({ nodes: 1, entry }, async (one) => {
      await withCluster({ nodes: 1, entry }, async (other) => {
        await one.command('down')
        expect(states(await other.status())).toEqual(['ready'])
      })
    })
  })

  test('are listed as an empty list if there is no cluster, in which case `status` fails and `down` succeeds', async () => {
    const { cluster, close } = await prepareCluster({ entry })
    try {
      const { code, stdout, stderr } = await cluster.run('status', '--json')
      expect(code).toBe(1)
      expect(JSON.parse(stdout)).toMatchObject({ nodes: [], primary: null })
      expect(stderr).toContain('there is no cluster')
      expect(await cluster.run('down')).toMatchObject({
        code: 0,
        stderr: expect.stringContaining('nothing was stopped'),
      })
    } finally {
      await close(false)
    }
  })
})

test('a usage error is reported in one line, without the full help', async () => {
  const { cluster, close } = await prepareCluster({ entry })
  try {
    expect(await cluster.run('start')).toEqual({
      code: 2,
      stdout: '',
      stderr:
        'launch-cluster: start needs a node, such as n1 or primary\n' +
        'launch-cluster.sh --help lists all commands and options\n',
    })
    const unknown = await cluster.run('up', '--frob')
    expect(unknown).toMatchObject({ code: 2, stdout: '' })
    expect(unknown.stderr).toMatch(/^launch-cluster: Unknown option '--frob'\n/)
  } finally {
    await close(false)
  }
})

test('`souk local` runs the launcher, and its messages name that command', async () => {
  const { cluster, close } = await prepareCluster({ entry })
  const local = (...args: string[]) =>
    runProgram(soukCommand, ['local', '--data', cluster.directory, ...args], { env: cluster.env })
  try {
    expect(await local('1', '--no-sample', `--base-port=${cluster.basePort}`)).toMatchObject({ code: 0 })
    expect(states(await cluster.status())).toEqual(['ready'])
    expect((await local('kill', 'n1')).stderr).toContain(`souk local start n1 --data ${cluster.directory}\n`)
    expect(await local('start')).toEqual({
      code: 2,
      stdout: '',
      stderr:
        'souk local: start needs a node, such as n1 or primary\n' +
        'souk local --help lists all commands and options\n',
    })
    for (const word of ['--help', 'help']) {
      const { stdout } = await local(word)
      expect(stdout).toMatch(/^usage: souk local [^]*--base-port/)
      expect(stdout).not.toContain('launch-cluster')
    }
  } finally {
    await close(false)
  }
})

test('a misspelled variable is reported', async () => {
  const { cluster, close } = await prepareCluster({ entry, env: { SOUK_CURENCY: 'EUR' } })
  try {
    expect((await cluster.run('down')).stderr).toContain('launch-cluster: SOUK_CURENCY is ignored')
  } finally {
    await close(false)
  }
})

test('`souk start` with an empty data directory and no --join fails with advice instead of hanging', () => {
  const directory = mkdtempSync(join(tmpdir(), 'souk-alone-'))
  try {
    const [secret, token] = [join(directory, 'secret'), join(directory, 'token')]
    writeFileSync(secret, `k1:${Buffer.alloc(32, 7).toString('base64')}\n`)
    writeFileSync(token, 'a token that is long enough for an administrator\n')
    const place = [
      '--name',
      'a',
      '--data',
      join(directory, 'a'),
      '--http',
      '127.0.0.1:1',
      '--p2p',
      '127.0.0.1:2',
    ]
    const files = ['--secret-file', secret, '--admin-token-file', token]
    const { status, stderr } = spawnSync(soukCommand, ['start', ...place, ...files], {
      encoding: 'utf8',
    })
    expect(stderr).toContain('give --join with the addresses of all nodes, and --expect N')
    expect(status).toBe(2)
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
})
