/** Parses log entries. Every voter must interpret an entry identically. */

import { InvariantError, isSoukError } from '../../util/errors.ts'
import { tryParseJson } from '../../util/json.ts'
import { commandVersion, envelopeSchema, type Command } from '../log/commands.ts'
import type { CommandTable } from './commands.ts'

/** A command of a known kind whose body fails validation. */
export type InvalidCommand = Pick<Command, 'id' | 'clusterTimeMs'> & { readonly failure: Error }

/**
 * A parsed log entry: a valid or invalid command, an `unknown` one from a newer release, at which this node stops applying
 * the log, or `unreadable` data that is no command at all.
 */
export type ReadEntry =
  | { readonly kind: 'command'; readonly command: Command }
  | { readonly kind: 'invalid'; readonly invalid: InvalidCommand }
  | { readonly kind: 'unknown' }
  | { readonly kind: 'unreadable'; readonly failure: Error }

/** The envelope fields needed to store a rejection. */
const minimalEnvelopeSchema = envelopeSchema.pick({ id: true, clusterTimeMs: true })

/** Returns whether `raw` is a command whose version or kind this release does not know. */
function isUnknownCommand(commands: CommandTable, raw: unknown): boolean {
  const { v, body } = (raw ?? {}) as { v?: unknown; body?: { kind?: unknown } | null }
  if (typeof v !== 'number' || typeof body?.kind !== 'string') return false
  return v !== commandVersion || !commands.byKind.has(body.kind)
}

/** Parses a log entry's data. */
export function readEntry(commands: CommandTable, data: string): ReadEntry {
  const raw = tryParseJson(data)
  const parsed = commands.parse(raw)
  if ('command' in parsed) return { kind: 'command', command: parsed.command }
  const failure = new InvariantError(parsed.reason)
  if (isUnknownCommand(commands, raw)) return { kind: 'unknown' }
  const named = minimalEnvelopeSchema.safeParse(raw).data
  return named === undefined
    ? { kind: 'unreadable', failure }
    : { kind: 'invalid', invalid: { ...named, failure } }
}

/**
 * Returns whether an error is deterministic, like a constraint violation or a bug, so that every voter hits it. Local
 * failures such as a full disk or an I/O error are not.
 */
export function isDeterministicError(error: unknown): error is Error {
  if (isSoukError(error)) return error.code !== 'disk-full'
  return [InvariantError, TypeError, RangeError, SyntaxError, URIError].some((type) => error instanceof type)
}
