import { defineCommand } from '#cli/command.ts'
import { hostFlags, settingFlags } from '#cli/host/flags.ts'
import { openMachine } from '#cli/host/machine.ts'
import { restoreFlags } from '#server/flags/backup-flags.ts'
import { domainName } from '#server/flags/https-flags.ts'

/** `souk init`: sets up the first host of a shop. */
export const command = defineCommand({
  summary: 'set up the first host of a new or restored shop',
  details:
    'It checks this host, creates the secrets and settings, starts the service, ' +
    'and prints the command with which other hosts join.\n' +
    'Getting a certificate accepts the terms of the certificate authority. ' +
    'It is safe to repeat the command: it never replaces an existing shop.',
  examples: [
    'sudo souk init --domain shop.example --currency EUR',
    'sudo souk init --domain copy.example --restore recovery-file --copy',
    'sudo souk init --domain shop.example --restore recovery-file --take-over',
  ],
  operands: [],
  flags: {
    domain: {
      value: 'NAME',
      help: 'the shop’s name in DNS',
      schema: domainName,
      required: true,
      typed: true,
    },
    restore: {
      value: 'FILE_OR_URL',
      help: 'recovery file, backup file or s3:// URL to start from',
      typed: true,
    },
    'recovery-file': {
      value: 'FILE',
      help: 'the recovery file with the key and the settings, if --restore names a backup',
      typed: true,
    },
    ...restoreFlags,
    ...hostFlags,
    ...settingFlags,
  },
  async run(call) {
    const machine = openMachine()
    return await (await import('#cli/host/init.ts')).init(machine, call)
  },
})
