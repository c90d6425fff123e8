import { defineCommand } from '#cli/command.ts'
import { print } from '#cli/terminal.ts'
import { restoreFlags, s3Flags, takeoverFlags } from '#server/flags/backup-flags.ts'

/**
 * `souk recover`: reopens a shop from the data of one stopped node. It is for a cluster that has lost its
 * quorum for good, or that is on hold (it elects no primary, because its data is old or was last used on
 * other machines).
 */
export const command = defineCommand({
  summary: 'reopen a shop that is on hold or has lost its quorum for good, from one stopped node',
  details:
    'It compares this node with the shop’s backup, and adds the changes that only the bucket has.\n' +
    'It refuses while a member or the shop’s URL responds, or a primary still uses the backup.\n' +
    'Without --confirm, it only says whether this node needs a recovery, and explains the choices.',
  examples: ['souk recover --data /var/lib/souk'],
  operands: [],
  flags: {
    data: { value: 'DIR', help: 'data directory of the stopped node', required: true },
    confirm: {
      value: 'TEXT',
      help: 'confirm that the shop continues from this node’s data',
      typed: true,
    },
    'machine-id': { value: 'TEXT', help: 'the node’s --machine-id, if it has one' },
    copy: restoreFlags.copy,
    force: restoreFlags.force,
    ...takeoverFlags,
    ...s3Flags,
  },
  async run({ flags }) {
    const { recoverNode } = await import('#server/offline.ts')
    print((await recoverNode(flags)).trimEnd())
  },
})
