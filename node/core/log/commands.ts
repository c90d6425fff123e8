import { z } from 'zod'
import type { SoukError } from '../../util/errors.ts'
import { commandIdSchema } from '../../util/id-schemas.ts'
import type { CommandId, LogIndex, Term } from '../../util/ids.ts'
import type { ApplyOutcome, CommandResult } from './outcome.ts'
import type { AppliedState } from './rows.ts'

/** Maps each command kind to its body type. Modules add their kinds by declaration merging. */
export interface Commands {}
/** The name of a command, such as `cluster.begin`. */
export type CommandKind = keyof Commands
/** The body of a command of kind `K`, including its `kind` field. */
export type CommandBodyOf<K extends CommandKind> = { [Kind in K]: { kind: Kind } & Commands[Kind] }[K]
/** The body of any command. */
export type CommandBody = CommandBodyOf<CommandKind>

/** The command format version that this release writes. It refuses to apply a higher version. */
export const commandVersion = 1

/**
 * The feature level of this release. A command kind is used only once all members have announced its level, because a voter
 * must halt at a kind that it does not know.
 */
export const featureLevel = 9

/** Returns the highest feature level that this release and all `members` support. */
export function commonFeatureLevel(members: readonly { readonly level?: number | undefined }[]): number {
  return Math.min(featureLevel, ...members.map((member) => member.level ?? 1))
}

/** A state machine command, as stored in a log entry. */
export type Command = {
  readonly v: typeof commandVersion
  readonly id: CommandId
  /** The primary's wall clock at proposal. The state machine never reads a clock itself. */
  readonly atMs: number
  /** The cluster time at proposal, which governs expiry. */
  readonly logTimeMs: number
  readonly body: CommandBody
}

/** Validates the fields of a command other than its body. */
export const envelopeSchema = z.object({
  v: z.literal(commandVersion),
  id: commandIdSchema,
  atMs: z.number().min(0),
  /** 0 in entries that predate cluster time. */
  logTimeMs: z.int().min(0).default(0),
})

/** The timestamp and log index of a command. */
type EntryPosition = { readonly atMs: number; readonly index: LogIndex }

/**
 * Defines how one kind of command is parsed and applied. `Rows` is its module's part of `shop.db`. `apply` must be
 * deterministic: no clock, no randomness and no I/O.
 */
export type CommandRule<K extends CommandKind, Rows> = {
  /** The feature level that introduced the command. */
  readonly level: number
  readonly body: z.ZodType<Commands[K]>
  apply(rows: Rows, body: Commands[K], position: EntryPosition): ApplyOutcome
  /**
   * Derives the result of a duplicate from permanent rows, so that no result must be stored. Returns null for a new
   * command.
   */
  decided?(rows: Rows, body: Commands[K]): unknown
  /**
   * Set if clients may retry for 24 hours with an Idempotency-Key. Other commands are retried only by nodes, for a minute.
   */
  readonly isRepeatableForDay?: true
  /** Shrinks a result for storage by dropping what `restore` can rebuild. Every voter stores 24 hours of results. */
  keep?(value: unknown): object
  /** Rebuilds a result from the output of `keep`. Returns null if the rows that it needs are gone. */
  restore?(rows: Rows, stored: never, body: Commands[K]): unknown
}
/** The rules for a set of command kinds. */
export type CommandRules<K extends CommandKind, Rows> = { readonly [Kind in K]: CommandRule<Kind, Rows> }
/** Maps a record of body schemas to the types that they parse. */
export type BodiesOf<Schemas extends { readonly [kind: string]: z.ZodType }> = {
  [Kind in keyof Schemas]: z.infer<Schemas[Kind]>
}

/** The checks that the primary runs before it appends a command. */
export type CommandChecks = {
  /** Returns an error if the command is malformed or a member's release does not know its kind, otherwise null. */
  refusal(command: Command): SoukError | null
  /** Returns the stored result of a duplicate command, or null if the command is new or its result has expired. */
  storedResult(command: Pick<Command, 'id' | 'body'>): CommandResult | null
}

/** An applied log entry. `command` and `outcome` are null for entries that hold no command. */
export type AppliedEntry = {
  readonly index: LogIndex
  readonly term: Term
  readonly command: Command | null
  readonly outcome: ApplyOutcome | null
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
