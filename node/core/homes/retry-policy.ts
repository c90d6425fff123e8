import { SoukError, type ErrorCode } from '#util/errors.ts'
import type { HomeAssignment } from './messages.ts'

/**
 * How a request to a home server failed.
 * - `refused`: final. Any other home server would respond the same way.
 * - `not-done`: it had no effect, and may be retried at another home server.
 * - `unknown`: it may have taken effect, so only a retry with the same idempotency key is safe.
 */
type FailureKind = 'refused' | 'not-done' | 'unknown'

/** Creates an error that tells the client to retry in a second. */
export function retryableError(code: ErrorCode, message: string, data: SoukError['data'] = {}): SoukError {
  return new SoukError(code, message, data, { retryAfterSeconds: 1 })
}

/**
 * Returns the `no-home` error of a member that is not the home server. It carries the assignment that the
 * member knows.
 */
export function notHome(assignment: HomeAssignment | null): SoukError {
  return retryableError('no-home', 'another member is the user’s home server', { assignment })
}

/** Returns a `no-home` error without an assignment, which the client may retry in a second. */
export function noHome(why: string): SoukError {
  return retryableError('no-home', why)
}

/** Classifies an error from a home server for the retry logic. */
export function classifyFailure({ code, data }: SoukError): FailureKind {
  switch (code) {
    case 'outcome-unknown':
      return 'unknown'
    case 'no-home':
      // A `no-home` error with an `assignment` field comes from a member that is not the home server, so
      // another member can be tried. Without that field the error is final: it comes from the home server
      // itself, which lacks some of the user's data.
      return 'assignment' in data ? 'not-done' : 'refused'
    case 'disk-full':
    case 'behind':
    // Retry `forbidden` elsewhere too. It means that this node and the home server disagree about who is a
    // member, so the request did not run.
    case 'forbidden':
      return 'not-done'
    case 'internal':
      return data['notSent'] === true ? 'not-done' : 'refused'
    default:
      return 'refused'
  }
}
