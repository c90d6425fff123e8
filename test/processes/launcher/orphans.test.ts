/** The nodes of a test or benchmark exit with their parent process, however it ends. */

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { until } from '#test/fixtures/real-cluster.ts'
import { root } from '#test/repository/sources.ts'

/** A script that starts a cluster as a benchmark does, prints its location, and waits. */
const program = `
  import { prepareCluster } from ${JSON.stringify(join(root, 'test/fixtures/real-cluster.ts'))}
  const entry = ${JSON.stringify(join(root, 'test/processes/launcher/fake-node.ts'))}
  const { cluster } = await prepareCluster({ entry })
  const { nodes } = await cluster.command('up', '2', '--no-sample')
  console.log(JSON.stringify({ directory: cluster.directory, pids: nodes.map(({ pid }) => pid) }))
  setInterval(() => undefined, 1_000)
`

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0)
    return true
  } catch {
    return false
  }
}

test.each(['SIGTERM', 'SIGKILL'] as const)(
  'the nodes of a test cluster exit when the test process is ended by %s',
  async (signal) => {
    const child = spawn(process.execPath, ['--input-type=module', '--eval', program], {
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    const [line] = (await once(child.stdout, 'data')) as [Buffer]
    const { directory, pids } = JSON.parse(line.toString()) as { directory: string; pids: number[] }
    expect(pids.filter(isAlive)).toHaveLength(2)
    child.kill(signal)
    await until('the nodes are gone', () => !pids.some(isAlive))
    await until('their directory is gone', () => !existsSync(directory))
  },
)
