import { defineCommand } from '#cli/command.ts'
import { inheritOwner } from '#cli/host/ownership.ts'
import { restoreFlags, s3Flags, takeoverFlags } from '#server/flags/backup-flags.ts'

/** `souk restore`: inspects a backup, or restores it as the first node of a new cluster. */
export const command = defineCommand({
  summary: 'inspect a backup, or restore it as a new cluster',
  details:
    'With --data, it creates the first node of a new cluster. With --copy, that is a test copy.\n' +
    'With --take-over instead, it becomes the live shop, and the old cluster stops permanently.\n' +
    'A takeover refuses while the old shop still runs, unless you add --force.\n' +
    'Start that node as usual, and all others with empty data directories.\n' +
    'With --to, it lists the orders that would be lost, and changes nothing without --yes.',
  examples: [
    'souk restore shop.backup',
    'souk restore shop.backup --data /var/lib/souk --copy',
    'souk restore s3://bucket/shop --to 2027-01-31T14:05:00Z --data /var/lib/souk --take-over',
  ],
  operands: ['FILE_OR_URL'],
  flags: {
    data: { value: 'DIR', help: 'empty data directory for the first node', typed: true },
    ...restoreFlags,
    yes: { help: 'confirm that all changes after --to are lost', typed: true },
    ...takeoverFlags,
    ...s3Flags,
    json: { help: 'print JSON' },
  },
  async run({ flags, operands: [source = ''] }) {
    const { createRestorePorts, readCurrency, restoreFrom } = await import('#server/offline.ts')
    const facts = await restoreFrom(source, flags, createRestorePorts())
    const currency = flags.data && readCurrency(flags.data)
    if (flags.data !== null) inheritOwner(flags.data)
    // An incomplete backup gives exit code 1 only when it is inspected (no `--data`). With `--data`, the
    // restore has succeeded, so the exit code is 0.
    const isFaulty = flags.data === null && facts.some((fact) => fact.startsWith('incomplete:'))
    return { json: { file: source, facts, currency }, text: facts.join('\n'), exitCode: Number(isFaulty) }
  },
})
