import { backupFlags, restoreFlags, s3Flags } from '../../node/process/backup-flags.ts'
import { UsageError, type FlagValues } from '../../node/process/command-line.ts'
import { ClusterClient, clusterFlags } from '../client.ts'
import { defineCommand, type CommandResult } from '../command.ts'
import { CliError } from '../errors.ts'
import { saveFile } from '../files.ts'

/** The timeout for downloading a backup: enough for 100 GB at 10 Mbit/s. */
const timeoutMs = 24 * 3_600_000

const verifyFlags = {
  'backup-to': { ...backupFlags['backup-to'], help: 'what `verify` checks if it is given nothing else' },
  cluster: restoreFlags.cluster,
  ...s3Flags,
} as const

async function verify(source: string | null, flags: FlagValues<typeof verifyFlags>): Promise<CommandResult> {
  if (source === null)
    throw new UsageError(
      'FILE_OR_URL is missing (or SOUK_BACKUP_TO); with sudo, it is this host’s --backup-to',
    )
  const { createRestorePorts, verifyRestorable } = await import('../../node/main.ts')
  const facts = await verifyRestorable(source, flags, createRestorePorts())
  const exitCode = Number(facts.some((fact) => fact.startsWith('incomplete:')))
  return { json: { file: source, facts }, text: [...facts, `${source} can be restored`].join('\n'), exitCode }
}

/** `souk backup`: downloads an online backup, or with `verify` proves that one can be restored. */
export const command = defineCommand({
  summary: 'take an online backup of the whole shop, or verify one',
  details:
    'FILE contains the catalog, images, orders, accounts and carts, so store it securely. It is verified and written atomically.\n' +
    '`souk restore FILE` lists its contents.\n' +
    '`souk backup verify [FILE_OR_URL]` checks every byte of a backup, and restores it into a temporary directory. It needs no running node.\n' +
    '`souk backup discard CLUSTER` lists the orders that only another cluster’s backups have, and with --yes deletes those backups.',
  examples: ['souk backup shop.backup', 'souk backup verify', 'souk backup verify s3://bucket/shop'],
  operands: ['FILE', '[FILE_OR_URL]'],
  flags: { ...clusterFlags, ...verifyFlags, yes: { help: 'let `discard` delete', typed: true } },
  async run({ flags, operands: [path = '', source] }) {
    if (path === 'verify') return await verify(source ?? flags.backupTo, flags)
    if (path === 'discard') {
      const { createRestorePorts, discardTimeline } = await import('../../node/main.ts')
      const facts = await discardTimeline(source ?? '', flags, createRestorePorts())
      return { json: { facts }, text: facts.join('\n') }
    }
    if (source !== undefined) throw new UsageError(`unexpected argument: ${source}`)
    if (path.startsWith('s3:'))
      throw new UsageError('only nodes write to a bucket; start them with --backup-to')
    const client = ClusterClient.fromFlags(flags)
    const { pieces } = await client.download('/api/admin/backup', timeoutMs)
    const { createRestorePorts, restoreFile } = await import('../../node/main.ts')
    let facts: string[] = []
    await saveFile(path, pieces, (partial) => {
      facts = restoreFile(partial, null, createRestorePorts())
    })
    const gap = facts.find((fact) => fact.startsWith('incomplete:'))
    if (gap !== undefined)
      throw new CliError(`${path} was written and can be restored, but is ${gap}; see souk status`)
    return { json: { file: path, facts }, text: facts.join('\n') }
  },
})
