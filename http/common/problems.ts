import { randomUUID } from 'node:crypto'
import type { Logger } from '../../node/util/clock.ts'
import { isSoukError } from '../../node/util/errors.ts'
import type { SoukError, ErrorCode, ErrorData } from '../../node/util/errors.ts'

type ProblemKind = {
  readonly status:
    | 400
    | 401
    | 403
    | 404
    | 405
    | 408
    | 409
    | 410
    | 412
    | 413
    | 415
    | 422
    | 429
    | 500
    | 503
    | 504
  readonly title: string
  readonly meaning: string
  /** Advice for the client. */
  readonly remedy: string
  /** The default for Retry-After, if the error specifies none. */
  readonly retryAfterSeconds?: number
}

/** The HTTP status and documentation of each error code, as served at `/problems/NAME`. */
export const problemKinds = {
  'invalid-request': {
    status: 400,
    title: 'Invalid request',
    meaning: 'The request does not have the required form. Nothing was changed.',
    remedy: 'Correct what `detail` and `errors` name, and send it again.',
  },
  unauthorized: {
    status: 401,
    title: 'Not authorized',
    meaning: 'The request has no valid token: it is missing, has expired, or was logged off.',
    remedy: 'Get a session (POST /api/guests, /api/accounts or /api/session) and send its token.',
  },
  forbidden: {
    status: 403,
    title: 'Forbidden',
    meaning:
      'The token is valid, but not here: shoppers can’t administer, a key allows what its role does, an administrator has no cart, and cookies are not accepted from other sites.',
    remedy: 'Send the token or key for this path in the Authorization header.',
  },
  'not-found': {
    status: 404,
    title: 'Not found',
    meaning: 'Nothing has this name, or it belongs to somebody else.',
    remedy: 'Check the address; lists show what exists.',
  },
  'method-not-allowed': {
    status: 405,
    title: 'Method not allowed',
    meaning: 'The address exists, but not with this method.',
    remedy: 'Use one of the methods in the Allow header.',
  },
  'precondition-failed': {
    status: 412,
    title: 'Precondition failed',
    meaning: 'It has changed since you read it (If-Match), or exists already (If-None-Match).',
    remedy: 'Read it again, change the new state, and send its ETag.',
  },
  'too-old': {
    status: 410,
    title: 'Too old',
    meaning: 'The feed of events no longer goes back so far.',
    remedy: 'Take the exports that `exports` names, then go on after `latest`.',
  },
  'other-timeline': {
    status: 410,
    title: 'Other timeline',
    meaning:
      'The shop does not have this event. It was lost when the shop was restored or recovered, or is from another copy of the shop.',
    remedy:
      'Review what you did for events after `fork`, then continue after `fork`. If it is null, take the exports that `exports` names, then continue after `latest`.',
  },
  'too-slow': {
    status: 408,
    title: 'Too slow',
    meaning: 'The body of the request did not arrive in time. Nothing was changed.',
    remedy: 'Send it again over a better connection.',
  },
  'too-large': {
    status: 413,
    title: 'Too large',
    meaning: 'The body is larger than this address allows. Nothing was changed.',
    remedy: 'Send less at a time.',
  },
  'unsupported-type': {
    status: 415,
    title: 'Unsupported media type',
    meaning: 'This address does not read bodies with this content type or compression.',
    remedy: 'Send a content type of the Accept header, without compression.',
  },
  'key-reused': {
    status: 422,
    title: 'Idempotency-Key reused',
    meaning: 'This Idempotency-Key was used before with another body. Nothing was done this time.',
    remedy: 'Use a new key for each new operation. Repeat a key only with the same body.',
  },
  'too-many-requests': {
    status: 429,
    title: 'Too many requests',
    meaning:
      'This IP address, shopper or account has made more requests or attempts than its limit allows. Nothing was done.',
    remedy: 'Wait as long as Retry-After says.',
    retryAfterSeconds: 60,
  },
  'price-changed': {
    status: 409,
    title: 'Price changed',
    meaning:
      'A price is not the one that the shopper agreed to. The order was refused, and the cart is unchanged.',
    remedy: 'Show `changes`, read the cart again, and order with its new hash and a new key.',
  },
  'not-for-sale': {
    status: 409,
    title: 'Not for sale',
    meaning: 'The product is not for sale, or no longer.',
    remedy: 'Remove what `changes` names from the cart, and order with a new key.',
  },
  'cart-changed': {
    status: 409,
    title: 'Cart changed',
    meaning: 'The cart is not the one whose hash was sent. The order was refused.',
    remedy: 'Show `cart`, and order with its hash and a new key.',
  },
  'already-sold': {
    status: 409,
    title: 'Already sold',
    meaning: 'Another order of the same user has taken entries of the cart.',
    remedy: 'Look at the order that `order` names.',
  },
  'empty-cart': {
    status: 409,
    title: 'Empty cart',
    meaning: 'There was nothing to order.',
    remedy: 'Add something, and order with a new key.',
  },
  conflict: {
    status: 409,
    title: 'Conflict',
    meaning: 'The current state does not allow it.',
    remedy: 'Read the current state; `detail` says what prevents it.',
  },
  'needs-confirmation': {
    status: 409,
    title: 'Confirmation needed',
    meaning: 'The change removes a protection, and `detail` says which. Nothing was changed.',
    remedy: 'To do it anyway, send the request again with `?confirm=` and the value of `confirm`.',
  },
  'email-taken': {
    status: 409,
    title: 'E-mail address taken',
    meaning: 'An account with this e-mail address exists.',
    remedy: 'Log on instead, or use another address.',
  },
  internal: {
    status: 500,
    title: 'Internal error',
    meaning: 'The server met a bug. It is unknown whether anything was changed.',
    remedy: 'Repeat the request with the same Idempotency-Key, and tell the operator the `requestId`.',
  },
  'outcome-unknown': {
    status: 504,
    title: 'Outcome unknown',
    meaning: 'The change was sent on, but no answer came in time. It may have happened.',
    remedy: 'Repeat the request with the same Idempotency-Key, at any server.',
  },
  'no-primary': {
    status: 503,
    title: 'No primary',
    meaning: 'There is no primary right now, so nothing can be decided. The change did not happen.',
    remedy: 'Try again after Retry-After; an election takes a second or two.',
    retryAfterSeconds: 1,
  },
  'no-home': {
    status: 503,
    title: 'No home',
    meaning: 'This server can’t reach any server that keeps this user’s cart. The change did not happen.',
    remedy: 'Try again after Retry-After, or at another server.',
    retryAfterSeconds: 2,
  },
  behind: {
    status: 503,
    title: 'Behind',
    meaning: 'This server has not reached the catalog version that you asked for, or is not ready yet.',
    remedy: 'Try again after Retry-After, or at another server.',
    retryAfterSeconds: 1,
  },
  overloaded: {
    status: 503,
    title: 'Overloaded',
    meaning: 'The server has more to do than it can handle. Nothing was done.',
    remedy: 'Try again after Retry-After, or at another server.',
    retryAfterSeconds: 2,
  },
  'disk-full': {
    status: 503,
    title: 'Disk full',
    meaning: 'The server can’t store anything right now. The change did not happen.',
    remedy: 'Try another server. The operator must free disk space.',
    retryAfterSeconds: 10,
  },
  'storage-failed': {
    status: 503,
    title: 'Storage failed',
    meaning: 'The files of this server were deleted, replaced or damaged. The request was not processed.',
    remedy: 'Try another server. The operator must restart or replace this one.',
    retryAfterSeconds: 10,
  },
} as const satisfies { readonly [code in ErrorCode]: ProblemKind }

/** An error response in the form of RFC 9457 problem details. */
export type Problem = {
  readonly code: ErrorCode
  readonly status: ProblemKind['status']
  readonly body: { readonly detail: string; readonly [name: string]: unknown }
  readonly headers: { readonly [name: string]: string }
}

/** Returns the headers that belong to an error, such as Retry-After, Allow and WWW-Authenticate. */
function createHeaders(code: ErrorCode, data: ErrorData, retryAfterSeconds?: number): Problem['headers'] {
  const kind: ProblemKind = problemKinds[code]
  const retry = retryAfterSeconds ?? kind.retryAfterSeconds
  const list = (name: string, values: unknown): object =>
    Array.isArray(values) ? { [name]: values.join(', ') } : {}
  return {
    ...(retry === undefined ? {} : { 'Retry-After': String(Math.max(1, Math.ceil(retry))) }),
    ...(code === 'unauthorized' ? { 'WWW-Authenticate': 'Bearer realm="souk"' } : {}),
    ...(code === 'method-not-allowed' ? list('Allow', data['allow']) : {}),
    ...(code === 'unsupported-type' ? list('Accept', data['accepts']) : {}),
    ...(code === 'unsupported-type' ? list('Accept-Encoding', data['acceptsEncodings']) : {}),
  }
}

/** The standard members of RFC 9457 override keys of the same name in `data`. */
function problem(code: ErrorCode, detail: string, data: ErrorData, retryAfterSeconds?: number): Problem {
  const { status, title } = problemKinds[code]
  const body = { ...data, type: `/problems/${code}`, title, status, detail }
  return { code, status, body, headers: createHeaders(code, data, retryAfterSeconds) }
}

/** Converts a SoukError to a problem. */
export function toProblem({ code, message, data, retryAfterSeconds }: SoukError): Problem {
  if (code !== 'needs-confirmation') return problem(code, message, data, retryAfterSeconds)
  const how = `if you want that, send the request again with ?confirm=${String(data['confirm'])}`
  return problem(code, `${message}; ${how}`, { ...data, consequence: message })
}

/**
 * Converts any error to a problem. An unexpected error is logged with the fields of `about` and a request id, and the
 * client sees only that id.
 */
export function toProblemOrInternal(logger: Logger, error: unknown, about: object): Problem {
  if (isSoukError(error) && error.code !== 'internal') return toProblem(error)
  const requestId = randomUUID()
  logger.error({ requestId, ...about, err: error }, 'a request failed unexpectedly')
  return problem('internal', 'The server met an unexpected error.', { requestId })
}
