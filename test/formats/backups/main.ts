/**
 * Records the files that the newest release still lacks: `scripts/with-node node
 * test/formats/backups/main.ts`. With `--trial`, it records the working tree in a temporary directory
 * instead.
 */

import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { installRelease, releases } from '#test/formats/releases.ts'
import { root } from '#test/repository/sources.ts'
import { recordHost } from './record-host.ts'

/** Records the Souk in the directory `tree`. The names of its files begin with the path `stem`. */
async function record(tree: string, stem: string): Promise<void> {
  const run = (script: string): void => {
    // In the release's own tree, the imports lead to its code.
    const copy = join(tree, 'test/formats/backups')
    if (tree !== root) cpSync(import.meta.dirname, copy, { recursive: true })
    execFileSync(process.execPath, [join(copy, script), stem], { stdio: 'inherit' })
  }
  if (!existsSync(`${stem}.backup`)) run('record.ts')
  if (!existsSync(`${stem}.openapi.json.zst`)) run('record-api.ts')
  if (!existsSync(`${stem}.host.tar.zst`)) await recordHost(tree, stem)
}

if (parseArgs({ options: { trial: { type: 'boolean' } } }).values.trial === true) {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'souk-trial-'))
  await record(root, join(directory.path, 'trial'))
} else {
  const release = releases[0]!
  await record(installRelease(release), join(import.meta.dirname, release.version))
}
