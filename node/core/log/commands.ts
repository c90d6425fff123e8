import type { z } from 'zod'
import type { Raft } from '#node/core/raft/raft.ts'
import type { Actor } from '#util/actor.ts'
import type { Describe } from '#util/audit.ts'
import type { Clock } from '#util/clock.ts'
import { SoukError, conflict } from '#util/errors.ts'
import type { CommandId, LogIndex, Term } from '#util/ids.ts'
import type { Calendar } from './calendar.ts'
import type { ApplyOutcome, CommandResult, Effect } from './outcome.ts'
import type { AppliedState } from './rows.ts'

/** The body of a command: its kind, and the fields that the kind defines. */
export type CommandBody = { readonly kind: string }

/** Returns the error for a command or query above the cluster's feature level. */
export function unsupported({ kind }: { readonly kind: string }): SoukError {
  return conflict(`${kind} is not available until the upgrade is finalized`)
}

/** A request to change the state. Only the primary runs it, and the log carries the rows that it wrote. */
export type Command = {
  readonly id: CommandId
  /**
   * The date and time at proposal, as the members' clocks agree on it. The state machine never reads a clock
   * itself.
   */
  readonly atMs: number
  /** The cluster time at proposal, which measures durations. */
  readonly clusterTimeMs: number
  /**
   * The state of the cluster's calendar, which maps cluster time to dates. Set only if it may differ from the
   * stored state.
   */
  readonly calendar?: Calendar | undefined
  readonly actor?: Actor | undefined
  readonly body: CommandBody
}

/** A command before the primary has added its timestamps. */
export type Proposal = Pick<Command, 'id' | 'actor' | 'body'>

/** A valid command that waits to run. `fingerprint` is a checksum of its body, and `sizeBytes` its size. */
export type CommandRequest = {
  readonly command: Command
  readonly fingerprint: number
  readonly sizeBytes: number
}

/** The timestamp and log index of a command. */
export type EntryPosition = { readonly atMs: number; readonly index: LogIndex }

type Definition<Rows, Body, Value, Stored> = {
  /**
   * The feature level that introduced the command. The primary accepts the command only once the cluster has
   * that level, because an older primary could not run it. A new command takes its release's level.
   */
  readonly level: number
  /**
   * The schema of the body. A later release may add optional fields. A primary with an older release refuses
   * a request that uses a field it does not know.
   */
  readonly body: z.ZodType<Body>
  /**
   * The schema of the result. The proposing node validates the result with it, because the result may have
   * come over the network.
   */
  readonly result?: z.ZodType
  /**
   * Runs the command by changing the rows. Only the primary calls it. It must have no other side effects,
   * because the change may never commit, and it must use no clock, randomness or I/O.
   */
  readonly apply: (rows: Rows, body: Body, position: EntryPosition) => ApplyOutcome<Value>
  /**
   * Fills the caches that `apply` reads, because `apply` can't yield to the event loop. The primary awaits it
   * before it queues the command, and ignores a failure. It must not affect what `apply` does.
   */
  prepare?(rows: NoInfer<Rows>, body: NoInfer<Body>, clock: Clock): Promise<void>
  /**
   * Set this to store the result for 24 hours, for clients that retry with an Idempotency-Key. Only the same
   * `actor` gets that result. Other commands are retried only by nodes, for at most a minute.
   */
  readonly isRepeatableForDay?: true
  /**
   * Declares the command's entries in the audit log. It runs before `apply` if the command has an actor, and
   * returns the function that describes the change afterwards.
   */
  audit?(rows: NoInfer<Rows>, body: NoInfer<Body>): Describe
  /**
   * Returns who requested the command, for the audit log. Needed for commands of a background job that
   * outlasts the request which started it.
   */
  author?(body: NoInfer<Body>): string
  /**
   * Returns true if this command is routine maintenance that even an idle shop runs. A backup that lacks only
   * such commands has lost nothing, so they do not update `lastChange`.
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
 * A hook that runs before each new command is applied. If it returns a function and the command succeeds,
 * that function is called with the result, in the same transaction.
 */
export type Observer<Rows = never> = (
  rows: Rows,
  command: Command,
) => ((result: unknown, index: LogIndex) => void) | null

/** The checks of a command before it runs. */
export type CommandChecks = {
  /**
   * Returns the body without the fields that this release does not know.
   * @throws `invalid-request`
   */
  parse(body: unknown): CommandBody
  /** Returns an error if the command is above the cluster's feature level, otherwise null. */
  refusal(body: CommandBody): SoukError | null
  /**
   * Returns the stored result of a duplicate command, or null if the command is new or its result has
   * expired.
   */
  storedResult(command: Proposal): CommandResult | null
  /** Calls the command's `prepare`, if it has one. */
  prepare(body: CommandBody, clock: Clock): Promise<void> | undefined
}

/** An applied log entry. */
export type AppliedEntry = {
  readonly index: LogIndex
  readonly term: Term
  readonly effect?: Effect | undefined
}

/** The primary's log, including the entries that are not committed yet. */
export type LogView = Pick<Raft, 'term' | 'lastIndex' | 'entries'>

/** The data of a command's log entry, and the result that the command has if that entry commits. */
export type Evaluation = { readonly data: string; readonly result: CommandResult }

/** Runs commands on the primary. */
export interface CommandEvaluator {
  /**
   * Runs as many of the requests as fit into one batch, in order, on the state at the end of the log, and
   * then rolls their writes back. Returns the data of their log entries, which the caller must append next,
   * in the same term. Returns an empty list while too much of the log is not applied yet.
   *
   * @throws A failure of the storage.
   */
  evaluate(requests: readonly CommandRequest[], log: LogView): Evaluation[]
}

/** The replicated state machine. It applies each committed entry exactly once, in log order. */
export interface StateMachine {
  readonly applied: AppliedState
  /** The reason why applying has stopped, or null while it runs. */
  readonly halted: string | null
  applyNext(commitIndex: LogIndex): AppliedEntry[]
  halt(reason: string): void
  /** Reloads the applied state after a snapshot install. */
  reload(): void
}
