import { statSync } from 'node:fs'
import { ClusterClient, clusterFlags, timeFlag } from '#cli/client.ts'
import { defineCommand, type CommandResult } from '#cli/command.ts'
import { CliError } from '#cli/errors.ts'
import { askToOverwrite, hasContent, saveFile } from '#cli/files.ts'
import { findStaleness } from '#cli/stale-backup.ts'
import { readBackupKey } from '#server/backup/backup-key.ts'
import { isRecoveryFile } from '#server/backup/recovery-file.ts'
import { backupFlags, restoreFlags, s3Flags } from '#server/flags/backup-flags.ts'
import { UsageError, type FlagValues } from '#server/flags/command-line.ts'
import { hourMs } from '#util/durations.ts'

/** The timeout for downloading a backup: enough for 100 GB at 10 Mbit/s. */
const timeoutMs = 24 * 3_600_000

const flagTable = {
  ...clusterFlags,
  'backup-to': {
    ...backupFlags['backup-to'],
    help: 'the backup location that `verify` checks if FILE_OR_URL is omitted',
  },
  'backup-every': {
    ...backupFlags['backup-every'],
    help: 'how often the nodes take a backup (default 1h)',
  },
  'max-age': timeFlag(
    '`verify` fails if the newest state is older (default: twice --backup-every; none ' +
      'for a file, or for a bucket that a node confirms)',
  ),
  cluster: restoreFlags.cluster,
  ...s3Flags,
  yes: {
    help: 'overwrite a FILE that is not a backup, or confirm that `discard` deletes the backups',
    typed: true,
  },
} as const

async function verify(source: string | null, flags: FlagValues<typeof flagTable>): Promise<CommandResult> {
  if (source === null)
    throw new UsageError(
      'FILE_OR_URL is missing; pass it, set SOUK_BACKUP_TO, or use sudo to check this host’s --backup-to',
    )
  const { createRestorePorts, verifyRestorable } = await import('#server/offline.ts')
  // If the source is a bucket or a directory, fetch the node's backup status before reading the source. In
  // this order, every upload that the node reports is also in the source's listing, so the two can be
  // compared.
  const isBucket =
    source.startsWith('s3:') ||
    isRecoveryFile(source) ||
    statSync(source, { throwIfNoEntry: false })?.isDirectory()
  const view = isBucket ? await ClusterClient.fromFlags(flags).tryFetchStatus() : null
  const ports = createRestorePorts()
  const { facts, ...date } = await verifyRestorable(source, flags, ports)
  const stale = findStaleness(date, {
    nowMs: ports.nowMs,
    everyMs: flags.backupEvery ?? hourMs,
    ageMsMax: flags.maxAge,
    status: view?.backup ?? null,
  })
  const flaws = [
    facts.some((fact) => fact.startsWith('incomplete:')) && 'is incomplete',
    stale && `is stale: ${stale}`,
  ].filter((flaw) => typeof flaw === 'string')
  const verdict = `${source} can be restored${flaws.length === 0 ? '' : `, but ${flaws.join(' and ')}`}`
  return {
    json: { file: source, facts, stale },
    text: [...facts, verdict].join('\n'),
    exitCode: Number(flaws.length > 0),
  }
}

/** `souk backup`: downloads an online backup, or with `verify` proves that one can be restored. */
export const command = defineCommand({
  summary: 'take an online backup of the whole shop, or verify one',
  details:
    'FILE contains the catalog, images, orders, accounts and carts, so store it securely. ' +
    'It is verified and written atomically.\n' +
    '`souk restore FILE` lists its contents.\n' +
    '`souk backup verify [FILE_OR_URL]` checks every byte of a backup, and restores it ' +
    'into a temporary directory. It needs no running node.\n' +
    'It exits with 1 if the backup is damaged, incomplete or stale.\n' +
    '`souk backup discard CLUSTER` lists the orders that only another cluster’s ' +
    'backups have, and with --yes deletes those backups.',
  examples: ['souk backup shop.backup', 'souk backup verify', 'souk backup verify s3://bucket/shop'],
  operands: ['FILE', '[FILE_OR_URL]'],
  flags: flagTable,
  async run({ flags, operands: [path = '', source] }) {
    if (path === 'verify') return await verify(source ?? flags.backupTo, flags)
    if (path === 'discard') {
      const { createRestorePorts, discardHistory } = await import('#server/offline.ts')
      const view = await ClusterClient.fromFlags(flags).tryFetchStatus()
      const health = view?.condition.troubles.map(({ sentence }) => sentence).join(' ') ?? null
      const facts = await discardHistory(source ?? '', { ...flags, health }, createRestorePorts())
      return { json: { facts }, text: facts.join('\n') }
    }
    if (source !== undefined) throw new UsageError(`unexpected argument: ${source}`)
    if (path.startsWith('s3:'))
      throw new UsageError('only nodes write to a bucket; start them with --backup-to')
    const key = readBackupKey(flags.backupKeyFile)
    const { createRestorePorts, isBackupFile, restoreFile } = await import('#server/offline.ts')
    if (hasContent(path) && !flags.yes && !(await isBackupFile(path, key)))
      throw askToOverwrite(path, key === null ? 'an unencrypted backup' : 'a backup that this key opens')
    const client = ClusterClient.fromFlags(flags)
    const { pieces } = await client.download('/api/admin/backup', timeoutMs)
    let facts: string[] = []
    await saveFile(path, key?.encrypt(pieces) ?? pieces, async (partial) => {
      facts = (await restoreFile(partial, null, createRestorePorts(), key)).facts
    })
    if (key !== null) facts.push('it is encrypted: a restore on another host needs the recovery file too')
    const gap = facts.find((fact) => fact.startsWith('incomplete:'))
    if (gap !== undefined)
      throw new CliError(`${path} was written and can be restored, but is ${gap}; see souk status`)
    return { json: { file: path, facts }, text: facts.join('\n') }
  },
})
