import { defineCommand } from '../command.ts'
import { hostFlags, settingFlags } from '../host/flags.ts'
import { openMachine } from '../host/machine.ts'

/** `souk configure`: changes the settings of this host. */
export const command = defineCommand({
  summary: 'change the settings of this host',
  details:
    'It checks the flags, copies their files to /etc/souk, and reloads the node, or restarts it when the others can spare it.\n' +
    'Flags that you leave out keep their values. An empty value removes a setting.',
  examples: [
    'sudo souk configure --smtp-url-file smtp-url --stripe-key-file stripe-key',
    'sudo souk configure --backup-to s3://bucket/shop --s3-endpoint https://s3.example --s3-credentials-file s3-credentials',
  ],
  operands: [],
  flags: { ...hostFlags, ...settingFlags },
  async run(call) {
    const machine = openMachine()
    return await (await import('../host/configure.ts')).configure(machine, call)
  },
})
