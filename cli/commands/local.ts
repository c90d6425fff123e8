import { mapValues } from 'es-toolkit/object'
import { defineCommand } from '#cli/command.ts'
import { setCaller } from '#cli/local/caller.ts'
import { commandNames, flags, readUsage } from '#cli/local/options.ts'

/** `souk local`: the launcher, which runs a whole cluster on this machine. */
export const command = defineCommand({
  summary: 'run a cluster with a sample shop on this machine',
  examples: ['souk local up 3', 'souk local kill primary', 'souk local down'],
  operands: [`[${commandNames.join('|')}]`, '[NODE]'],
  flags: mapValues(flags, (flag) => ({ ...flag, help: '', typed: true }) as const),
  usage: readUsage,
  async run({ operands }) {
    const { runLauncher } = await import('#cli/local/launcher.ts')
    // The nodes get the flags of this process, because the flags differ between a checkout and a package.
    setCaller({ runtimeFlags: process.execArgv })
    await runLauncher(operands)
  },
})
