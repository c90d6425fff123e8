import { createReadStream } from 'node:fs'
import { text } from 'node:stream/consumers'
import { ClusterClient, clusterFlags } from '#cli/client.ts'
import { defineCommand } from '#cli/command.ts'
import { askToOverwrite, hasContent, printFile, saveFile } from '#cli/files.ts'
import { UsageError } from '#server/flags/command-line.ts'

const timeoutMs = 24 * 3_600_000
const paths = { catalog: '/api/admin/export', orders: '/api/admin/orders/export' } as const

/** Returns the title of a CSV file's first column, or the first key in JSON Lines. It tells exports apart. */
async function readFirstField(path: string): Promise<string | undefined> {
  return (await text(createReadStream(path, { end: 100 }))).split(/[,;:]/)[0]
}

/** `souk export`: downloads the catalog or all orders. */
export const command = defineCommand({
  summary: 'export the catalog or all orders',
  details: '`souk import` accepts an exported catalog. The order export is meant for accounting.',
  examples: ['souk export > catalog.csv', 'souk export orders --format jsonl --to orders.jsonl'],
  operands: ['[catalog|orders]'],
  flags: {
    ...clusterFlags,
    format: { value: 'csv|jsonl', help: 'CSV or JSON Lines', fallback: 'csv' },
    to: {
      value: 'FILE',
      help: 'write to FILE atomically (default: standard output)',
    },
    yes: { help: 'overwrite a FILE that is not an earlier export of the same kind', typed: true },
  },
  async run({ flags, operands: [what = 'catalog'] }) {
    if (flags.json && flags.to === null)
      throw new UsageError('--json needs --to FILE; to export JSON, pass --format jsonl')
    const { to } = flags
    const mustCompare = to !== null && hasContent(to) && !flags.yes
    const client = ClusterClient.fromFlags(flags)
    const path = `${paths[what as keyof typeof paths]}?format=${flags.format}`
    const { headers, pieces } = await client.download(path, timeoutMs)
    const isStale = headers.has('souk-stale')
    if (isStale) process.stderr.write('souk: there is no quorum, so the newest orders may be missing\n')
    if (to === null) return await printFile(pieces)
    await saveFile(to, pieces, async (partial) => {
      if (mustCompare && (await readFirstField(to)) !== (await readFirstField(partial)))
        throw askToOverwrite(to, `an export of the ${what} in this format`)
    })
    return { json: { file: to, stale: isStale }, text: `Exported the ${what} to ${to}.` }
  },
})
