import { UsageError } from '../../node/process/command-line.ts'
import { ClusterClient, clusterFlags } from '../client.ts'
import { printFile, saveFile } from '../files.ts'
import { defineCommand } from '../command.ts'

const timeoutMs = 24 * 3_600_000
const paths = { catalog: '/api/admin/export', orders: '/api/admin/orders/export' } as const

/** `souk export`: downloads the catalog or all orders. */
export const command = defineCommand({
  summary: 'writes the catalog or all orders to a file',
  details: '`souk import` reads the catalog back. Orders are for your books.',
  examples: ['souk export > catalog.csv', 'souk export orders --format jsonl --to orders.jsonl'],
  operands: ['[catalog|orders]'],
  flags: {
    ...clusterFlags,
    format: { value: 'csv|jsonl', help: 'one JSON document a line, or CSV', fallback: 'csv' },
    to: {
      value: 'FILE',
      help: 'gets this name when it is whole (default: standard output)',
      optional: true,
    },
  },
  async run({ flags, operands: [what = 'catalog'] }) {
    if (flags.json && flags.to === null)
      throw new UsageError('--json needs --to FILE; for the contents as JSON, give --format jsonl')
    const client = ClusterClient.fromFlags(flags)
    // Checks that the server is a Souk node before sending it the token.
    await client.fetchStatus()
    const path = `${paths[what as keyof typeof paths]}?format=${flags.format}`
    const { headers, pieces } = await client.download(path, timeoutMs)
    const isStale = headers.has('souk-stale')
    if (isStale)
      process.stderr.write('souk: no majority of the voters answers, so the newest orders may be missing\n')
    if (flags.to === null) return await printFile(pieces)
    await saveFile(flags.to, pieces)
    return { json: { file: flags.to, stale: isStale }, text: `${flags.to} has the ${what}.` }
  },
})
