import { z } from 'zod'
import {
  errorCodes,
  isSoukError,
  type ErrorCode,
  type ErrorData,
  staleRevisionMessage,
} from '#util/errors.ts'
import { messageSchema, text } from '#util/id-schemas.ts'
import type { Message } from '#util/message.ts'

/** Validates the result of a command. Results are stored by command id, so that a retry gets the same one. */
export const commandResultSchema = z.discriminatedUnion('ok', [
  z.object({ ok: z.literal(true), value: z.unknown() }),
  z.object({
    ok: z.literal(false),
    code: z.enum(errorCodes),
    message: messageSchema,
    data: z.record(text(), z.unknown()),
  }),
])
/** The value or error that a command produced. */
export type CommandResult = z.infer<typeof commandResultSchema>

/**
 * A notification from a command to the listeners on every node that applies its log entry. It is stored in
 * the log, so `data` must be a small JSON value that only refers to rows, and holds no personal data.
 */
export type Effect = { readonly type: string; readonly data?: unknown }

type EffectType<Data> = ((data: Data) => Effect) & { readonly type: string }

/**
 * Defines a type of effect. Call the returned function to create an effect for `succeeded`, and pass the
 * function to `collectEffects` to select effects of this type. Nodes with other releases read effects too, so
 * the name must never change, and the data may only gain optional fields.
 */
export function effect<Data = void>(type: string): EffectType<Data> {
  return Object.assign((data: Data): Effect => ({ type, data }), { type })
}

/** Returns the data of all effects of one type in a batch of applied entries, in log order. */
export function collectEffects<Data>(
  batch: readonly { readonly effect?: Effect | undefined }[],
  { type }: EffectType<Data>,
): Data[] {
  return batch.flatMap((entry) => (entry.effect?.type === type ? [entry.effect.data as Data] : []))
}

/** The result of applying a command, with its effect. */
export type ApplyOutcome<Value = unknown> = {
  readonly result: { readonly ok: true; readonly value: Value } | Extract<CommandResult, { ok: false }>
  readonly effect?: Effect | undefined
}

/** Returns the outcome of a successful command. `value` must survive a JSON round trip. */
export function succeeded<Value>(value: Value, reported?: Effect): ApplyOutcome<Value> {
  return { result: { ok: true, value }, effect: reported }
}

/** Returns the outcome of a rejected command. The rejection is final for this command id. */
export function failed(code: ErrorCode, message: Message, data: ErrorData = {}): ApplyOutcome<never> {
  return { result: { ok: false, code, message, data: { ...data } } }
}

/** Returns the outcome of a command whose expected revision is not the current `revision`. */
export function staleRevision(revision: number): ApplyOutcome<never> {
  return failed('precondition-failed', staleRevisionMessage, { revision })
}

/**
 * Returns the outcome of a command whose `apply` threw. The exception is left out because it may quote
 * personal data. Only the primary logs it.
 */
export function ruleFailed(): ApplyOutcome<never> {
  return failed('internal', 'the change has failed because of an error in Souk; nothing was changed', {
    isUnchanged: true,
  })
}

/** Returns whether a proposal failed because the command's `apply` threw (see `ruleFailed`). */
export function isRuleFailure(error: unknown): boolean {
  return isSoukError(error) && error.code === 'internal' && error.data['isUnchanged'] === true
}

/**
 * The last instant with a four-digit year. Clamping to it keeps a wrong clock from making a command throw.
 */
const instantMaxMs = 253_402_300_799_999

/** Formats a command's timestamp as RFC 3339 in UTC, with milliseconds. */
export function formatInstant(atMs: number): string {
  // oxlint-disable-next-line no-restricted-globals -- This reads no clock, and ECMAScript fixes the format.
  return new Date(Math.floor(Math.min(atMs, instantMaxMs))).toISOString()
}

/** Formats a timestamp for a person, as in `2027-01-31 14:05 UTC`. */
export function formatMinute(atMs: number): string {
  return `${formatInstant(atMs).slice(0, 16).replace('T', ' ')} UTC`
}

/** Converts the result of `formatInstant` back to Unix time in milliseconds. */
export function parseInstant(at: string): number {
  // oxlint-disable-next-line no-restricted-globals -- This reads no clock.
  return Date.parse(at)
}
