import {
  formatFlagHelp,
  splitCommandLine,
  UsageError,
  type FlagTable,
} from '../../node/process/command-line.ts'

const flags = {
  data: { value: 'DIR', help: 'where the cluster lives (default ./.souk)' },
  'base-port': {
    value: 'PORT',
    help: 'the shop is at PORT; node k itself serves HTTP at PORT+k, libp2p at PORT+1000+k (default 8080; DIR remembers it)',
  },
  eligible: { value: 'K', help: 'only the first K nodes may become voters (default all; DIR remembers it)' },
  fresh: { help: 'with up: stops the nodes and deletes DIR’s data first' },
  'no-sample': { help: 'with up: a new cluster starts with an empty catalog' },
  yes: {
    help: 'with remove and wipe: also when orders or images are lost, or orders are on one disk from then on',
  },
  follow: { help: 'with logs: goes on' },
  json: { help: 'prints {"shop", "nodes": [...], "primary", "adminTokenFile"} and nothing else' },
  help: { help: 'prints this text', short: 'h' },
} as const satisfies FlagTable

/** The help text of launch-cluster.sh. */
export const usage = `usage: launch-cluster.sh [up] [N]      start a cluster of N nodes (default 3), or what is down of it,
                                       and add nodes up to N; never removes any
       launch-cluster.sh status        the nodes, their processes and roles
       launch-cluster.sh start NODE    start a node and wait until it is ready
       launch-cluster.sh stop NODE     SIGTERM: hand over and leave cleanly
       launch-cluster.sh kill NODE     SIGKILL: a crash
       launch-cluster.sh pause NODE    SIGSTOP         resume NODE   SIGCONT, and wait until it is ready
       launch-cluster.sh wipe NODE     kill it and empty its disk; the next start joins as a new member
       launch-cluster.sh add           one more node   remove NODE   out of the cluster for good
       launch-cluster.sh logs NODE     its log (--follow to go on)
       launch-cluster.sh down          stop all nodes; data and membership stay

options (before or after the verb)
${formatFlagHelp(flags).join('\n')}

Exit code 0: done, 1: failed, 2: wrong usage, 3: not done, it asks for --yes. Nodes are named n1, n2, ...`

const nodeCommands = ['start', 'stop', 'kill', 'pause', 'resume', 'wipe', 'remove', 'logs'] as const
const clusterCommands = ['status', 'add', 'down'] as const
/** A launcher command that acts on one node. */
export type NodeCommand = (typeof nodeCommands)[number]

/** A launcher command with its arguments. */
export type LauncherCommand =
  | { readonly kind: 'up'; readonly count: number }
  | { readonly kind: (typeof clusterCommands)[number] }
  | { readonly kind: NodeCommand; readonly node: string }
  | { readonly kind: 'help' }

/** The parsed command line of launch-cluster.sh. */
export type Options = {
  readonly command: LauncherCommand
  readonly data: string
  /** Null means the value stored in cluster.json, or else the default. */
  readonly basePort: number | null
  readonly eligible: number | null
  readonly fresh: boolean
  readonly sample: boolean
  readonly follow: boolean
  /** True if the operator has confirmed a destructive action. */
  readonly yes: boolean
  readonly json: boolean
}

const countDefault = 3
/** The highest node index. It keeps HTTP ports below the libp2p ports, which start 1000 higher. */
export const nodeIndexMax = 200
/** Keeps the last node's libp2p port below 65536. */
const basePortMax = 65_535 - 1000 - nodeIndexMax

/** Parses the launcher's arguments. Options may precede or follow the command. @throws UsageError */
export function parseOptions(args: readonly string[]): Options {
  const { values, positionals } = splitCommandLine(flags, args)
  const verb: LauncherCommand = values.help === true ? { kind: 'help' } : parseCommand(positionals)
  if (values.fresh === true && verb.kind !== 'up') throw new UsageError('--fresh goes with up only')
  if (values['no-sample'] === true && verb.kind !== 'up')
    throw new UsageError('--no-sample goes with up only')
  if (values.follow === true && verb.kind !== 'logs') throw new UsageError('--follow goes with logs only')
  if (values.yes === true && verb.kind !== 'remove' && verb.kind !== 'wipe')
    throw new UsageError('--yes goes with remove and wipe only')
  const { data = '.souk' } = values
  if (data === '') throw new UsageError('--data needs a directory')
  return {
    command: verb,
    data,
    basePort: parseNumber('--base-port', values['base-port'], basePortMax),
    eligible: parseNumber('--eligible', values.eligible, nodeIndexMax),
    fresh: values.fresh ?? false,
    sample: values['no-sample'] !== true,
    follow: values.follow ?? false,
    yes: values.yes ?? false,
    json: values.json ?? false,
  }
}

function parseCommand(positionals: readonly string[]): LauncherCommand {
  const [first = 'up', ...rest] = positionals
  if (first === 'help') return { kind: 'help' }
  if (first === 'up') return parseUp(rest)
  if (/^[+-]?\d/.test(first)) return parseUp(positionals)
  const plain = clusterCommands.find((verb) => verb === first)
  if (plain !== undefined) {
    if (rest.length > 0) throw new UsageError(`${plain} takes no argument, got ${rest.join(' ')}`)
    return { kind: plain }
  }
  const kind = nodeCommands.find((verb) => verb === first)
  if (kind === undefined) throw new UsageError(`unknown verb ${first}`)
  const [node, ...extra] = rest
  if (node === undefined) throw new UsageError(`${kind} needs a node, such as n1`)
  if (extra.length > 0) throw new UsageError(`${kind} takes one node, got also ${extra.join(' ')}`)
  return { kind, node }
}

function parseUp(rest: readonly string[]): LauncherCommand {
  if (rest.length > 1) throw new UsageError(`up takes one number, got ${rest.join(' ')}`)
  return { kind: 'up', count: parseNumber('N', rest[0], nodeIndexMax) ?? countDefault }
}

function parseNumber(what: string, raw: string | undefined, max: number): number | null {
  if (raw === undefined) return null
  const value = /^\d{1,6}$/.test(raw) ? Number(raw) : 0
  if (value < 1 || value > max)
    throw new UsageError(`${what} must be a whole number from 1 to ${max}, not ${raw}`)
  return value
}
