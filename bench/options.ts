import { formatFlagHelp, splitCommandLine, UsageError, type FlagTable } from '../node/process/command-line.ts'
import { scenarios } from './scenarios.ts'

const flags = {
  against: { value: 'COMMIT', help: 'the commit to compare with, or a directory that holds another Souk' },
  'print-only': { help: 'leave docs/measurements.md unchanged' },
  quick: { help: 'only check that the scenarios work: meaningless figures, no aims, and --print-only' },
  help: { help: 'print this help', short: 'h' },
} as const satisfies FlagTable

const names = [...scenarios.keys()]

/** The help text of `npm run bench`. */
export const usage = `usage: npm run bench -- --against COMMIT [SCENARIO…]

Measures this tree and another side by side, and updates the tables of docs/measurements.md.
Scenarios (default all): ${names.join(', ')}

${formatFlagHelp(flags).join('\n')}

Exit codes: 0 success, 1 a scenario failed or missed an aim, 2 usage error.`

/** The parsed command line. */
export type Options = {
  readonly against: string
  readonly names: readonly string[]
  readonly isQuick: boolean
  readonly writesReport: boolean
}

/** Parses the arguments. Returns null if they ask for help. @throws UsageError */
export function parseOptions(args: readonly string[]): Options | null {
  const { values, positionals } = splitCommandLine(flags, args)
  if (values.help === true) return null
  const unknown = positionals.find((name) => !names.includes(name))
  if (unknown !== undefined)
    throw new UsageError(`unknown scenario ${unknown}; there are ${names.join(', ')}`)
  const { against = '', quick = false } = values
  if (against === '') throw new UsageError('--against COMMIT is missing; HEAD measures uncommitted changes')
  return {
    against,
    names: names.filter((name) => positionals.length === 0 || positionals.includes(name)),
    isQuick: quick,
    writesReport: !quick && values['print-only'] !== true,
  }
}
