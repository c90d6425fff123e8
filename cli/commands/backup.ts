import { ClusterClient, clusterFlags } from '../client.ts'
import { defineCommand } from '../command.ts'
import { CliError } from '../errors.ts'
import { saveFile } from '../files.ts'

/** The timeout for downloading a backup: enough for 100 GB at 10 Mbit/s. */
const timeoutMs = 24 * 3_600_000

/** `souk backup`: downloads and verifies an online backup. */
export const command = defineCommand({
  summary: 'take an online backup of the whole shop',
  details:
    'FILE contains the catalog, images, orders, accounts and carts, so store it securely. It is verified and written atomically.\n' +
    '`souk restore FILE` lists its contents.',
  examples: ['souk backup shop.backup'],
  operands: ['FILE'],
  flags: clusterFlags,
  async run({ flags, operands: [path = ''] }) {
    const client = ClusterClient.fromFlags(flags)
    const { pieces } = await client.download('/api/admin/backup', timeoutMs)
    const { restoreBackup } = await import('../../node/main.ts')
    let facts: string[] = []
    await saveFile(path, pieces, (partial) => {
      facts = restoreBackup(partial, null)
    })
    const gap = facts.find((fact) => fact.startsWith('incomplete:'))
    if (gap !== undefined)
      throw new CliError(`${path} was written and can be restored, but is ${gap}; see souk status`)
    return { json: { file: path, facts }, text: facts.join('\n') }
  },
})
