/** Parses log entries, and classifies the errors of applying them. */

import { StorageError, isSoukError } from '../../util/errors.ts'
import { tryParseJson } from '../../util/json.ts'
import { commandVersion, envelopeSchema } from '../log/commands.ts'
import type { CommandTable } from './commands.ts'

/** The envelope fields needed to store the result of a skipped entry. */
const minimalEnvelopeSchema = envelopeSchema.pick({ id: true, clusterTimeMs: true })
const kindLengthMax = 60

/** Returns what can be read of an entry that may be no valid command. */
export function inspectEntry(commands: CommandTable, data: string) {
  const raw = tryParseJson(data)
  const { v, body } = (raw ?? {}) as { v?: unknown; body?: { kind?: unknown } | null }
  const kind = typeof body?.kind === 'string' ? body.kind : null
  return {
    kind: kind?.slice(0, kindLengthMax) ?? 'unknown',
    envelope: minimalEnvelopeSchema.safeParse(raw).data ?? null,
    /** Whether it is a command of a version or kind that this release does not know. */
    isNewer: typeof v === 'number' && kind !== null && (v !== commandVersion || !commands.byKind.has(kind)),
  }
}

/**
 * Returns whether an error comes from this node's storage, such as a full disk or a lock, and not from the
 * entry.
 */
export function isStorageFailure(error: unknown): boolean {
  if (isSoukError(error)) return error.code === 'disk-full'
  // `translateError` has turned the SQLite errors that an entry can cause into others.
  const { code } = (error ?? {}) as { code?: unknown }
  return error instanceof StorageError || (typeof code === 'string' && code.startsWith('SQLITE_'))
}
