/** Declarative command-line parsing. One flag table drives the parser, the help text and shell completion. */

import { readFileSync } from 'node:fs'
import { parseArgs } from 'node:util'
import type { z } from 'zod'
import { getErrorMessage } from '#util/errors.ts'

/** An invalid command line. The message is meant for the user. */
export class UsageError extends Error {
  override readonly name = 'UsageError'
}

type Flag = {
  readonly help: string
  /**
   * Help placeholder for the value, absent for a boolean. `csv|jsonl` limits the choices; `URL[,…]` allows
   * several.
   */
  readonly value?: string
  readonly schema?: z.ZodType
  readonly fallback?: string
  /** The flag must be given. Any other flag without a `fallback` is null if it is omitted. */
  readonly required?: boolean
  /** The short option's letter: `f` for `-f`. */
  readonly short?: string
  /** The flag must be typed on the command line: it has no environment variable. */
  readonly typed?: true
}
/** Flag definitions by long name. */
export type FlagTable = Readonly<Record<string, Flag>>

type CamelCase<Name extends string> = Name extends `${infer First}-${infer Rest}`
  ? `${First}${Capitalize<CamelCase<Rest>>}`
  : Name
type ChoiceOf<Label extends string> = Label extends `${infer First}|${infer Rest}`
  ? First | (Rest extends `${string}|${string}` ? ChoiceOf<Rest> : Rest)
  : string
type ValueOf<F extends Flag> = F extends { readonly value: infer Label extends string }
  ? | (F extends { readonly schema: infer Schema extends z.ZodType } ? z.output<Schema> : ChoiceOf<Label>)
    | (F extends { readonly required: true } | { readonly fallback: string } ? never : null)
  : boolean
/** The parsed values of a flag table, with camelCase keys. An omitted optional flag is null. */
export type FlagValues<Table extends FlagTable> = {
  readonly [Name in keyof Table & string as CamelCase<Name>]: ValueOf<Table[Name]>
}

type CommandLine<Table extends FlagTable> = {
  readonly flags: Table
  /**
   * Positional arguments: `NODE` is required, `[NODE]` is optional, and `debug|info` restricts the choices.
   */
  readonly operands: readonly string[]
}

/** Unparsed flags, by the names of their environment variables. An empty value stands for the default. */
export type Variables = Readonly<Record<string, string>>

/** Returns a flag's environment variable: `cart-acks` → `SOUK_CART_ACKS`. */
export function environmentName(flag: string): string {
  return `SOUK_${flag.toUpperCase().replaceAll('-', '_')}`
}

/** Returns a flag's key in `FlagValues`: `cart-acks` → `cartAcks`. */
export function toCamelCase(flag: string): string {
  return flag.replace(/-(\w)/g, (_, letter: string) => letter.toUpperCase())
}

/**
 * `SOUK_*` variables that are not flags: used by tests, or set by Kubernetes for a `souk…`
 * service.
 */
const foreignVariable =
  /^SOUK_(TEST_\w+|ENTRY|KILLS|CHROMIUM|SHOTS|LATENCY_MS|(\w+_)?(SERVICE_(HOST|PORT)|PORT_\d+_)\w*)$/

/** Returns the `SOUK_*` variables that set none of the flags in `tables`, and so have no effect. */
export function findUnknownVariables(environment: NodeJS.ProcessEnv, tables: readonly FlagTable[]): string[] {
  const flags = tables.flatMap((table) => Object.entries(table)).filter(([, { typed }]) => typed !== true)
  const known = new Set(flags.map(([name]) => environmentName(name)))
  return Object.entries(environment)
    .filter(([name]) => name.startsWith('SOUK_') && !known.has(name) && !foreignVariable.test(name))
    .filter(([name, value]) => !(name.endsWith('_PORT') && value?.startsWith('tcp://') === true))
    .map(([name]) => name)
}

/** Returns the choices of a placeholder such as `csv|jsonl`, or null if any value is allowed. */
export function parseChoices(value: string): readonly string[] | null {
  const words = value.replace(/^\[(.*)\]$/, '$1').split('|')
  return words.length > 1 ? words : null
}

/**
 * Parses and validates flags and operands. Arguments take precedence over environment variables.
 * @throws UsageError
 */
export function parseCommandLine<Table extends FlagTable>(
  { flags, operands }: CommandLine<Table>,
  args: readonly string[],
  environment: NodeJS.ProcessEnv,
): { readonly flags: FlagValues<Table>; readonly operands: readonly string[] } {
  const { values, positionals } = splitCommandLine<FlagTable>(flags, args)
  checkOperands(operands, positionals)
  const read = Object.entries(flags).map(([name, flag]) => {
    const fromEnvironment = flag.typed ? undefined : environment[environmentName(name)]
    const value =
      flag.value === undefined
        ? parseBoolean(name, values[name], fromEnvironment)
        : readValue(name, flag, values[name] ?? fromEnvironment)
    return [toCamelCase(name), value]
  })
  return { flags: Object.fromEntries(read) as FlagValues<Table>, operands: positionals }
}

/**
 * Returns the flags that the arguments or the environment set, without defaults and `typed` flags.
 * @throws UsageError
 */
export function toVariables(
  flags: FlagTable,
  args: readonly string[],
  environment: NodeJS.ProcessEnv,
): Variables {
  const { values } = splitCommandLine<FlagTable>(flags, args)
  const given = Object.entries(flags).flatMap(([name, { typed }]) => {
    const value = values[name] ?? environment[environmentName(name)]
    return value === undefined || typed === true
      ? []
      : [[environmentName(name), String(value || '')] as const]
  })
  return Object.fromEntries(given)
}

type RawValue = string | boolean | undefined
type FlagSyntax = { readonly [name: string]: Partial<Flag> }
type RawFlags<Table extends FlagSyntax> = {
  readonly [Name in keyof Table]?: Table[Name] extends { readonly value: string } ? string : boolean
}

/**
 * Separates flags from operands without validating their values. A boolean with an empty value is false.
 * @throws UsageError
 */
export function splitCommandLine<Table extends FlagSyntax>(
  flags: Table,
  args: readonly string[],
): { readonly values: RawFlags<Table>; readonly positionals: readonly string[] } {
  const options = Object.entries(flags).map(([name, { value, short }]) => {
    const type = value === undefined ? ('boolean' as const) : ('string' as const)
    const multiple = value?.endsWith('[,…]') === true
    return [name, short === undefined ? { type, multiple } : { type, multiple, short }] as const
  })
  const cleared = Object.keys(flags).filter((name) => !flags[name]!.value && args.includes(`--${name}=`))
  try {
    const parsed = parseArgs({
      args: args.filter((arg) => !cleared.some((name) => arg === `--${name}=`)),
      allowPositionals: true,
      options: Object.fromEntries(options),
    })
    const values = Object.entries(parsed.values).map(([name, value]) => [
      name,
      Array.isArray(value) ? value.join(',') : value,
    ])
    values.push(...cleared.map((name) => [name, false]))
    return { values: Object.fromEntries(values) as RawFlags<Table>, positionals: parsed.positionals }
  } catch (error) {
    // Keep the first sentence only, dropping Node's advice about arguments that begin with a dash.
    const [what = ''] = getErrorMessage(error).split(/\. |\.?\n/)
    throw new UsageError(what, { cause: error })
  }
}

function checkOperands(wanted: readonly string[], given: readonly string[]): void {
  const extra = given.slice(wanted.length)
  if (extra.length > 0) throw new UsageError(`unexpected argument: ${extra.join(' ')}`)
  for (const [index, label] of wanted.entries()) {
    const word = given[index]
    if (word === undefined && !label.startsWith('[')) throw new UsageError(`${label} is missing`)
    const choices = parseChoices(label)
    if (word !== undefined && choices?.includes(word) === false)
      throw new UsageError(`${word} is none of ${choices.join(', ')}`)
  }
}

/** Parses a boolean flag strictly, so that a typo in `SOUK_NOT_ELIGIBLE` can't turn a node into a voter. */
function parseBoolean(name: string, given: RawValue, fromEnvironment: string | undefined): boolean {
  if (typeof given === 'boolean') return given
  if (['1', 'true'].includes(fromEnvironment ?? '')) return true
  if (['', '0', 'false'].includes(fromEnvironment ?? '')) return false
  throw new UsageError(`${environmentName(name)}: must be 1 or true for on, or 0 or false for off`)
}

function readValue(name: string, flag: Flag, given: RawValue): unknown {
  const { value = '', fallback, required, schema } = flag
  const raw = given === undefined || given === '' ? fallback : String(given)
  if (raw === undefined) {
    if (!required) return null
    const other = flag.typed ? '' : ` (or ${environmentName(name)})`
    throw new UsageError(`--${name} ${value} is missing${other}`)
  }
  const choices = parseChoices(value)
  if (schema === undefined && choices?.includes(raw) === false)
    throw new UsageError(`--${name}: must be one of ${choices.join(', ')}`)
  if (schema === undefined) return raw
  const parsed = schema.safeParse(raw)
  if (!parsed.success) throw new UsageError(`--${name}: ${parsed.error.issues[0]?.message ?? 'not valid'}`)
  return parsed.data
}

/** Returns the help text, one aligned line per flag. */
export function formatFlagHelp(flags: FlagTable): string[] {
  const rows = Object.entries(flags).map(([name, { value, short, help, fallback }]) => {
    const names = `${short === undefined ? '' : `-${short}, `}--${name}`
    const more = fallback === undefined ? '' : ` (default ${fallback})`
    return [value === undefined ? names : `${names} ${value}`, `${help}${more}`] as const
  })
  const width = Math.max(...rows.map(([left]) => left.length))
  return rows.map(([left, right]) => `  ${left.padEnd(width)}  ${right}`)
}

/**
 * Reads the file that a flag names. Errors never include its contents, which may be secret.
 * @param subject what the error calls the file, such as `--secret-file`.
 * @throws UsageError if the file can't be read.
 */
export function readFlagFile(path: string, subject: string): string {
  try {
    return readFileSync(path, 'utf8')
  } catch (error) {
    throw new UsageError(`${subject}: ${path} can't be read (${(error as NodeJS.ErrnoException).code})`)
  }
}
