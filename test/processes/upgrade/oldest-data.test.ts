// @module-tag slow

/** The steps for the oldest data in docs/operating/old-upgrades.md, with the releases that they name. */

import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { history, installRelease, refusedReleases, releases } from '#test/formats/releases.ts'
import { needs } from '#test/harness/requirements.ts'
import { expectDataRead, useRelease } from './released-data.ts'

/** Returns the databases and WALs of a node. A `-shm` file is only an index, which every reader rebuilds. */
function readDatabases(directory: string): string[][] {
  const names = globSync('*.{db,db-wal}', { cwd: directory }).sort()
  return names.map((name) => [name, readFileSync(join(directory, name), 'base64')])
}

test(
  'the data directory of 1.0.0-rc.2 is refused until 1.0.0-rc.3 has run on it',
  needs(history),
  async () => {
    await expectDataRead(refusedReleases[0]!, async (cluster) => {
      const directory = join(cluster.directory, 'n1')
      const before = readDatabases(directory)
      const refusal = { code: 1, stderr: expect.stringContaining('with 1.0.0-rc.3') }
      expect(await cluster.run('start', 'n1')).toMatchObject(refusal)
      expect(readDatabases(directory)).toEqual(before)

      useRelease(cluster, installRelease(releases.at(-1)!))
      await cluster.command('up', '1')
      await cluster.crash('n1')
    })
  },
)
