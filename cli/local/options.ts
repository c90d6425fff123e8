import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { splitCommandLine, UsageError } from '#server/flags/command-line.ts'
import { findIsoCurrency } from '#util/currencies.ts'
import { docsDirectory } from '#util/pages.ts'
import { getCaller } from './caller.ts'

/**
 * The launcher's options. usage.txt describes them, so that launch-cluster.sh can print the help without
 * Node.js.
 */
export const flags = {
  data: { value: 'DIR' },
  'base-port': { value: 'PORT' },
  eligible: { value: 'K' },
  currency: { value: 'CODE' },
  extension: { value: 'FILE[,…]' },
  'copy-of': { value: 'BACKUP' },
  restore: { value: 'BACKUP' },
  to: { value: 'TIME' },
  's3-endpoint': { value: 'URL' },
  's3-region': { value: 'NAME' },
  's3-credentials-file': { value: 'FILE' },
  'backup-key-file': { value: 'FILE' },
  fresh: {},
  'no-sample': {},
  yes: {},
  follow: {},
  json: {},
} as const

/** The options that `--copy-of` and `--restore` pass on to the restore. */
const restoreOptions = ['to', 's3-endpoint', 's3-region', 's3-credentials-file', 'backup-key-file'] as const

/** The commands that act on one node. */
export const nodeCommands = ['start', 'stop', 'kill', 'pause', 'resume', 'wipe', 'remove', 'logs'] as const
const clusterCommands = ['status', 'add', 'down'] as const
/** The names of all commands of the launcher. */
export const commandNames = ['up', ...clusterCommands, ...nodeCommands]
/** A launcher command that acts on one node. */
export type NodeCommand = (typeof nodeCommands)[number]

/** A launcher command with its arguments. `count` is null if `up` is given no number. */
type LauncherCommand =
  | { readonly kind: 'up'; readonly count: number | null }
  | { readonly kind: (typeof clusterCommands)[number] }
  | { readonly kind: NodeCommand; readonly node: string }

/** The parsed command line of the launcher. */
export type Options = Readonly<ReturnType<typeof parseOptions>>

const dataDefault = '.souk'
/** The highest node index. It keeps HTTP ports below the libp2p ports, which start 1000 higher. */
export const nodeIndexMax = 200
/** The highest allowed `--base-port`. It keeps the libp2p port of every possible node below 65536. */
const basePortMax = 65_535 - 1000 - nodeIndexMax

/** Returns the launcher's help. */
export function readUsage(): string {
  const text = readFileSync(new URL('./usage.txt', import.meta.url), 'utf8')
  return text
    .trimEnd()
    .replace('launch-cluster.sh', getCaller().name)
    .replace('docs/', () => `${docsDirectory}/`)
}

/** Returns the command line that runs `command`, such as `start n1`, on the cluster that `options` name. */
export function formatCommand({ data }: Pick<Options, 'data'>, command: string): string {
  const word = /^[\w./-]+$/.test(data) ? data : `'${data.replaceAll("'", `'\\''`)}'`
  return `${getCaller().name} ${command}${data === dataDefault ? '' : ` --data ${word}`}`
}

/**
 * Parses the launcher's arguments. Options may precede or follow the command.
 * @throws UsageError
 */
export function parseOptions(args: readonly string[], env: NodeJS.ProcessEnv = {}) {
  const { values, positionals } = splitCommandLine(flags, args)
  const {
    data = dataDefault,
    'copy-of': copyOf,
    restore,
    fresh = false,
    follow = false,
    yes = false,
    json = false,
  } = values
  const command = parseCommand(positionals)
  for (const name of ['fresh', 'no-sample', 'extension'] as const)
    if (name in values && values[name] !== false && command.kind !== 'up')
      throw new UsageError(`--${name} is only valid with up`)
  if (follow && command.kind !== 'logs') throw new UsageError('--follow is only valid with logs')
  if (yes && command.kind !== 'remove' && command.kind !== 'wipe')
    throw new UsageError('--yes is only valid with remove and wipe')
  if (copyOf !== undefined && restore !== undefined)
    throw new UsageError('--copy-of and --restore: give only one')
  const source = copyOf ?? restore
  const backup = source === undefined ? null : { source, isCopy: copyOf !== undefined }
  if (backup !== null && (command.kind !== 'up' || values.currency !== undefined))
    throw new UsageError(
      `${backup.isCopy ? '--copy-of' : '--restore'} is only valid with up, and the shop keeps its currency`,
    )
  const passedOn = restoreOptions.filter((name) => values[name] !== undefined)
  if (backup === null && passedOn.length > 0)
    throw new UsageError(`--${passedOn[0]} is only valid with --copy-of or --restore`)
  if (data === '') throw new UsageError('--data needs a directory')
  return {
    command,
    data,
    // These three options are null if omitted. The value in cluster.json, or else the default, then applies.
    basePort: parseNumber('--base-port', values['base-port'], basePortMax),
    eligible: parseNumber('--eligible', values.eligible, nodeIndexMax),
    currency: parseCurrency(values.currency ?? (env['SOUK_CURRENCY'] || undefined)),
    /** Absolute paths. They replace those in cluster.json, unless the option is omitted. */
    extensions: values.extension?.split(',').flatMap((file) => (file === '' ? [] : resolve(file))),
    /** The backup of `--copy-of` or `--restore`. */
    backup,
    restoreArguments: passedOn.map((name) => `--${name}=${values[name]}`),
    fresh,
    sample: values['no-sample'] !== true,
    follow,
    yes,
    json,
  }
}

function parseCommand(positionals: readonly string[]): LauncherCommand {
  const [first = 'up', ...rest] = positionals
  if (first === 'up') return parseUp(rest)
  if (/^[+-]?\d/.test(first)) return parseUp(positionals)
  const plain = clusterCommands.find((name) => name === first)
  if (plain !== undefined) {
    if (rest.length > 0) throw new UsageError(`${plain} takes no argument, got ${rest.join(' ')}`)
    return { kind: plain }
  }
  const kind = nodeCommands.find((name) => name === first)
  if (kind === undefined) throw new UsageError(`unknown command ${first}`)
  const [node, ...extra] = rest
  if (node === undefined) throw new UsageError(`${kind} needs a node, such as n1 or primary`)
  if (extra.length > 0) throw new UsageError(`${kind} takes one node, got also ${extra.join(' ')}`)
  return { kind, node }
}

function parseUp(rest: readonly string[]): LauncherCommand {
  if (rest.length > 1) throw new UsageError(`up takes one number, got ${rest.join(' ')}`)
  return { kind: 'up', count: parseNumber('N', rest[0], nodeIndexMax) }
}

function parseCurrency(raw: string | undefined): string | null {
  if (raw === undefined) return null
  const currency = findIsoCurrency(raw.toUpperCase())
  if (currency === null)
    throw new UsageError(`--currency must be a current ISO 4217 code, such as EUR, not ${raw}`)
  return currency.code
}

function parseNumber(what: string, raw: string | undefined, max: number): number | null {
  if (raw === undefined) return null
  const value = /^\d{1,6}$/.test(raw) ? Number(raw) : 0
  if (value < 1 || value > max)
    throw new UsageError(`${what} must be a whole number from 1 to ${max}, not ${raw}`)
  return value
}
