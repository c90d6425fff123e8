// @module-tag slow

/** Tests the launcher's commands for one node, with real processes and a stub node. */

import { spawn } from 'node:child_process'
import { existsSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { nodeCommands } from '#cli/local/options.ts'
import { withCluster, type ClusterInfo } from '#test/fixtures/real-cluster.ts'
import { database, entry, states } from './fake-cluster.ts'

describe('with the launcher, a node', () => {
  test('can be killed, started, paused, resumed and stopped, and the status shows each state', async () => {
    await withCluster({ nodes: 3, entry }, async (cluster) => {
      expect(states(await cluster.command('kill', 'n2'))).toEqual(['ready', 'dead', 'ready'])
      expect(states(await cluster.command('kill', 'n2'))).toEqual(['ready', 'dead', 'ready'])
      expect((await cluster.run('status')).code).toBe(1)
      expect(states(await cluster.status())).toEqual(['ready', 'dead', 'ready'])
      const started = await cluster.command('start', 'n2')
      expect((await cluster.run('status')).code).toBe(0)
      expect(states(started)).toEqual(['ready', 'ready', 'ready'])
      expect(await cluster.command('start', 'n2')).toEqual(started)
      const paused = await cluster.command('pause', 'n1')
      expect(states(paused)).toEqual(['paused', 'ready', 'ready'])
      expect(paused.primary).toBeNull()
      expect(states(await cluster.command('resume', 'n1'))).toEqual(['ready', 'ready', 'ready'])
      expect(states(await cluster.command('stop', 'n3'))).toEqual(['ready', 'ready', 'stopped'])
      await cluster.command('pause', 'n2')
      expect(states(await cluster.command('stop', 'n2'))).toEqual(['ready', 'stopped', 'stopped'])
      expect((await cluster.run('pause', 'n2')).code).toBe(1)
      expect((await cluster.run('resume', 'n2')).code).toBe(1)
      expect((await cluster.run('stop', 'n2')).stderr).toContain('nothing was stopped')
      for (const command of nodeCommands) {
        const outcome = await cluster.run(command, 'N1')
        expect(outcome, command).toMatchObject({
          code: 1,
          stderr: expect.stringContaining('there is no node N1'),
        })
      }
      expect((await cluster.run('kill')).code).toBe(2)
      expect(states(await cluster.command('down'))).toEqual(['stopped', 'stopped', 'stopped'])
      expect(states(await cluster.command('up'))).toEqual(['ready', 'ready', 'ready'])
    })
  })

  test('can be named by its role in `kill primary`, which prints which node it killed', async () => {
    await withCluster({ nodes: 3, entry, env: { FAKE_PRIMARY: 'n2' } }, async (cluster, { nodes }) => {
      const { stderr } = await cluster.run('kill', 'primary')
      expect(stderr).toContain(`killed the primary, n2 (pid ${nodes[1]?.pid})`)
      expect(states(await cluster.status())).toEqual(['ready', 'dead', 'ready'])
      expect((await cluster.run('kill', 'n2')).stderr).toContain('n2 is not running')
      await cluster.command('down')
      expect(await cluster.run('kill', 'primary')).toMatchObject({
        code: 1,
        stderr: expect.stringContaining('there is no primary'),
      })
    })
  })

  test('rejoins the cluster after it was wiped, even if it is the first node', async () => {
    await withCluster({ nodes: 3, entry }, async (cluster) => {
      const wiped = await cluster.command('wipe', 'n1')
      expect(states(wiped)).toEqual(['dead', 'ready', 'ready'])
      expect(readdirSync(join(cluster.directory, 'n1'))).toEqual([])
      await cluster.command('start', 'n1')
      expect(database(cluster, 'n1')).toMatch(/^join=/)
    })
  })

  test('is not wiped without confirmation if at most one replica of the orders would remain', async () => {
    await withCluster({ nodes: 2, entry }, async (cluster) => {
      const unconfirmed = await cluster.run('wipe', 'n2')
      expect(unconfirmed.code).toBe(3)
      expect(unconfirmed.stderr).toEqual(expect.stringMatching(/on one disk; pass --yes/))
      expect(states(await cluster.status())).toEqual(['ready', 'ready'])
      await cluster.command('wipe', 'n2', '--yes')
      await cluster.command('start', 'n2')
      await cluster.command('kill', 'n2')
      const last = await cluster.run('wipe', 'n1')
      expect(last.code).toBe(3)
      expect(last.stderr).toEqual(expect.stringContaining('orders and accounts may be lost'))
      expect(states(await cluster.command('wipe', 'n1', '--yes'))).toEqual(['dead', 'dead'])
    })
  })

  test('can be added and removed, and the name of a removed node is not reused', async () => {
    await withCluster({ nodes: 2, entry }, async (cluster) => {
      expect((await cluster.command('add')).nodes.map(({ node }) => node)).toEqual(['n1', 'n2', 'n3'])
      expect((await cluster.command('remove', 'n2')).nodes.map(({ node }) => node)).toEqual(['n1', 'n3'])
      expect(existsSync(join(cluster.directory, 'n2'))).toBe(false)
      const unconfirmed = await cluster.run('remove', 'n3')
      expect(unconfirmed.code).toBe(3)
      expect(unconfirmed.stderr).toEqual(expect.stringContaining('on one disk'))
      await cluster.command('remove', 'n3', '--yes')
      expect((await cluster.command('add')).nodes.map(({ node }) => node)).toEqual(['n1', 'n4'])
      await cluster.command('kill', 'n4')
      expect((await cluster.run('remove', 'n1')).stderr).toContain('no other node is ready')
    })
  })

  test('is not confused with a process that reuses its pid', async () => {
    await withCluster({ nodes: 1, entry }, async (cluster) => {
      await cluster.command('kill', 'n1')
      const bystander = spawn('sleep', ['60'])
      try {
        writeFileSync(join(cluster.directory, 'n1.pid'), `${bystander.pid}\n`)
        expect(states(await cluster.command('kill', 'n1'))).toEqual(['dead'])
        expect(bystander.exitCode).toBeNull()
        expect(bystander.signalCode).toBeNull()
        expect(states(await cluster.command('start', 'n1'))).toEqual(['ready'])
      } finally {
        bystander.kill('SIGKILL')
      }
    })
  })

  test('has its log printed by `logs`', async () => {
    await withCluster({ nodes: 1, entry }, async (cluster) => {
      const { stdout } = await cluster.run('logs', 'n1')
      expect(stdout).toContain('listening')
      const { nodes } = JSON.parse((await cluster.run('logs', 'n1', '--json')).stdout) as ClusterInfo
      expect(nodes).toHaveLength(1)
    })
  })
})
