import { defineCommand } from '#cli/command.ts'
import { hostFlags, settingFlags } from '#cli/host/flags.ts'
import { openMachine } from '#cli/host/machine.ts'
import { configureSocket } from '#cli/host/settings-file.ts'

/**
 * Handles signals so that they don't kill the command midway, which would leave the hosts with different
 * settings. Returns an `AbortSignal` that the first SIGINT or SIGTERM aborts.
 */
function deferSignals(): AbortSignal {
  const interruption = new AbortController()
  // Ignore SIGHUP and write errors, so that the command finishes even if its terminal closes.
  process.on('SIGHUP', () => undefined)
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => undefined)
  for (const name of ['SIGINT', 'SIGTERM'])
    process.once(name, () => {
      process.stderr.write(
        'Finishing the current host. Unless it is the last one, all hosts are then rolled back.\n',
      )
      interruption.abort()
    })
  return interruption.signal
}

/** `souk configure`: changes the settings of the shop's hosts. */
export const command = defineCommand({
  summary: 'change the settings of all hosts',
  details:
    'Each host in turn checks the flags, copies their files to /etc/souk, and reloads its node, or\n' +
    'restarts it once the cluster can do without it. If a node does not start, all hosts are rolled back.\n' +
    'Flags that describe one host, such as --zone, change only this host.\n' +
    'Flags that you leave out keep their values. An empty value removes a setting.',
  examples: [
    'sudo souk configure --smtp-url-file smtp-url --stripe-key-file stripe-key',
    'sudo souk configure --backup-to s3://bucket/shop --s3-endpoint https://s3.example ' +
      '--s3-credentials-file s3-credentials',
    'sudo souk configure --sync',
  ],
  operands: [],
  flags: {
    ...hostFlags,
    yes: { help: 'proceed even if a restart interrupts the shop, or a host can’t be changed', typed: true },
    local: { help: 'change only this host', typed: true },
    sync: { help: 'give all hosts the shared settings of this one', typed: true },
    receive: { help: 'for souk-configure@.service: apply a change from standard input', typed: true },
    ...settingFlags,
  },
  async run(call) {
    if (call.flags.receive) {
      const { receiveChange } = await import('#cli/host/receive.ts')
      const { state, lines } = await receiveChange(process.stdin, configureSocket, openMachine)
      return { json: { state }, text: [...lines, state].join('\n'), exitCode: Number(state !== 'done') }
    }
    const machine = openMachine()
    const { configure } = await import('#cli/host/configure.ts')
    return await configure(machine, { ...call, signal: deferSignals() })
  },
})
