import { formatFlagHelp, splitCommandLine, UsageError, type FlagTable } from '#server/flags/command-line.ts'
import { phases } from './large/phases.ts'
import type { LargeOptions } from './large/run.ts'
import { scenarios } from './scenarios.ts'

const flags = {
  against: {
    value: 'COMMIT',
    help: 'compare with a commit, or with a directory that holds another Souk; implies --print-only',
  },
  checkout: { help: 'measure the sources instead of the packaged bundle; implies --print-only' },
  'print-only': { help: 'leave the documents unchanged' },
  quick: { help: 'only check that the scenarios work: meaningless figures, no aims, and --print-only' },
  orders: { value: 'N', help: 'with large: the size of the shop (default 1000000)' },
  phases: { value: 'A,B', help: 'with large: run only these phases; implies --print-only' },
  limit: { value: 'SECONDS', help: 'with large: how long to observe slow work (default 15; a backup: 4 ×)' },
  profile: { help: 'with large: print the call stacks of the longest turns; implies --print-only' },
  help: { help: 'print this help', short: 'h' },
} as const satisfies FlagTable

const names = [...scenarios.keys()]

/** The help text of `npm run bench`. */
export const usage = `usage: npm run bench -- [--against COMMIT] [SCENARIO…]
       npm run bench -- large
       npm run bench -- endurance

Measures this tree, and updates the tables in bench/README.md, README.md and the capacity guide.
Scenarios (default all): ${names.join(', ')}

large measures only this tree, on a shop with a million orders.
Its phases: ${Object.keys(phases).join(', ')}

endurance measures only this tree, through 13 simulated weeks.

${formatFlagHelp(flags).join('\n')}

Exit codes: 0 success, 1 a scenario failed or missed an aim, 2 usage error.`

/** The parsed command line. */
export type Options = {
  /** Null if only this tree is measured. */
  readonly against: string | null
  readonly usesCheckout: boolean
  readonly names: readonly string[]
  readonly isQuick: boolean
  readonly writesReport: boolean
  /** Set if `large` runs instead of the scenarios. */
  readonly large?: LargeOptions
}

type Values = ReturnType<typeof splitCommandLine<typeof flags>>['values']

function parseCount(flag: string, text: string, min: number): number {
  if (!/^\d{1,9}$/.test(text) || Number(text) < min)
    throw new UsageError(`--${flag} must be a whole number from ${min}`)
  return Number(text)
}

function parseLarge(values: Values): Options {
  const { quick = false, profile = false } = values
  const { orders = quick ? '2000' : '1000000', limit = quick ? '6' : '15' } = values
  const chosen = values.phases?.split(',') ?? Object.keys(phases)
  const unknown = chosen.find((name) => !Object.hasOwn(phases, name))
  if (unknown !== undefined) throw new UsageError(`unknown phase ${unknown}`)
  for (const name of chosen) {
    const needs = phases[name]?.needs
    if (needs !== undefined && !chosen.includes(needs))
      throw new UsageError(`the phase ${name} needs ${needs}`)
  }
  const isWhole = !quick && !profile && values.phases === undefined
  const limitMs = 1_000 * parseCount('limit', limit, 1)
  const large = { orders: parseCount('orders', orders, 1_000), phases: chosen, limitMs, isProfiled: profile }
  return {
    against: null,
    usesCheckout: true,
    names: [],
    isQuick: quick,
    writesReport: isWhole && values['print-only'] !== true,
    large,
  }
}

/**
 * Parses the arguments. Returns null if they ask for help.
 * @throws UsageError
 */
export function parseOptions(args: readonly string[]): Options | null {
  const { values, positionals } = splitCommandLine(flags, args)
  if (values.help === true) return null
  if (positionals.includes('large')) {
    if (positionals.length > 1 || values.against !== undefined)
      throw new UsageError('large runs alone, without --against')
    return parseLarge(values)
  }
  const misplaced = (['orders', 'phases', 'limit', 'profile'] as const).find(
    (flag) => values[flag] !== undefined,
  )
  if (misplaced !== undefined) throw new UsageError(`--${misplaced} is only valid with large`)
  const isEndurance = positionals.includes('endurance')
  if (isEndurance && (positionals.length > 1 || values.against !== undefined || values.checkout === true))
    throw new UsageError('endurance runs alone, without --against and --checkout')
  const unknown = positionals.find((name) => !isEndurance && !names.includes(name))
  if (unknown !== undefined)
    throw new UsageError(`unknown scenario ${unknown}; there are ${names.join(', ')}`)
  const { against = null, checkout = false, quick = false } = values
  if (against === '') throw new UsageError('--against needs a commit or a directory')
  return {
    against,
    usesCheckout: checkout,
    names: isEndurance
      ? positionals
      : names.filter((name) => positionals.length === 0 || positionals.includes(name)),
    isQuick: quick,
    writesReport: !quick && !checkout && against === null && values['print-only'] !== true,
  }
}
