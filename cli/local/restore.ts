/** `up --copy-of` and `up --restore`: create the first node of a local cluster from the backup of a shop. */

import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { CliError } from '#cli/errors.ts'
import { tryParseJson } from '#util/json.ts'
import { getCaller, progress } from './caller.ts'
import {
  ensureSecrets,
  getClusterFiles,
  getNode,
  newRecord,
  readRecord,
  withMoreNodes,
  writeRecord,
} from './directory.ts'
import type { Options } from './options.ts'
import { checkPorts } from './ports.ts'
import { findSoukEntry } from './start.ts'

type Backup = NonNullable<Options['backup']>

/** Runs `souk restore`. Returns null if that fails without a result, after it has printed why. */
function runRestore({ restoreArguments }: Options, { source }: Backup, flags: readonly string[]) {
  const souk = [...getCaller().runtimeFlags, findSoukEntry(process.env)]
  const { stdout } = spawnSync(
    process.execPath,
    [...souk, 'restore', '--json', ...flags, ...restoreArguments, '--', source],
    { stdio: ['ignore', 'pipe', 'inherit'], encoding: 'utf8', maxBuffer: Infinity },
  )
  const result = tryParseJson(stdout) as { facts?: string[]; currency: string } | undefined
  return result?.facts === undefined ? null : { facts: result.facts, currency: result.currency }
}

/**
 * Reads the backup without restoring it. Call it before `--fresh` deletes the shop that the backup replaces.
 * @throws CliError if it can't be read.
 */
export function checkBackup(options: Options, backup: Backup): void {
  if (runRestore(options, backup, []) === null)
    throw new CliError(`${backup.source} can't be restored, so nothing was deleted`)
}

/**
 * Restores a backup into the first node of a new local cluster. A copy of the shop gets its own secrets. The
 * live shop keeps those in the directory.
 * @throws CliError if the directory has a cluster, a port is taken, or the restore fails.
 */
export async function restoreCluster(directory: string, options: Options, backup: Backup): Promise<void> {
  if (readRecord(directory) !== null)
    throw new CliError(`${directory} has a cluster; pass another --data, or delete it with --fresh`)
  const record = withMoreNodes(newRecord({ ...options, sample: false }), 1)
  const node = getNode(directory, record, 1)
  // Check the ports first, because a saved base port can't be changed.
  await checkPorts(directory, record, [node])
  const { source, isCopy } = backup
  const { secret } = getClusterFiles(directory)
  const role = isCopy ? ['--copy'] : ['--take-over', ...(existsSync(secret) ? ['--secret-file', secret] : [])]
  progress(`${isCopy ? 'copying' : 'restoring'} ${source}`)
  const restored = runRestore(options, backup, ['--data', node.directory, '--yes', ...role])
  if (restored === null) throw new CliError(`${source} was not ${isCopy ? 'copied' : 'restored'}`)
  writeRecord(directory, { ...record, currency: restored.currency, initialised: true })
  ensureSecrets(directory, [])
  for (const fact of restored.facts) if (!fact.startsWith('start this node')) progress(`  ${fact}`)
}
