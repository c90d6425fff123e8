/** Reads a command line by a table of flags. The help and the completion of a shell come from the same table. */
import { parseArgs } from 'node:util'
import type { z } from 'zod'

/** Somebody called the program wrongly. The message says what is wrong. */
export class UsageError extends Error {
  override readonly name = 'UsageError'
}

type Flag = {
  readonly help: string
  /** Stands for the value in the help. `csv|jsonl` allows only these. `URL[,…]` may also be given several times. A flag without it is a switch. */
  readonly value?: string
  readonly schema?: z.ZodType
  readonly fallback?: string
  readonly optional?: true
  /** One letter: `f` for `-f`. */
  readonly short?: string
  /** The environment can't set it: an operator must type it. */
  readonly typed?: true
}
export type FlagTable = { readonly [name: string]: Flag }

type CamelCase<Name extends string> = Name extends `${infer First}-${infer Rest}`
  ? `${First}${Capitalize<CamelCase<Rest>>}`
  : Name
type ChoiceOf<Label extends string> = Label extends `${infer First}|${infer Rest}`
  ? First | (Rest extends `${string}|${string}` ? ChoiceOf<Rest> : Rest)
  : string
type ValueOf<F extends Flag> = F extends { readonly value: infer Label extends string }
  ? | (F extends { readonly schema: infer Schema extends z.ZodType } ? z.output<Schema> : ChoiceOf<Label>)
    | (F extends { readonly optional: true } ? null : never)
  : boolean
/** `{'cart-acks': …}` becomes `{cartAcks: …}`. An optional flag that nobody gave is null. */
export type FlagValues<Table extends FlagTable> = {
  readonly [Name in keyof Table & string as CamelCase<Name>]: ValueOf<Table[Name]>
}

type CommandLine<Table extends FlagTable> = {
  readonly flags: Table
  /** `NODE`, `[NODE]` when it may be left out, `debug|info` when only these words are allowed. */
  readonly operands: readonly string[]
}
type Environment = { readonly [name: string]: string | undefined }

/** `cart-acks` → `SOUK_CART_ACKS`. */
export function environmentName(flag: string): string {
  return `SOUK_${flag.toUpperCase().replaceAll('-', '_')}`
}

/** Variables that are no flags: those of the examples and the tests, and those that Kubernetes sets for a service `souk…`. */
const foreignVariable =
  /^SOUK_(KEY_FILE|TEST_\w+|ENTRY|KILLS|CHROMIUM|(\w+_)?(SERVICE_(HOST|PORT)|PORT_\d+_)\w*)$/

/** Returns the `SOUK_*` variables that set none of the flags in `tables`, and so have no effect. */
export function findUnknownVariables(environment: Environment, tables: readonly FlagTable[]): string[] {
  const flags = tables.flatMap((table) => Object.entries(table)).filter(([, { typed }]) => typed !== true)
  const known = new Set(flags.map(([name]) => environmentName(name)))
  return Object.entries(environment)
    .filter(([name]) => name.startsWith('SOUK_') && !known.has(name) && !foreignVariable.test(name))
    .filter(([name, value]) => !(name.endsWith('_PORT') && value?.startsWith('tcp://') === true))
    .map(([name]) => name)
}

/** The words that a value or an operand may be; null when it may be any. */
export function choicesOf(value: string): readonly string[] | null {
  const words = value.replace(/^\[(.*)\]$/, '$1').split('|')
  return words.length > 1 ? words : null
}

/** Throws UsageError. */
export function parseCommandLine<Table extends FlagTable>(
  { flags, operands }: CommandLine<Table>,
  args: readonly string[],
  environment: Environment,
): { readonly flags: FlagValues<Table>; readonly operands: readonly string[] } {
  const { values, positionals } = splitCommandLine<FlagTable>(flags, args)
  checkOperands(operands, positionals)
  const read = Object.entries(flags).map(([name, flag]) => {
    const outer = flag.typed === true ? undefined : environment[environmentName(name)]
    const value =
      flag.value === undefined
        ? isOn(name, values[name], outer)
        : readValue(name, flag, values[name] ?? outer)
    return [name.replace(/-(\w)/g, (_, letter: string) => letter.toUpperCase()), value]
  })
  return { flags: Object.fromEntries(read) as FlagValues<Table>, operands: positionals }
}

type Given = string | boolean | undefined
type GivenFlags<Table extends FlagTable> = {
  readonly [Name in keyof Table]?: Table[Name] extends { readonly value: string } ? string : boolean
}

function isList(value: string | undefined): boolean {
  return value?.endsWith('[,…]') === true
}

/** Tells flags from operands, without a look at their values. Throws UsageError. */
export function splitCommandLine<Table extends FlagTable>(
  flags: Table,
  args: readonly string[],
): { readonly values: GivenFlags<Table>; readonly positionals: readonly string[] } {
  const options = Object.entries(flags).map(([name, { value, short }]) => {
    const type = value === undefined ? ('boolean' as const) : ('string' as const)
    const multiple = isList(value)
    return [name, short === undefined ? { type, multiple } : { type, multiple, short }] as const
  })
  try {
    const parsed = parseArgs({
      args: [...args],
      allowPositionals: true,
      options: Object.fromEntries(options),
    })
    const values = Object.entries(parsed.values).map(([name, value]) => [
      name,
      Array.isArray(value) ? value.join(',') : value,
    ])
    return { values: Object.fromEntries(values) as GivenFlags<Table>, positionals: parsed.positionals }
  } catch (error) {
    // Node's own advice on how to write an argument that begins with a dash is of no use here.
    const [what = ''] = (error instanceof Error ? error.message : String(error)).split(/\. |\.?\n/)
    throw new UsageError(what, { cause: error })
  }
}

function checkOperands(wanted: readonly string[], given: readonly string[]): void {
  const extra = given.slice(wanted.length)
  if (extra.length > 0) throw new UsageError(`nobody asked for ${extra.join(' ')}`)
  for (const [index, label] of wanted.entries()) {
    const word = given[index]
    if (word === undefined && !label.startsWith('[')) throw new UsageError(`${label} is missing`)
    if (word !== undefined) checkChoice(label, word)
  }
}

function checkChoice(label: string, word: string): void {
  const choices = choicesOf(label)
  if (choices?.includes(word) === false) throw new UsageError(`${word} is none of ${choices.join(', ')}`)
}

/** Refuses a word that is neither yes nor no: a typing error would make a voter of a node that must never be one. */
function isOn(name: string, given: Given, outer: string | undefined): boolean {
  if (given === true || ['1', 'true'].includes(outer ?? '')) return true
  if (['', '0', 'false'].includes(outer ?? '')) return false
  throw new UsageError(`${environmentName(name)}: 1 or true, 0 or false`)
}

function readValue(name: string, flag: Flag, given: Given): unknown {
  const { value = '', fallback, optional, schema } = flag
  const raw = given === undefined || given === '' ? fallback : String(given)
  if (raw === undefined) {
    if (optional === true) return null
    const other = flag.typed === true ? '' : ` (or ${environmentName(name)})`
    throw new UsageError(`--${name} ${value} is missing${other}`)
  }
  const choices = choicesOf(value)
  if (schema === undefined && choices?.includes(raw) === false)
    throw new UsageError(`--${name}: ${choices.join(', ')}`)
  if (schema === undefined) return raw
  const parsed = schema.safeParse(raw)
  if (!parsed.success) throw new UsageError(`--${name}: ${parsed.error.issues[0]?.message ?? 'not valid'}`)
  return parsed.data
}

/** `--cart-acks N  disks that … (default 2)`, one line for each flag. */
export function flagLines(flags: FlagTable): string[] {
  const rows = Object.entries(flags).map(([name, { value, short, help, fallback }]) => {
    const names = `${short === undefined ? '' : `-${short}, `}--${name}`
    const more = fallback === undefined ? '' : ` (default ${fallback})`
    return [value === undefined ? names : `${names} ${value}`, `${help}${more}`] as const
  })
  const width = Math.max(...rows.map(([left]) => left.length))
  return rows.map(([left, right]) => `  ${left.padEnd(width)}  ${right}`)
}
