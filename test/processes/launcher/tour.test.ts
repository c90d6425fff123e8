// @module-tag quick
// @module-tag sources

/** The shell commands in the documents work, against a cluster of this test. */

import { spawnSync } from 'node:child_process'
import { chmodSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { withCluster, type TestCluster } from '../../fixtures/real-cluster.ts'
import { needs, program } from '../../harness/requirements.ts'
import { root } from '../../repository/sources.ts'

/** Returns the shell examples of a document. */
function extractExamples(document: string): string {
  const text = readFileSync(join(root, document), 'utf8')
  return [...text.matchAll(/^```sh\n(.*?)^```$/gms)].map(([, example]) => example).join('')
}

/** Runs the examples in one shell, in order, and returns their output. Every command must succeed. */
function paste(cluster: TestCluster, examples: string): string {
  const directory = mkdtempSync(join(tmpdir(), 'souk-tour-'))
  try {
    symlinkSync(cluster.directory, join(directory, '.souk'))
    symlinkSync(join(root, 'docs'), join(directory, 'docs'))
    const launcher = join(directory, 'launcher')
    writeFileSync(
      launcher,
      `#!/bin/sh\nexec "${root}/scripts/launch-cluster.sh" --data "${cluster.directory}" "$@"\n`,
    )
    chmodSync(launcher, 0o700)
    const commands = examples
      .replaceAll('./scripts/launch-cluster.sh', launcher)
      .replaceAll('localhost:8080', `localhost:${cluster.basePort}`)
    // curl exits with 28 when its time limit ends an event stream.
    const curl = 'curl() { command curl "$@" || [ $? = 28 ]; }'
    const { status, stdout, stderr } = spawnSync('bash', ['-c', `set -e -o pipefail\n${curl}\n${commands}`], {
      cwd: directory,
      encoding: 'utf8',
    })
    expect(status, `${stdout}\n${stderr}`).toBe(0)
    return stdout
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
}

const problemsIn = (text: string): string[] =>
  [...text.matchAll(/\/problems\/([\w-]+)/g)].flatMap(([, code]) => code ?? [])

test('the tour works as written', needs(program('curl')), async () => {
  await withCluster({ nodes: 3, sample: true }, async (cluster) => {
    const tour = extractExamples('docs/tour.md')
    expect(tour).toContain('launch-cluster.sh kill')
    const seen = paste(cluster, tour)
    expect(problemsIn(seen)).toEqual([])
    const orders = [...seen.matchAll(/"id":"(o\w+)","number":"S-000001","[^\n]*"status":"placed"/g)]
    expect([orders.length, new Set(orders.map(([, id]) => id)).size]).toEqual([2, 1])
  })
})

test('the examples of the API work as written', { ...needs(program('curl')), tags: 'scale' }, async () => {
  await withCluster({ nodes: 3, sample: true }, async (cluster) => {
    const outputs = paste(cluster, extractExamples('docs/http.md'))
    // One example demonstrates an error.
    expect(problemsIn(outputs)).toEqual(['invalid-request'])
    expect(outputs).toContain('"number":"S-000001"')
    expect(outputs).toContain('{"created":0,"updated":0,"unchanged":300,"rejected":[],"catalogVersion":')
  })
})
