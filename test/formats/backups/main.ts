/**
 * Records the backup of a release, and what its API shows of it. It takes the newest release, or the one that
 * is named: `scripts/with-node node test/formats/backups/main.ts [VERSION]`.
 */

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { installRelease, releases } from '#test/formats/releases.ts'

const release = releases.find(({ version }) => version === (process.argv[2] ?? version))
assert(release !== undefined, 'CHANGELOG.md names no such release')
// In the release's own tree, the imports lead to its code.
const copy = join(installRelease(release), 'test/formats/backups')
cpSync(import.meta.dirname, copy, { recursive: true })
execFileSync(process.execPath, [join(copy, 'record.ts'), join(import.meta.dirname, release.version)], {
  stdio: 'inherit',
})
