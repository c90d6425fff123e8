/** `up --copy-of`: creates the first node of a local cluster from the backup of a shop. */

import { CliError } from '../../cli/errors.ts'
import { restoreFlags, s3Flags } from '../../node/process/backup-flags.ts'
import { parseCommandLine } from '../../node/process/command-line.ts'
import { ensureSecrets, getNode, newRecord, readRecord, withMoreNodes, writeRecord } from './directory.ts'
import type { Options } from './options.ts'
import { progress } from './progress.ts'

/**
 * Restores a copy into the first node of a new cluster, which gets its own secrets.
 * @throws CliError if the directory has a cluster, and like `souk restore`.
 */
export async function createCopy(directory: string, options: Options, source: string): Promise<void> {
  if (readRecord(directory) !== null)
    throw new CliError(`${directory} has a cluster; pass another --data, or delete it with --fresh`)
  const spec = { flags: { ...restoreFlags, ...s3Flags }, operands: [] }
  const { flags } = parseCommandLine(spec, [...options.restoreArguments, '--copy'], process.env)
  const { createRestorePorts, readCurrency, restoreFrom } = await import('../../node/main.ts')
  const record = withMoreNodes(newRecord({ ...options, sample: false }), 1)
  const data = getNode(directory, record, 1).directory
  ensureSecrets(directory, [])
  progress(`copying ${source}`)
  const facts = await restoreFrom(source, { ...flags, data, yes: true }, createRestorePorts())
  writeRecord(directory, { ...record, currency: readCurrency(data), initialised: true })
  for (const fact of facts) if (!fact.startsWith('start this node')) progress(`  ${fact}`)
}
