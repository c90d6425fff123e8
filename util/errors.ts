import { formatMessage, type Message } from './message.ts'

/** All error codes. Each code also names a page that documents the problem type. */
export const errorCodes = [
  'invalid-request',
  'unauthorized',
  'forbidden',
  'not-found',
  'method-not-allowed',
  'precondition-failed',
  'too-old',
  'other-timeline',
  'too-slow',
  'too-large',
  'unsupported-type',
  'key-reused',
  'too-many-requests',
  'price-changed',
  'total-changed',
  'out-of-stock',
  'unpaid-limit',
  'not-shippable',
  'discount-invalid',
  'gift-card-changed',
  'credit-limit',
  'not-for-sale',
  'cart-changed',
  'already-sold',
  'empty-cart',
  'conflict',
  'needs-confirmation',
  'email-taken',
  'internal',
  'outcome-unknown',
  'no-primary',
  'no-home',
  'behind',
  'unhealthy',
  'overloaded',
  'disk-full',
  'storage-failed',
] as const

/** The code of a `SoukError`. */
export type ErrorCode = (typeof errorCodes)[number]

/** JSON data that becomes extension members of the RFC 9457 problem document. */
export type ErrorData = Readonly<Record<string, unknown>>

/** Returns `data` with English messages in `errors`, its list of field errors. */
function formatData(data: ErrorData): ErrorData {
  const { errors } = data
  if (!Array.isArray(errors)) return data
  const format = (error: { message: Message }) => ({ ...error, message: formatMessage(error.message) })
  return { ...data, errors: errors.map(format) }
}

/** An expected error with a code. Anything else that is thrown is a bug and is reported as `internal`. */
export class SoukError extends Error {
  override readonly name = 'SoukError'
  readonly code: ErrorCode
  readonly data: ErrorData
  /** The value of the `Retry-After` header. */
  readonly retryAfterSeconds: number | undefined
  readonly #source: { readonly message: Message; readonly data: ErrorData }

  constructor(
    code: ErrorCode,
    message: Message,
    data: ErrorData = {},
    options: { retryAfterSeconds?: number; cause?: unknown } = {},
  ) {
    super(formatMessage(message), options.cause === undefined ? undefined : { cause: options.cause })
    this.code = code
    this.data = formatData(data)
    this.retryAfterSeconds = options.retryAfterSeconds
    this.#source = { message, data }
  }

  /**
   * The message and data as they were passed to the constructor, with their ids and values. The properties
   * `message` and `data` are already formatted in English. Use `source` to translate the error or to forward
   * it.
   */
  get source(): { readonly message: Message; readonly data: ErrorData } {
    return this.#source
  }
}

/** Returns a `not-found` error. */
export const notFound = (message: Message): SoukError => new SoukError('not-found', message)
/** Returns a `conflict` error. */
export const conflict = (message: Message, data?: ErrorData): SoukError =>
  new SoukError('conflict', message, data)
/** Returns a `forbidden` error. */
export const forbidden = (message: Message): SoukError => new SoukError('forbidden', message)

/**
 * Returns the result of a lookup.
 * @throws `not-found` with `message` if the result is null or undefined
 */
export function requireFound<Value>(value: Value | null | undefined, message: Message): Value {
  if (value === null || value === undefined) throw notFound(message)
  return value
}

/** Returns the message of any thrown value. */
export function getErrorMessage(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}

/** Returns whether `error` is an expected error rather than a bug. */
export function isSoukError(error: unknown): error is SoukError {
  return error instanceof SoukError
}

/** Returns whether `error` is an expected error with any of the `codes`. */
export function hasErrorCode(error: unknown, ...codes: ErrorCode[]): error is SoukError {
  return isSoukError(error) && codes.includes(error.code)
}

/** Rethrows `error` if it is a bug rather than an expected error. */
export function rethrowUnexpected(error: unknown): asserts error is SoukError {
  if (!isSoukError(error)) throw error
}

/** Rethrows `error` unless it is an expected error with any of the `codes`. */
export function rethrowUnless(error: unknown, ...codes: ErrorCode[]): asserts error is SoukError {
  if (!hasErrorCode(error, ...codes)) throw error
}

/** Returns null for an expected error, and rethrows a bug. Use it as a promise's rejection handler. */
export function ignoreExpected(error: unknown): null {
  rethrowUnexpected(error)
  return null
}

/** Returns null for `not-found`, and rethrows any other error. Pass it to `catch`. */
export function ignoreNotFound(error: unknown): null {
  if (hasErrorCode(error, 'not-found')) return null
  throw error
}

/**
 * Rethrows an error that followed a side effect, which `what` describes.
 * @throws `outcome-unknown` for a SoukError, because its own code would tell the client that nothing
 * happened.
 */
export function rethrowAfterSideEffect(what: string, error: unknown): never {
  rethrowUnexpected(error)
  throw new SoukError('outcome-unknown', `${what}, but a later step failed`, {}, { cause: error })
}

/**
 * A violated invariant. It always indicates a bug in Souk, never bad input, and the node must not continue.
 */
export class InvariantError extends Error {
  override readonly name = 'InvariantError'
}

/**
 * A database is unusable: I/O error, corruption, or a file of another cluster. The node stops voting and
 * exits.
 */
export class StorageError extends Error {
  override readonly name = 'StorageError'
  /** The path of the affected file or directory. */
  readonly file: string
  /** The message without the path. */
  readonly reason: string

  constructor(file: string, message: string, cause?: unknown) {
    super(`${file}: ${message}`, cause === undefined ? undefined : { cause })
    this.file = file
    this.reason = message
  }
}

/**
 * A database is corrupt or is not Souk's. A corrupt `shop.db` is moved aside; for other files the node
 * refuses to start.
 */
export class CorruptDatabaseError extends StorageError {}

/**
 * An open file was deleted or replaced on disk. Its content now exists only through this process's open
 * descriptor, and is lost when the process exits.
 */
export class UnlinkedFileError extends StorageError {}

/**
 * The data directory is outdated: the node has since run from another copy of it, or `souk recover` rebuilt
 * the cluster without this node.
 */
export class StaleDataError extends StorageError {}

/** Throws `InvariantError` unless `condition` holds. `why` states the invariant. */
export function assert(condition: unknown, why: string): asserts condition {
  if (!condition) throw new InvariantError(`invariant broken: ${why}`)
}

/** The message of `precondition-failed` for a revision that is no longer current. */
export const staleRevisionMessage = 'somebody else has changed this since you read it'

/**
 * Returns whether an error comes from this node's storage, such as a full disk or a lock, as opposed to a bug
 * in a command.
 */
export function isStorageFailure(error: unknown): boolean {
  if (isSoukError(error)) return error.code === 'disk-full'
  // Any remaining `SQLITE_` code is a storage failure. `translateError` has already turned the errors that a
  // faulty command can cause, such as constraint violations, into `InvariantError`.
  const { code } = (error ?? {}) as { code?: unknown }
  return error instanceof StorageError || (typeof code === 'string' && code.startsWith('SQLITE_'))
}
