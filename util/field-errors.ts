import type { z } from 'zod'
import { SoukError } from './errors.ts'
import { atField, getIssueMessage, type Message } from './message.ts'

/** An error at one field of a request. `path` is like `shippingRates.2.price`. */
export type FieldError = { readonly path: string; readonly message: Message }

/** The most field errors that one response lists. */
export const fieldErrorsMax = 50

/** Returns one error per issue of a failed parse, and none if it succeeded. */
export function toFieldErrors(error: z.ZodError | undefined): FieldError[] {
  return error?.issues.map((issue) => ({ path: issue.path.join('.'), message: getIssueMessage(issue) })) ?? []
}

/** Returns the field errors that an error lists, with the ids and values of their messages. */
export function getFieldErrors(error: SoukError): readonly FieldError[] {
  return (error.source.data['errors'] ?? []) as FieldError[]
}

/** @throws `invalid-request` with `errors`, unless there are none */
export function requireValid(errors: readonly FieldError[]): void {
  const [first] = errors
  if (first === undefined) return
  throw new SoukError('invalid-request', atField(first.path, first.message), {
    errors: errors.slice(0, fieldErrorsMax),
  })
}

/** Returns an `invalid-request` error. `errors` lists the invalid fields. */
export function invalidRequest(detail: Message, errors: readonly FieldError[] = []): SoukError {
  return new SoukError('invalid-request', detail, errors.length === 0 ? {} : { errors })
}

/** Returns the `invalid-request` error for one field. */
export function invalidField(
  path: string,
  message: Message,
  detail: Message = atField(path, message),
): SoukError {
  return invalidRequest(detail, [{ path, message }])
}
