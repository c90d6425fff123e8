/**
 * Tests that the commands in docs/operating/ work, and that the stream of cluster events continues after a
 * crash of the node that serves it.
 */

import { spawn, spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { soukCommand } from '#test/fixtures/bundle.ts'
import { until, withCluster, type TestCluster } from '#test/fixtures/real-cluster.ts'
import { root } from '#test/repository/sources.ts'

/** Returns the `souk` lines in a page's shell examples, with hosts a, b and c mapped to n1, n2 and n3. */
function extractCommands(page: string): string[] {
  const text = readFileSync(join(root, `docs/operating/${page}.md`), 'utf8')
  const examples = [...text.matchAll(/^ *```sh\n(.*?)```$/gms)].flatMap(([, example = '']) =>
    example.split('\n').map((line) => line.trim()),
  )
  const commands = examples.filter((line) => /^(sudo )?souk /.test(line))
  expect(commands, `the commands of ${page}`).not.toEqual([])
  return commands.map((line) =>
    line.replace(/^sudo /, '').replace(/ ([abc])\b/, (_, host: string) => ` n${'abc'.indexOf(host) + 1}`),
  )
}

/** Runs one line in a shell, and returns its output. */
function runLine(line: string, directory: string, env: NodeJS.ProcessEnv): string {
  const script = `souk() { "${soukCommand}" "$@"; }; ${line}`
  const { status, stdout, stderr } = spawnSync('bash', ['-c', script], {
    cwd: directory,
    env,
    encoding: 'utf8',
  })
  expect(status, JSON.stringify(line)).toBe(0)
  expect(stderr, JSON.stringify(line)).toBe('')
  return stdout
}

function followedAt(cluster: TestCluster, node: string): () => string {
  const child = spawn(soukCommand, ['events', '--follow', '--url', cluster.url(node)], {
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  let output = ''
  child.stdout.on('data', (text) => (output += String(text)))
  onTestFinished(() => void child.kill())
  return () => output
}

test('the commands in the operator’s guide for a lost disk, routine operations and exports work as written', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'souk-guide-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  await withCluster({ nodes: 3, sample: true }, async (cluster) => {
    const token = join(cluster.directory, 'admin-token')
    const env = { ...process.env, SOUK_URL: cluster.url('n1'), SOUK_ADMIN_TOKEN_FILE: token }
    const run = (page: string): string =>
      extractCommands(page)
        .map((line) => runLine(line, directory, env))
        .join('')

    // A node fetches the events from before its start in the background, and a stream does not repeat those.
    await until('n3 knows the earlier events', async () =>
      (await (await fetch(`${cluster.url('n3')}/api/cluster/events`)).text()).includes('is the primary'),
    )
    const output = followedAt(cluster, 'n3')
    await until('events are printed', () => output().includes('is the primary'))
    await cluster.crash('n3')
    await until('another node tells of its death', () => output().includes('n3 was killed or crashed.'))
    expect(run('troubles/lost-disk')).toContain('Start n3 with an empty data directory now')
    rmSync(join(cluster.directory, 'n3'), { recursive: true })
    await cluster.restart('n3')
    await until('n3 has joined anew', () => output().includes('n3 rejoined with an empty disk.'))

    expect(run('backup-files')).toMatch(/^a backup of .+carts: 0/s)
    expect(readFileSync(join(directory, 'catalog.csv'), 'utf8')).toContain('hammered-copper-table-lamp')
    runLine('souk status --wait 1m', directory, env)
    run('monitoring')
    run('secrets')
    const work = run('hosts')
    expect(work).toMatch(/^The cluster is healthy\.\n/)
    expect(work).toContain('n3 is drained.\nn3 accepts shoppers again.\nn3 left the cluster.')
    // If n3 was the primary, the new primary's event also mentions the crash, so exclude that event.
    expect(output().match(/(?<!is the primary: )n3 was killed/g)).toHaveLength(1)
  })
})
