import { findUnknownVariables, type FlagTable } from '#server/flags/command-line.ts'
import type { CliCommand } from './command.ts'

type CommandModule = { readonly command: CliCommand }

/** Lazy loaders for all commands, grouped and ordered as in `souk help`. */
export const commandGroups = {
  'To try Souk': {
    local: () => import('./commands/local.ts'),
  },
  'Host commands (run with sudo where the .deb is installed)': {
    init: () => import('./commands/init.ts'),
    join: () => import('./commands/join.ts'),
    configure: () => import('./commands/configure.ts'),
    token: () => import('./commands/token.ts'),
  },
  'Node commands (run on the node’s machine)': {
    start: () => import('./commands/start.ts'),
    restart: () => import('./commands/restart.ts'),
    recover: () => import('./commands/recover.ts'),
    restore: () => import('./commands/restore.ts'),
  },
  'Cluster commands (run against any node)': {
    status: () => import('./commands/status.ts'),
    alerts: () => import('./commands/alerts.ts'),
    certificate: () => import('./commands/certificate.ts'),
    backup: () => import('./commands/backup.ts'),
    events: () => import('./commands/events.ts'),
    drain: () => import('./commands/drain.ts'),
    primary: () => import('./commands/primary.ts'),
    remove: () => import('./commands/remove.ts'),
    replace: () => import('./commands/replace.ts'),
    upgrade: () => import('./commands/upgrade.ts'),
    'log-level': () => import('./commands/log-level.ts'),
    key: () => import('./commands/key.ts'),
    import: () => import('./commands/import.ts'),
    export: () => import('./commands/export.ts'),
  },
  'Other commands': {
    payments: () => import('./commands/payments.ts'),
    completion: () => import('./commands/completion.ts'),
  },
} as const satisfies { [group: string]: { [name: string]: () => Promise<CommandModule> } }

const loaders: ReadonlyMap<string, () => Promise<CommandModule>> = new Map(
  Object.values(commandGroups).flatMap((group) => Object.entries(group)),
)

/** Loads all commands, keyed by name. */
export async function loadCommands(): Promise<ReadonlyMap<string, CliCommand>> {
  const loaded = [...loaders].map(async ([name, load]) => [name, (await load()).command] as const)
  return new Map(await Promise.all(loaded))
}

/**
 * Returns the names of the `SOUK_*` variables that no command reads. Such a variable is not an error, because a
 * newer release may know it.
 * @param own The running command's flags. Other commands are loaded only if a variable matches none of them.
 */
export async function listUnknownVariables(
  environment: NodeJS.ProcessEnv,
  own: FlagTable,
): Promise<string[]> {
  if (findUnknownVariables(environment, [own]).length === 0) return []
  const tables = [...(await loadCommands()).values()].map((command) => command.flags)
  return findUnknownVariables(environment, tables)
}

/** Returns the warning about a variable that no command reads. */
export function formatVariableWarning(name: string): string {
  return `${name} is ignored: it matches no flag`
}

/** Loads a command by name. Returns null if there is no such command. */
export async function loadCommand(name: string): Promise<CliCommand | null> {
  return (await loaders.get(name)?.())?.command ?? null
}
