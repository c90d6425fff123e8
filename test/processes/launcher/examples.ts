/** Runs the shell commands of a document against a test's cluster. */

import { spawnSync } from 'node:child_process'
import { chmodSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect } from 'vitest'
import type { TestCluster } from '#test/fixtures/real-cluster.ts'
import { root } from '#test/repository/sources.ts'

/** Returns the shell examples of a document. */
export function extractExamples(document: string): string {
  const text = readFileSync(join(root, document), 'utf8')
  return [...text.matchAll(/^ *```sh\n(.*?)^ *```$/gms)].map(([, example]) => example).join('')
}

/** Runs the examples in one shell, in order, and returns their output. Every command must succeed. */
export function paste(cluster: TestCluster, examples: string): string {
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

/** Returns the codes of the problem documents in a text. */
export const problemsIn = (text: string): string[] =>
  [...text.matchAll(/\/problems\/([\w-]+)/g)].flatMap(([, code]) => code ?? [])
