import { z } from 'zod'
import { errorCodes } from '../../util/errors.ts'
import type { ErrorCode, ErrorData } from '../../util/errors.ts'
import { text } from '../../util/id-schemas.ts'

/** Validates the result of a command. Results are stored by command id, so that a retry gets the same one. */
export const commandResultSchema = z.discriminatedUnion('ok', [
  z.object({ ok: z.literal(true), value: z.unknown() }),
  z.object({
    ok: z.literal(false),
    code: z.enum(errorCodes),
    message: text(),
    data: z.record(text(), z.unknown()),
  }),
])
/** The value or error that a command produced. */
export type CommandResult = z.infer<typeof commandResultSchema>

/** What applying a command reports to local listeners besides its result. Modules add fields by declaration merging. */
export interface CommandEffects {}

/** The result of applying a command, with its effects. */
export type ApplyOutcome = Partial<CommandEffects> & {
  readonly result: CommandResult
  /** The exception that made the command fail. It is logged, but is not part of the replicated result. */
  readonly failure?: Error
}

/** Returns the outcome of a successful command. */
export function succeeded(value: unknown, effects: Partial<CommandEffects> = {}): ApplyOutcome {
  return { result: { ok: true, value }, ...effects }
}

/** Returns the outcome of a rejected command. The rejection is final for this command id. */
export function failed(code: ErrorCode, message: string, data: ErrorData = {}): ApplyOutcome {
  return { result: { ok: false, code, message, data: { ...data } } }
}

/** Returns the outcome of a command that threw. The message is fixed, because exception texts vary between runtimes. */
export function notApplicable(failure: Error): ApplyOutcome {
  return { ...failed('conflict', 'the change can’t be made: it contradicts what is stored'), failure }
}

/** The last instant with a four-digit year. Clamping to it keeps a wrong clock from making a command throw. */
const instantMaxMs = 253_402_300_799_999

/** Formats a command's timestamp as RFC 3339 in UTC, with milliseconds. */
export function formatInstant(atMs: number): string {
  const instant = Temporal.Instant.fromEpochMilliseconds(Math.floor(Math.min(atMs, instantMaxMs)))
  return instant.toString({ fractionalSecondDigits: 3 })
}
