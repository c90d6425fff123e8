/** Each verb describes itself: from that come its help, its command line and what a shell completes. */
import { spawnSync } from 'node:child_process'
import { describe, expect, test } from 'vitest'
import { bashScript, zshScript } from '../../command/completion.ts'
import { overview, verbHelp } from '../../command/help.ts'
import { listVariableWarnings, loadVerb, loadVerbs } from '../../command/verbs.ts'
import { parseCommandLine, UsageError } from '../../node/process/command-line.ts'
import { needs, program } from '../harness/requirements.ts'

const verbs = await loadVerbs()

describe.each([...verbs])('%s', (name, verb) => {
  test('shows examples that are right, and is in the list of all verbs', async () => {
    const examples = verb.examples.join('\n').replaceAll('\\\n', ' ').split('\n')
    for (const example of examples) {
      expect(example).toContain(`souk ${name}`)
      const [, words = ''] = new RegExp(`souk ${name}\\b([^>)]*)`).exec(example) ?? []
      expect(() => parseCommandLine(verb, words.split(/\s+/).filter(Boolean), {})).not.toThrow()
    }
    expect(verbHelp(name, verb)).toContain(examples[0]?.split('  ')[0])
    expect(await overview()).toContain(verb.summary)
  })
})

describe('a command line', () => {
  const drain = verbs.get('drain') as NonNullable<ReturnType<typeof verbs.get>>
  test.each([
    [[], 'NODE is missing'],
    [['n1', 'n2'], 'nobody asked for n2'],
    [['n1', '--wait', 'soon'], '--wait: a duration'],
    [['n1', '--url', 'n1:8080'], '--url: a URL'],
    [['n1', '--nonsense'], 'nonsense'],
  ])('%j is refused with a clear message', (args, message) => {
    expect(() => parseCommandLine(drain, args, {})).toThrow(UsageError)
    expect(() => parseCommandLine(drain, args, {})).toThrow(message)
  })

  test('variables that no command reads are reported, but not those that Kubernetes sets', async () => {
    const known = { SOUK_URL: 'http://n2:1', SOUK_CURRENCY: 'EUR', SOUK_KEY_FILE: 'key', HOME: '/' }
    const kubernetes = {
      SOUK_PORT: 'tcp://10.0.0.1:80',
      SOUK_SERVICE_HOST: '10.0.0.1',
      SOUK_PEERS_PORT_80_TCP_ADDR: '10.0.0.1',
    }
    const ignored = { SOUK_CURENCY: 'EUR', SOUK_YES: '1', SOUK_HTTP_PORT: '80' }
    const warnings = await listVariableWarnings({ ...known, ...kubernetes, ...ignored }, drain.flags)
    expect(warnings.map((warning) => warning.split(' ')[0])).toEqual(Object.keys(ignored))
  })

  test('the environment gives flags, but never agrees to anything', async () => {
    const remove = (await loadVerb('remove')) as typeof drain
    const environment = { SOUK_URL: 'http://n2:1', SOUK_WAIT: '1s', SOUK_YES: '1' }
    expect(parseCommandLine(remove, ['n1'], environment).flags).toMatchObject({
      url: 'http://n2:1',
      wait: 1_000,
      yes: false,
    })
  })

  test('words that are allowed are the only ones', async () => {
    const level = (await loadVerb('logs-level')) as typeof drain
    expect(() => parseCommandLine(level, ['n1', 'loud'], {})).toThrow(
      'loud is none of debug, info, warn, error',
    )
  })
})

/** The completions that bash offers for the last word. */
function offered(...words: string[]): string[] {
  // `souk completion nodes` stands for a cluster.
  const script = `${bashScript(verbs)}
souk() { echo n1 n2; }
COMP_WORDS=(souk "$@"); COMP_CWORD=$#; _souk; printf '%s\\n' "\${COMPREPLY[@]}"`
  const { stdout, stderr } = spawnSync('bash', ['-c', script, 'bash', ...words], { encoding: 'utf8' })
  expect(stderr).toBe('')
  return stdout.trim().split('\n')
}

describe('a shell completes', () => {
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
    [['import', 'package.j'], ['package.json']],
  ])('%j', (words, choices) => {
    expect(offered(...words)).toEqual(choices)
  })

  test('in zsh, too', needs(program('zsh')), () => {
    const script = `${zshScript(verbs)}\nwhence -w _souk`
    expect(spawnSync('zsh', ['-f', '-c', script], { encoding: 'utf8' }).stdout).toContain('_souk: function')
  })
})
