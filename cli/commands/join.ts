import { text } from 'node:stream/consumers'
import { defineCommand } from '#cli/command.ts'
import { hostFlags, settingFlags } from '#cli/host/flags.ts'
import { openMachine } from '#cli/host/machine.ts'

/** `souk join`: adds this host to the cluster of an existing shop. */
export const command = defineCommand({
  summary: 'add this host to a shop',
  details:
    'It gets the secrets and settings from a member, checks this host, starts the service, ' +
    'and waits until it has all data.\n' +
    '`souk init` and `souk token create` print the TOKEN. With -, it is read from standard input.',
  examples: ['sudo souk join TOKEN', 'sudo souk join TOKEN --zone north'],
  operands: ['TOKEN'],
  flags: { ...hostFlags, ...settingFlags },
  async run({ operands: [token = ''], ...call }) {
    const machine = openMachine()
    const { join } = await import('#cli/host/join.ts')
    return await join(machine, token === '-' ? await text(process.stdin) : token, call)
  },
})
