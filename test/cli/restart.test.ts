/**
 * How `souk restart` judges a start. The Debian package goes back to the previous release whenever it fails.
 */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { ClusterClient } from '#cli/client.ts'
import { restartNode } from '#cli/restart.ts'
import { startServer } from '#test/fixtures/local-server.ts'
import { temporaryDirectory } from '#test/fixtures/stores.ts'

type Fakes = { restart?: string; invocation?: string; readyStatus?: number; leaseStatus?: number }

/** Fakes systemd, with shell commands for two of its answers, and a node. */
async function prepare({
  restart = 'true',
  invocation = 'echo 1',
  readyStatus = 200,
  leaseStatus = 204,
}: Fakes) {
  const directory = temporaryDirectory()
  const script =
    `#!/bin/sh\ncase $* in restart*) ${restart} ;; ` +
    `*InvocationID*) ${invocation} ;; *) echo active ;; esac`
  writeFileSync(join(directory, 'systemctl'), script, { mode: 0o755 })
  writeFileSync(join(directory, 'token'), 'token')
  vi.stubEnv('PATH', `${directory}:${process.env['PATH']}`)
  const getuid = vi.spyOn(process, 'getuid').mockReturnValue(0)
  onTestFinished(() => {
    getuid.mockRestore()
    vi.unstubAllEnvs()
  })
  const leaseRequests: string[] = []
  const port = await startServer(({ url = '', method = '' }, response) => {
    const isLease = url.endsWith('restart-lease')
    if (isLease) leaseRequests.push(method)
    response.writeHead(isLease ? leaseStatus : url === '/readyz' ? readyStatus : 200, { 'souk-node': 'a' })
    response.end(JSON.stringify({ node: 'a', members: [], condition: { troubles: [] } }))
  })
  const client = new ClusterClient(`http://127.0.0.1:${port}`, join(directory, 'token'))
  return { leaseRequests, run: (isForced: boolean) => restartNode(client, { timeoutMs: 1, isForced }) }
}

test.for([
  ['fails to start', { restart: 'exit 1' }, 'systemctl restart failed'],
  ['exits after its start', { invocation: 'echo $$' }, 'has exited after its start'],
  ['is never ready', { readyStatus: 503 }, 'is not ready'],
] as const)(
  'if a restarted node %s, it keeps the restart lease so that it can be rolled back',
  async ([, fakes, message]) => {
    const { run, leaseRequests } = await prepare(fakes)
    await expect(run(false)).rejects.toThrow(message)
    expect(leaseRequests).toEqual(['PUT'])
  },
)

test.for([204, 503])(
  'a forced restart tries to release the restart lease, and succeeds if that request returns status %i',
  async (leaseStatus) => {
    const { run, leaseRequests } = await prepare({ leaseStatus })
    expect(await run(true)).toBe('a')
    expect(leaseRequests).toEqual(['DELETE'])
  },
)
