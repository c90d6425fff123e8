import { z } from 'zod'
import { actorSchema, type Actor } from '../../util/actor.ts'
import type { Describe } from '../../util/audit.ts'
import { SoukError } from '../../util/errors.ts'
import { commandIdSchema } from '../../util/id-schemas.ts'
import type { CommandId, LogIndex, Term } from '../../util/ids.ts'
import { calendarSchema, type Calendar } from './calendar.ts'
import type { ApplyOutcome, CommandResult } from './outcome.ts'
import type { AppliedState } from './rows.ts'

/** The body of a command in a log entry: its kind, and the fields that the kind defines. */
export type CommandBody = { readonly kind: string }

/** The command format version that this release writes. It refuses to apply a higher version. */
export const commandVersion = 1

/** Returns the error for a command or query above the cluster's feature level. */
export function unsupported({ kind }: { readonly kind: string }): SoukError {
  return new SoukError('conflict', `${kind} is not available until the upgrade is finalized`)
}

/** A state machine command, as stored in a log entry. */
export type Command = {
  readonly v: typeof commandVersion
  readonly id: CommandId
  /**
   * The date and time at proposal, as the members' clocks agree on it. The state machine never reads a clock
   * itself.
   */
  readonly atMs: number
  /** The cluster time at proposal, which measures durations. */
  readonly clusterTimeMs: number
  /** Set if it may differ from the stored one. */
  readonly calendar?: Calendar | undefined
  readonly actor?: Actor | undefined
  readonly body: CommandBody
}

/** A command before the primary has stamped it. */
export type Proposal = Pick<Command, 'id' | 'actor' | 'body'>

/** Validates the fields of a command other than its body. */
export const envelopeSchema = z.object({
  v: z.literal(commandVersion),
  id: commandIdSchema,
  atMs: z.number().min(0),
  clusterTimeMs: z.int().min(0),
  calendar: calendarSchema.optional(),
  actor: actorSchema.optional(),
})

/** The timestamp and log index of a command. */
export type EntryPosition = { readonly atMs: number; readonly index: LogIndex }

type Definition<Rows, Body, Value, Stored> = {
  /**
   * The feature level that introduced the command. The primary accepts the command only once the cluster has
   * that level, because a voter must halt at a kind that it does not know. A new command takes its release's
   * level.
   */
  readonly level: number
  /**
   * The schema of the body. Never widen it after a release, or old and new voters would disagree; add a new
   * kind.
   */
  readonly body: z.ZodType<Body>
  /** Validates the result at the proposer, which may have received it over the network. */
  readonly result?: z.ZodType
  /** Changes the rows on every voter. It must be deterministic: no clock, no randomness and no I/O. */
  readonly apply: (rows: Rows, body: Body, position: EntryPosition) => ApplyOutcome<Value>
  /**
   * Set to keep the result for 24 hours, for clients that retry with an Idempotency-Key. Other commands are
   * retried only by nodes, for a minute.
   */
  readonly isRepeatableForDay?: true
  /**
   * Declares the command's entries in the audit log. It runs before `apply` if the command has an actor, and
   * returns the function that describes the change afterwards. Both must be deterministic.
   */
  audit?(rows: NoInfer<Rows>, body: NoInfer<Body>): Describe
  /** Returns who has asked for the command, if it belongs to a job that outlasts their request. */
  author?(body: NoInfer<Body>): string
  /**
   * Returns true if an idle shop runs this command too, and a backup may lack it. It then is no `lastChange`.
   */
  isHousekeeping?(body: Body): boolean
  /**
   * Recomputes the result of a retried command from the tables, so that it need not be stored. Returns null
   * if the command is new.
   */
  derive?(rows: Rows, body: Body): NoInfer<Value> | null
  /**
   * Shrinks a result for storage by dropping what `restore` can rebuild. Every voter stores 24 hours of
   * results.
   */
  shrink?(value: NoInfer<Value>): Stored
  /** Rebuilds a result from the output of `shrink`. Returns null if the rows that it needs are gone. */
  restore?(rows: Rows, stored: Stored, body: Body): NoInfer<Value> | null
}

/** One kind of command, as `command` returns it. `Rows` are the tables that it needs. */
export type CommandDefinition<Rows, Body, Value, Kind extends string = string> = {
  readonly kind: Kind
} & Definition<Rows, Body, Value, object>

/** A command with any body and result that can be applied to `Rows`. */
export type AnyCommand<Rows = never> = Omit<CommandDefinition<Rows, never, unknown>, 'body'> & {
  readonly body: z.ZodType<object>
}

/**
 * Defines a command of the replicated state machine. List it in a module's `commands`, and run it with
 * `log.propose`.
 */
export function command<const Kind extends string, Rows, Body extends object, Value, Stored extends object>(
  kind: Kind,
  definition: Definition<Rows, Body, Value, Stored>,
): CommandDefinition<Rows, Body, Value, Kind> {
  return { kind, ...definition }
}

/**
 * Runs before a new command is applied. It may return a function, which gets the result in the same
 * transaction if the command has succeeded. Both must be deterministic.
 */
export type Observer<Rows = never> = (
  rows: Rows,
  command: Command,
) => ((result: unknown, index: LogIndex) => void) | null

/** The checks that the primary runs before it appends a command. */
export type CommandChecks = {
  /** Returns an error if the command is malformed or above the cluster's feature level, otherwise null. */
  refusal(command: Command): SoukError | null
  /**
   * Returns the stored result of a duplicate command, or null if the command is new or its result has
   * expired.
   */
  storedResult(command: Pick<Command, 'id' | 'body'>): CommandResult | null
}

/** An applied log entry. `command` and `outcome` are null for entries that hold no command. */
export type AppliedEntry = {
  readonly index: LogIndex
  readonly term: Term
  readonly command: Command | null
  readonly outcome: ApplyOutcome | null
}

/** A committed entry that this node could not apply. It has changed nothing. */
export type EntryFailure = {
  readonly index: LogIndex
  readonly term: Term
  /** The kind of its command, or `unknown`. */
  readonly kind: string
  /** True if the process ended while applying it, which a lack of memory can cause too. */
  readonly isCrash: boolean
  /** True if an earlier process may have applied it, and told a client so, before its rows were lost. */
  readonly isReplay: boolean
}

/** The replicated state machine. It applies each committed entry exactly once, in log order. */
export interface StateMachine {
  readonly applied: AppliedState
  /** The reason why applying has stopped, or null while it runs. */
  readonly halted: string | null
  /** The next entry, if it has failed. Applying waits until it is skipped, or a snapshot passes it. */
  readonly failure: EntryFailure | null
  applyNext(commitIndex: LogIndex): AppliedEntry[]
  halt(reason: string): void
  /** Reloads the applied state after a snapshot install. */
  reload(): void
}
