/** All verbs of `souk`, in the order of its help. Each is a file in `verbs/`, loaded when it is needed. */
import { findUnknownVariables } from '../node/process/command-line.ts'
import type { FlagTable } from '../node/process/command-line.ts'
import type { Verb } from './verb.ts'

type VerbFile = { readonly verb: Verb }

export const verbGroups = {
  'one node, at its own machine': {
    start: () => import('./verbs/start.ts'),
    recover: () => import('./verbs/recover.ts'),
    restore: () => import('./verbs/restore.ts'),
  },
  'the cluster, through any node': {
    status: () => import('./verbs/status.ts'),
    backup: () => import('./verbs/backup.ts'),
    events: () => import('./verbs/events.ts'),
    drain: () => import('./verbs/drain.ts'),
    primary: () => import('./verbs/primary.ts'),
    remove: () => import('./verbs/remove.ts'),
    replace: () => import('./verbs/replace.ts'),
    'log-level': () => import('./verbs/log-level.ts'),
    key: () => import('./verbs/key.ts'),
    import: () => import('./verbs/import.ts'),
    export: () => import('./verbs/export.ts'),
  },
  'this command': {
    completion: () => import('./verbs/completion.ts'),
  },
} as const satisfies { [group: string]: { [verb: string]: () => Promise<VerbFile> } }

const files: ReadonlyMap<string, () => Promise<VerbFile>> = new Map(
  Object.values(verbGroups).flatMap((group) => Object.entries(group)),
)

export async function loadVerbs(): Promise<ReadonlyMap<string, Verb>> {
  const loaded = [...files].map(async ([name, load]) => [name, (await load()).verb] as const)
  return new Map(await Promise.all(loaded))
}

/**
 * Returns a warning for each `SOUK_*` variable that no command reads. It is no error, because a newer release may know the
 * variable. `own` has the flags of the caller, so that the other commands are loaded only in case of doubt.
 */
export async function listVariableWarnings(
  environment: NodeJS.ProcessEnv,
  own: FlagTable,
): Promise<string[]> {
  if (findUnknownVariables(environment, [own]).length === 0) return []
  const tables = [...(await loadVerbs()).values()].map(({ flags }) => flags)
  return findUnknownVariables(environment, tables).map(
    (name) => `${name} is ignored: no flag can be set by this variable`,
  )
}

/** Other words that people type. */
const synonyms: { readonly [word: string]: string } = { 'logs-level': 'log-level' }

/** Null for a word that is no verb. */
export async function loadVerb(name: string): Promise<Verb | null> {
  return (await files.get(synonyms[name] ?? name)?.())?.verb ?? null
}
