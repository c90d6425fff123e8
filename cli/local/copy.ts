/** `up --copy-of`: creates the first node of a local cluster from the backup of a shop. */

import { spawnSync } from 'node:child_process'
import { CliError } from '#cli/errors.ts'
import { getCaller, progress } from './caller.ts'
import { ensureSecrets, getNode, newRecord, readRecord, withMoreNodes, writeRecord } from './directory.ts'
import type { Options } from './options.ts'
import { checkPorts } from './ports.ts'
import { findSoukEntry } from './start.ts'

/**
 * Restores the backup `source` into the first node of a new local cluster. The result is a test copy of the
 * shop, with its own secrets.
 * @throws CliError if the directory has a cluster, a port is taken, or the restore fails.
 */
export async function createCopy(directory: string, options: Options, source: string): Promise<void> {
  if (readRecord(directory) !== null)
    throw new CliError(`${directory} has a cluster; pass another --data, or delete it with --fresh`)
  const record = withMoreNodes(newRecord({ ...options, sample: false }), 1)
  // Check the ports first, because a saved base port can't be changed.
  await checkPorts(directory, record, [getNode(directory, record, 1)])
  const flags = ['--data', getNode(directory, record, 1).directory, '--copy', '--yes', '--json']
  const souk = [...getCaller().runtimeFlags, findSoukEntry(process.env)]
  progress(`copying ${source}`)
  const { status, stdout } = spawnSync(
    process.execPath,
    [...souk, 'restore', ...flags, ...options.restoreArguments, '--', source],
    { stdio: ['ignore', 'pipe', 'inherit'], encoding: 'utf8', maxBuffer: Infinity },
  )
  if (status !== 0) throw new CliError(`${source} was not copied`)
  const { facts, currency } = JSON.parse(stdout) as { facts: string[]; currency: string }
  writeRecord(directory, { ...record, currency, initialised: true })
  ensureSecrets(directory, [])
  for (const fact of facts) if (!fact.startsWith('start this node')) progress(`  ${fact}`)
}
