/** Help, argument parsing and shell completion, all derived from the command definitions. */

import { spawnSync } from 'node:child_process'
import { describe, expect, test } from 'vitest'
import { listUnknownVariables, loadCommand, loadCommands } from '#cli/commands.ts'
import { bashScript, zshScript } from '#cli/completion.ts'
import { formatOverview, formatCommandHelp } from '#cli/help.ts'
import { parseCommandLine, UsageError } from '#server/flags/command-line.ts'
import { needs, program } from '#test/harness/requirements.ts'

const commands = await loadCommands()

describe.each([...commands])('%s', (name, command) => {
  test('the command has valid examples and is listed in `souk help`', async () => {
    const examples = command.examples.join('\n').replaceAll('\\\n', ' ').split('\n')
    for (const example of examples) {
      expect(example).toContain(`souk ${name}`)
      const [, words = ''] = new RegExp(`souk ${name}\\b([^>)]*)`).exec(example) ?? []
      expect(() => parseCommandLine(command, words.split(/\s+/).filter(Boolean), {})).not.toThrow()
    }
    expect(formatCommandHelp(name, command)).toContain(examples[0]?.split('  ')[0])
    expect(await formatOverview()).toContain(command.summary)
  })

  test('the command’s help shows a harmless example before any that can’t be undone', () => {
    expect(command.examples[0]).not.toMatch(/--(yes|confirm|revoke)/)
    expect(/--copy|--take-over/.exec(command.examples.join())?.[0]).not.toBe('--take-over')
    expect(/--copy|--take-over/.exec(formatCommandHelp(name, command))?.[0]).not.toBe('--take-over')
  })
})

describe('a command line', () => {
  const drain = commands.get('drain') as NonNullable<ReturnType<typeof commands.get>>
  test.each([
    [[], 'NODE is missing'],
    [['n1', 'n2'], 'unexpected argument: n2'],
    [['n1', '--wait', 'soon'], '--wait: a duration'],
    [['n1', '--url', 'n1:8080'], '--url: a URL'],
    [['n1', '--nonsense'], 'nonsense'],
  ])('the command line %j is refused with a clear message', (args, message) => {
    expect(() => parseCommandLine(drain, args, {})).toThrow(UsageError)
    expect(() => parseCommandLine(drain, args, {})).toThrow(message)
  })

  test('SOUK_* variables that no command reads are reported, except those that Kubernetes sets', async () => {
    const known = { SOUK_URL: 'http://n2:1', SOUK_CURRENCY: 'EUR', HOME: '/' }
    const kubernetes = {
      SOUK_PORT: 'tcp://10.0.0.1:80',
      SOUK_SERVICE_HOST: '10.0.0.1',
      SOUK_PEERS_PORT_80_TCP_ADDR: '10.0.0.1',
    }
    const ignored = { SOUK_CURENCY: 'EUR', SOUK_YES: '1', SOUK_HTTP_PORT: '80' }
    const names = await listUnknownVariables({ ...known, ...kubernetes, ...ignored }, drain.flags)
    expect(names).toEqual(Object.keys(ignored))
  })

  test('environment variables can set flags, except confirmation flags such as --yes', async () => {
    const remove = (await loadCommand('remove')) as typeof drain
    const environment = { SOUK_URL: 'http://n2:1', SOUK_WAIT: '1s', SOUK_YES: '1' }
    expect(parseCommandLine(remove, ['n1'], environment).flags).toMatchObject({
      url: 'http://n2:1',
      wait: 1_000,
      yes: false,
    })
  })

  test('a value that is not among the allowed choices is rejected', async () => {
    const level = (await loadCommand('log-level')) as typeof drain
    expect(() => parseCommandLine(level, ['n1', 'loud'], {})).toThrow(
      'loud is none of debug, info, warn, error',
    )
  })
})

/** Returns the completions that bash offers for the last word. */
function complete(...words: string[]): string[] {
  // Stubs `souk completion nodes`.
  const script = `${bashScript(commands)}
souk() { echo n1 n2; }
COMP_WORDS=(souk "$@"); COMP_CWORD=$#; _souk; printf '%s\\n' "\${COMPREPLY[@]}"`
  const { stdout, stderr } = spawnSync('bash', ['-c', script, 'bash', ...words], { encoding: 'utf8' })
  expect(stderr).toBe('')
  return stdout.trim().split('\n')
}

describe('shell completion', () => {
  test.each([
    [['dr'], ['drain']],
    [
      ['drain', ''],
      ['n1', 'n2'],
    ],
    [
      ['drain', '--wait', '5m', 'n'],
      ['n1', 'n2'],
    ],
    [
      ['drain', 'n1', '--u'],
      ['--url', '--undo'],
    ],
    [['log-level', 'n1', 'd'], ['debug']],
    [
      ['export', '--format', ''],
      ['csv', 'jsonl'],
    ],
    [['export', 'o'], ['orders']],
    [['help', 'ev'], ['events']],
    [['local', '--data', 'd', 'ki'], ['kill']],
    [['local', 'kill', 'n2'], ['n2']],
    [['local', 'up', '--no'], ['--no-sample']],
    [['import', 'package.j'], ['package.json']],
  ])('shell completion offers the expected choices for the words %j', (words, choices) => {
    expect(complete(...words)).toEqual(choices)
  })

  test('shell completion works in zsh', needs(program('zsh')), () => {
    const script = `${zshScript(commands)}\nwhence -w _souk`
    expect(spawnSync('zsh', ['-f', '-c', script], { encoding: 'utf8' }).stdout).toContain('_souk: function')
  })
})
