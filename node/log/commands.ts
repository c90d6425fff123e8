/** Commands as the log carries them. Each room lists its kinds, and adds their types to `Commands`. */
import { z } from 'zod'
import type { Fault } from '../kit/faults.ts'
import { commandIdSchema } from '../kit/id-schemas.ts'
import type { CommandId, LogIndex, Term } from '../kit/ids.ts'
import type { ApplyOutcome, CommandResult } from './outcome.ts'
import type { AppliedState } from './rows.ts'

/** Each kind with its body. */
export interface Commands {}
export type CommandKind = keyof Commands
export type CommandBodyOf<K extends CommandKind> = { [Kind in K]: { kind: Kind } & Commands[Kind] }[K]
export type CommandBody = CommandBodyOf<CommandKind>

/** Format version of commands that this program writes; it refuses to apply a higher one. */
export const commandVersion = 1

/**
 * The level of this program. A kind is used only once every member has announced at least its level: a voter that met an
 * unknown one would have to halt.
 */
export const commandLevel = 9

/** The level that all of `members` have. Kinds up to it may be used now. */
export function lowestLevel(members: readonly { readonly level?: number | undefined }[]): number {
  return Math.min(commandLevel, ...members.map((member) => member.level ?? 1))
}

export type Command = {
  readonly v: typeof commandVersion
  readonly id: CommandId
  /** Wall clock of the primary when it proposed; applying never reads a clock. */
  readonly atMs: number
  /** The log time as the primary had advanced it (time-rules.ts): for whatever expires. */
  readonly logTimeMs: number
  readonly body: CommandBody
}

/** Everything of a command but what its kind says. */
export const envelopeSchema = z.object({
  v: z.literal(commandVersion),
  id: commandIdSchema,
  atMs: z.number().min(0),
  /** 0 in entries from before there was a log time. */
  logTimeMs: z.int().min(0).default(0),
})

/** Where and when a command stands in the log. */
type EntryPlace = { readonly atMs: number; readonly index: LogIndex }

/**
 * How a kind of command is read and decided. `Rows`: the part of `shop.db` that its room sees. Every voter runs the same commands
 * over the same rows and must come to the same, so `decide` uses no clock, no chance and no I/O.
 */
export type CommandRule<K extends CommandKind, Rows> = {
  /** Programs from this level on understand it. */
  readonly level: number
  readonly body: z.ZodType<Commands[K]>
  decide(rows: Rows, body: Commands[K], place: EntryPlace): ApplyOutcome
  /** The earlier decision, from rows that stay for ever, so no result is kept beside them; null for a new command. */
  decided?(rows: Rows, body: Commands[K]): unknown
  /** A client may repeat it for a day, with an Idempotency-Key. Only a node repeats other commands, for a minute. */
  readonly isRepeatableForDay?: true
  /** The value without what other rows or the repeated command itself say: a day of them must fit on every voter. */
  keep?(value: unknown): object
  /** And back; null when the rows are gone. */
  restore?(rows: Rows, kept: never, body: Commands[K]): unknown
}
export type CommandRules<K extends CommandKind, Rows> = { readonly [Kind in K]: CommandRule<Kind, Rows> }
export type BodiesOf<Schemas extends { readonly [kind: string]: z.ZodType }> = {
  [Kind in keyof Schemas]: z.infer<Schemas[Kind]>
}

/** The questions about a command that come up before it is proposed. */
export type CommandChecks = {
  /** Why the command must not get into the log: no voter could parse it, or a member's program does not know its kind. */
  refusal(command: Command): Fault | null
  /** The first answer to this command; null when it has none, or had it too long ago. */
  firstResult(command: Pick<Command, 'id' | 'body'>): CommandResult | null
}

/** An applied command with what it decided; `outcome` null for entries that are no commands. */
export type Applied = {
  readonly index: LogIndex
  readonly term: Term
  readonly command: Command | null
  readonly outcome: ApplyOutcome | null
}

/** Turns committed entries into rows, each once and in order. */
export interface Applies {
  readonly applied: AppliedState
  /** Why nothing more is applied; null while all is well. */
  readonly halted: string | null
  applyNext(commitIndex: LogIndex): Applied[]
  halt(reason: string): void
  /** A snapshot was put in place of the rows. */
  reload(): void
}
