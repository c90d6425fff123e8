/** The program `souk`: finds the verb, runs it, and prints its answer or why there is none. */
import { readFileSync } from 'node:fs'
import { parseCommandLine, UsageError } from '../node/process/command-line.ts'
import { explain } from './failure.ts'
import { overview, verbHelp } from './help.ts'
import { print } from './terminal.ts'
import type { Verb } from './verb.ts'
import { listVariableWarnings, loadVerb, loadVerbs } from './verbs.ts'

function version(): string {
  const text = readFileSync(new URL('../package.json', import.meta.url), 'utf8')
  return (JSON.parse(text) as { version: string }).version
}

/** Throws UsageError. */
async function verbCalled(name: string): Promise<Verb> {
  const verb = await loadVerb(name)
  if (verb === null) throw new UsageError(`there is no verb ${name}`)
  return verb
}

async function help(name: string | undefined): Promise<string> {
  return name === undefined ? await overview() : verbHelp(name, await verbCalled(name))
}

async function runVerb(name: string, args: readonly string[]): Promise<void> {
  const verb = await verbCalled(name)
  for (const warning of await listVariableWarnings(process.env, verb.flags))
    process.stderr.write(`souk: ${warning}\n`)
  const call = parseCommandLine(verb, args, process.env)
  const answer = await verb.run({ ...call, verbs: loadVerbs })
  if (answer === undefined) return
  const isJson = 'json' in call.flags && call.flags.json === true
  process.exitCode = answer.exitCode ?? 0
  print(isJson ? JSON.stringify(answer.json) : answer.text)
}

async function main([name = 'help', ...args]: readonly string[]): Promise<void> {
  if (name === '--version') return print(version())
  const isHelp = ['help', '--help', '-h'].includes(name)
  if (isHelp) return print(await help(args[0]))
  if (args.some((arg) => arg === '--help' || arg === '-h')) return print(await help(name))
  await runVerb(name, args)
}

const args = process.argv.slice(2)
try {
  await main(args)
} catch (error) {
  const { text, exitCode } = explain(error)
  const [name = ''] = args
  const isVerb = (await loadVerb(name)) !== null
  const hint = error instanceof UsageError ? `\nsouk help${isVerb ? ` ${name}` : ''} says more` : ''
  process.stderr.write(`souk: ${text}${hint}\n`)
  process.exit(exitCode)
}
