import { randomUUID } from 'node:crypto'
import type { Logger } from '#util/clock.ts'
import { isSoukError, type SoukError, type ErrorCode, type ErrorData } from '#util/errors.ts'
import { formatMessage, type Message } from '#util/message.ts'

type ProblemKind = {
  readonly status: number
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
    meaning: 'The request is malformed or fails validation. Nothing was changed.',
    remedy: 'Correct the fields listed in `detail` and `errors`, and retry.',
  },
  unauthorized: {
    status: 401,
    title: 'Not authorized',
    meaning: 'The token is missing, expired or revoked.',
    remedy:
      'Send the header “Authorization: Bearer TOKEN”. Below /api/admin, the token is an API key from ' +
      '/admin/keys. A shopper gets a token from POST /api/guests, /api/accounts or /api/session.',
  },
  forbidden: {
    status: 403,
    title: 'Forbidden',
    meaning:
      'The credentials are valid but lack permission: a shopper on an admin route, ' +
      'an API key without the required role, staff on a shopper’s route, ' +
      'or a cookie in a cross-site request.',
    remedy: 'Send a token or API key with the required permission in the Authorization header.',
  },
  'not-found': {
    status: 404,
    title: 'Not found',
    meaning: 'The resource does not exist, or belongs to another user.',
    remedy: 'Check the URL.',
  },
  'method-not-allowed': {
    status: 405,
    title: 'Method not allowed',
    meaning: 'The URL exists, but does not support this method.',
    remedy: 'Use one of the methods in the Allow header.',
  },
  'precondition-failed': {
    status: 412,
    title: 'Precondition failed',
    meaning: 'The resource has changed since you read it (If-Match), or already exists (If-None-Match).',
    remedy: 'Read it again, reapply your change, and send the new ETag.',
  },
  'too-old': {
    status: 410,
    title: 'Cursor too old',
    meaning: 'The event feed no longer retains events this old.',
    remedy: 'Resynchronize from the URLs in `exports`, then resume after `latest`.',
  },
  'other-timeline': {
    status: 410,
    title: 'Other timeline',
    meaning:
      'The shop does not have this event. ' +
      'It was lost when the shop was restored or recovered, or is from another copy of the shop.',
    remedy:
      'Review what you did for events after `fork`, then continue after `fork`. ' +
      'If it is null, take the exports that `exports` names, then continue after `latest`.',
  },
  'too-slow': {
    status: 408,
    title: 'Request timeout',
    meaning: 'The body of the request did not arrive in time. Nothing was changed.',
    remedy: 'Retry over a faster connection.',
  },
  'too-large': {
    status: 413,
    title: 'Content too large',
    meaning: 'The body exceeds the size limit of this endpoint. Nothing was changed.',
    remedy: 'Send a smaller body.',
  },
  'unsupported-type': {
    status: 415,
    title: 'Unsupported media type',
    meaning: 'This endpoint does not accept the content type or encoding of the body.',
    remedy: 'Send an uncompressed body with a type from the Accept header.',
  },
  'key-reused': {
    status: 422,
    title: 'Idempotency-Key reused',
    meaning: 'This Idempotency-Key was already used with a different body. Nothing was changed.',
    remedy: 'Use a new key for each new operation. Repeat a key only with the same body.',
  },
  'too-many-requests': {
    status: 429,
    title: 'Too many requests',
    meaning:
      'This IP address, shopper or account has made more requests or attempts than its limit allows. ' +
      'Nothing was done.',
    remedy: 'Retry after the time in Retry-After.',
    retryAfterSeconds: 60,
  },
  'price-changed': {
    status: 409,
    title: 'Price changed',
    meaning:
      'A price differs from the one that the shopper agreed to. ' +
      'The order was refused, and the cart is unchanged.',
    remedy: 'Show `changes`, read the cart again, and order with its new hash and a new key.',
  },
  'total-changed': {
    status: 409,
    title: 'Total changed',
    meaning:
      'With shipping, tax and discount, the total differs from the one that the shopper agreed to. ' +
      'The order was refused, and the cart is unchanged.',
    remedy: 'Get a new quote, show its total, and order with its hash and a new key.',
  },
  'out-of-stock': {
    status: 409,
    title: 'Out of stock',
    meaning:
      'Less is left of a variant than the cart holds. The order was refused, and the cart is unchanged.',
    remedy:
      'Lower each quantity in `shortages`, to `available` unless that is null, and order with a new key.',
  },
  'unpaid-limit': {
    status: 409,
    title: 'Too much reserved without payment',
    meaning:
      'With this order, the unpaid orders from the client’s IP address would exceed the shop’s `limit` ' +
      'of `max`. The order was refused, and the cart is unchanged.',
    remedy: 'Pay or cancel earlier orders, or order less or without the code, with a new key.',
  },
  'not-shippable': {
    status: 409,
    title: 'Not shippable',
    meaning: 'No shipping rate, or not the chosen one, covers this cart and destination. `reason` says why.',
    remedy:
      'Choose one of `shippingOptions` or another address, ' +
      'get a new quote, and order with its hash and a new key.',
  },
  'credit-limit': {
    status: 409,
    title: 'Credit limit exceeded',
    meaning:
      'With this order, the member would owe more on invoice than their group allows, or they can no longer ' +
      'order on invoice.',
    remedy: 'Order with another payment method, or after earlier invoices are paid. Use a new key.',
  },
  'gift-card-changed': {
    status: 409,
    title: 'Gift card changed',
    meaning:
      'A gift card can’t pay its amount: it has less left, is frozen or closed, or has another currency or code. ' +
      'Nothing was taken off any card.',
    remedy: 'Look up the card’s balance, and try again with that amount and a new key.',
  },
  'discount-invalid': {
    status: 409,
    title: 'Discount code not valid',
    meaning: 'The discount code does not apply to this order. `reason` says why.',
    remedy: 'Get a quote without the code, and order with its hash and a new key.',
  },
  'not-for-sale': {
    status: 409,
    title: 'Not for sale',
    meaning: 'A product is not available for sale.',
    remedy: 'Remove the items in `changes` from the cart, and order with a new key.',
  },
  'cart-changed': {
    status: 409,
    title: 'Cart changed',
    meaning: 'The cart no longer matches the hash that was sent. The order was refused.',
    remedy: 'Show `cart`, and order with its hash and a new key.',
  },
  'already-sold': {
    status: 409,
    title: 'Already sold',
    meaning: 'Another order of the same user already contains items from this cart.',
    remedy: 'Show the order in `order`.',
  },
  'empty-cart': {
    status: 409,
    title: 'Empty cart',
    meaning: 'The cart has no items.',
    remedy: 'Add an item, and order with a new key.',
  },
  conflict: {
    status: 409,
    title: 'Conflict',
    meaning: 'The request conflicts with the current state.',
    remedy: 'Read the current state. `detail` explains the conflict.',
  },
  'needs-confirmation': {
    status: 409,
    title: 'Confirmation needed',
    meaning: 'The change reduces safety, as `detail` explains. Nothing was changed.',
    remedy: 'To do it anyway, send the request again with `?confirm=` and the value of `confirm`.',
  },
  'email-taken': {
    status: 409,
    title: 'Email already registered',
    meaning: 'An account with this email already exists.',
    remedy: 'Log in instead, or use another email.',
  },
  internal: {
    status: 500,
    title: 'Internal error',
    meaning: 'The server failed unexpectedly. The outcome is unknown.',
    remedy: 'Retry with the same Idempotency-Key, and report the `requestId` to the operator.',
  },
  'outcome-unknown': {
    status: 504,
    title: 'Outcome unknown',
    meaning: 'The change was forwarded, but timed out. It may have been applied.',
    remedy: 'Retry with the same Idempotency-Key, at any server.',
  },
  'no-primary': {
    status: 503,
    title: 'No primary',
    meaning: 'The cluster has no primary, so it cannot commit writes. The change was not applied.',
    remedy: 'Try again after Retry-After; an election takes a second or two.',
    retryAfterSeconds: 1,
  },
  'no-home': {
    status: 503,
    title: 'No home server',
    meaning: 'This server cannot reach any server that stores the user’s cart. The change was not applied.',
    remedy: 'Try again after Retry-After, or at another server.',
    retryAfterSeconds: 2,
  },
  behind: {
    status: 503,
    title: 'Behind',
    meaning:
      'This server has not reached the requested catalog version, is not ready yet, ' +
      'or can’t tell whether an API key or a login has been revoked.',
    remedy: 'Try again after Retry-After, or at another server.',
    retryAfterSeconds: 1,
  },
  unhealthy: {
    status: 503,
    title: 'Unhealthy',
    meaning: 'The shop has a trouble that its operator should look at. It may well be selling as usual.',
    remedy: 'The operator runs `souk status`, or opens /cluster.',
    retryAfterSeconds: 60,
  },
  overloaded: {
    status: 503,
    title: 'Overloaded',
    meaning: 'The server is overloaded and rejected the request. Nothing was changed.',
    remedy: 'Try again after Retry-After, or at another server.',
    retryAfterSeconds: 2,
  },
  'disk-full': {
    status: 503,
    title: 'Disk full',
    meaning: 'The server’s disk is full. The change was not applied.',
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
  readonly status: (typeof problemKinds)[ErrorCode]['status']
  /** The untranslated message from which `body.detail` was formatted. The admin translates it. */
  readonly message: Message
  readonly body: { readonly detail: string; readonly [name: string]: unknown }
  readonly headers: Readonly<Record<string, string>>
}

/** Returns the headers that belong to an error, such as Retry-After, Allow and WWW-Authenticate. */
function createHeaders(code: ErrorCode, data: ErrorData, retryAfterSeconds?: number): Problem['headers'] {
  const kind: ProblemKind = problemKinds[code]
  const retry = retryAfterSeconds ?? kind.retryAfterSeconds
  const list = (name: string, values: unknown): object =>
    Array.isArray(values) ? { [name]: values.join(', ') } : {}
  return {
    ...(retry !== undefined && { 'Retry-After': String(Math.max(1, Math.ceil(retry))) }),
    ...(code === 'unauthorized' && { 'WWW-Authenticate': 'Bearer realm="souk"' }),
    ...(code === 'method-not-allowed' ? list('Allow', data['allow']) : {}),
    ...(code === 'unsupported-type' ? list('Accept', data['accepts']) : {}),
    ...(code === 'unsupported-type' ? list('Accept-Encoding', data['acceptsEncodings']) : {}),
  }
}

/**
 * Builds an RFC 9457 problem. Its standard fields, such as `title`, override keys of the same name in `data`.
 */
function problem(code: ErrorCode, message: Message, data: ErrorData, retryAfterSeconds?: number): Problem {
  const { status, title } = problemKinds[code]
  const body = { ...data, type: `/problems/${code}`, title, status, detail: formatMessage(message) }
  return { code, status, message, body, headers: createHeaders(code, data, retryAfterSeconds) }
}

/** Converts a SoukError to a problem. */
export function toProblem({ code, message, source, data, retryAfterSeconds }: SoukError): Problem {
  if (code !== 'needs-confirmation') return problem(code, source.message, data, retryAfterSeconds)
  const how = `to proceed, send the request again with ?confirm=${String(data['confirm'])}`
  return problem(code, `${message}; ${how}`, { ...data, consequence: message })
}

/** What a client is told about an unexpected error, whose own message may reveal internals. */
export const internalMessage = 'The server failed unexpectedly.'

/**
 * Converts any error to an RFC 9457 problem. An unexpected error is logged with the fields of `about` and a
 * new request id, and the client sees only that id. If the error's data has `isLogged`, it was logged
 * already, so it is not logged again and gets no id. The client then sees the error's own message.
 */
export function toProblemOrInternal(logger: Logger, error: unknown, about: object): Problem {
  if (isSoukError(error) && error.code !== 'internal') return toProblem(error)
  if (isSoukError(error) && error.data['isLogged'] === true)
    return problem('internal', error.source.message, {})
  const requestId = randomUUID()
  logger.error({ requestId, ...about, err: error }, 'a request failed unexpectedly')
  return problem('internal', internalMessage, { requestId })
}

/** The errors that a query for one thing, such as an order, can return. */
export const lookupProblems = ['not-found', 'no-primary'] as const

/** The errors that any write to the replicated log can return. */
export const writeProblems = ['conflict', 'no-primary', 'outcome-unknown'] as const

/** The problems of a write that can't conflict with another write. */
export const commitProblems = ['no-primary', 'outcome-unknown'] as const
