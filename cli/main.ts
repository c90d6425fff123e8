/** Entry point of the `souk` CLI: runs a command and prints its result or error. */

import { readFileSync } from 'node:fs'
import { parseCommandLine, toVariables, UsageError } from '#server/flags/command-line.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import type { CliCommand } from './command.ts'
import { formatVariableWarning, listUnknownVariables, loadCommand, loadCommands } from './commands.ts'
import { describeError, needsRoot } from './errors.ts'
import { formatOverview, formatCommandHelp } from './help.ts'
import { readCommandDefaults } from './host/settings-file.ts'
import { print } from './terminal.ts'

function version(): string {
  const text = readFileSync(new URL('../package.json', import.meta.url), 'utf8')
  return (JSON.parse(text) as { version: string }).version
}

async function requireCommand(name: string): Promise<CliCommand> {
  const command = await loadCommand(name)
  if (command === null) throw new UsageError(`unknown command ${name}`)
  return command
}

async function help(name: string | undefined): Promise<string> {
  return name === undefined ? await formatOverview() : formatCommandHelp(name, await requireCommand(name))
}

async function runCommand(name: string, args: readonly string[]): Promise<void> {
  const command = await requireCommand(name)
  const unknownVariables = await listUnknownVariables(process.env, command.flags)
  for (const variable of unknownVariables) process.stderr.write(`souk: ${formatVariableWarning(variable)}\n`)
  if (command.usage !== undefined) {
    await command.run({ flags: {}, operands: args, variables: {}, commands: loadCommands })
    return
  }
  // Use the installed service's settings as defaults, except for commands that configure a node (those with a
  // `--p2p` flag). A node started by hand must not inherit the service's backup bucket, for example.
  const environment = 'p2p' in command.flags ? process.env : { ...readCommandDefaults(), ...process.env }
  const call = parseCommandLine(command, args, environment)
  const { NODE_EXTRA_CA_CERTS } = process.env
  const variables = {
    ...toVariables(command.flags, args, environment),
    ...omitUndefined({ NODE_EXTRA_CA_CERTS }),
  }
  const result = await command.run({ ...call, variables, unknownVariables, commands: loadCommands })
  if (result === undefined) return
  const isJson = 'json' in call.flags && call.flags.json === true
  process.exitCode = result.exitCode ?? 0
  print(isJson ? JSON.stringify(result.json) : result.text)
}

async function main([name = 'help', ...args]: readonly string[]): Promise<void> {
  if (name === '--version') return print(version())
  const isHelp = ['help', '--help', '-h'].includes(name)
  if (isHelp) return print(await help(args[0]))
  if (args.some((arg) => arg === '--help' || arg === '-h')) return print(await help(name))
  await runCommand(name, args)
}

const args = process.argv.slice(2)
try {
  await main(args)
} catch (error) {
  const { text, exitCode } = describeError(error)
  const [name = ''] = args
  const isCommand = (await loadCommand(name)) !== null
  const hint = error instanceof UsageError ? `\nSee: souk help${isCommand ? ` ${name}` : ''}` : ''
  const sudo =
    name !== 'start' && process.getuid?.() !== 0 && needsRoot(text) ? '; run it as root, with sudo' : ''
  process.stderr.write(`souk: ${text}${sudo}${hint}\n`)
  process.exit(exitCode)
}
