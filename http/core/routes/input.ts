/** Reads and validates queries, paths, headers and bodies. Invalid input throws a SoukError. */

import { hash } from 'node:crypto'
import type { IncomingHttpHeaders } from 'node:http'
import { setTimeout } from 'node:timers/promises'
import type { Context } from 'hono'
import { z } from 'zod'
import {
  formFieldsMax,
  jsonDepthMax,
  jsonFieldsMax,
  jsonSizeBytesMax,
  largeJsonSizeBytesMax,
} from '#http/core/limits.ts'
import { stripBom } from '#util/bom.ts'
import { SoukError } from '#util/errors.ts'
import {
  fieldErrorsMax,
  type FieldError,
  invalidRequest,
  invalidField,
  requireValid,
} from '#util/field-errors.ts'
import { isCleanText, parseCommandId, type CommandId } from '#util/ids.ts'
import { atField, getIssueMessage, nested, withValues, type Message } from '#util/message.ts'
import { truncate } from '#util/unicode.ts'
import { getRouteOptions } from './options.ts'
import { parseInput } from './parse-input.ts'
import { keyField, keyLengthMax } from './request-schemas.ts'

/** A field name from the client is truncated to this length in error messages. */
const nameLengthMax = 100

const shorten = (name: string): string => truncate(name, nameLengthMax)

/**
 * Returns one error per invalid field. Unknown fields come first, because a typo also makes a field missing.
 */
export function listFieldErrors({ issues }: z.ZodError): FieldError[] {
  const unknown = issues.flatMap((issue) =>
    issue.code === 'unrecognized_keys'
      ? issue.keys
          .slice(0, fieldErrorsMax)
          .map((key) => ({ path: [...issue.path, key], message: 'unknown field' }))
      : [],
  )
  const others = issues
    .filter(({ code }) => code !== 'unrecognized_keys')
    .map((issue) => ({ path: issue.path, message: getIssueMessage(issue) }))
  return [...unknown, ...others]
    .slice(0, fieldErrorsMax)
    .map(({ path, message }) => ({ path: path.map((part) => shorten(String(part))).join('.'), message }))
}

/** Parses `value`, or throws `invalid-request` with `errors: [{path, message}]`. */
export function check<S extends z.ZodType>(schema: S, value: unknown, what: string): z.output<S> {
  const parsed = parseInput(schema, value)
  if (parsed.success) return parsed.data
  const errors = listFieldErrors(parsed.error)
  // Some issues only violate a rule of this shop, such as an amount in the wrong currency. If all issues are
  // of that kind, throw the same error that the node's own validation would.
  if (parsed.error.issues.every((issue) => issue.code === 'custom' && issue.params?.['isShopRule'] === true))
    requireValid(errors)
  const first = errors[0]
  const where = first === undefined || first.path === '' ? what : `${what}: ${first.path}`
  throw invalidRequest(atField(where, first?.message ?? 'not valid'), errors)
}

/**
 * Validates a form with the schema of a JSON body. Fields that the schema lacks, such as `next`, are ignored.
 */
export function checkForm<S extends z.ZodObject>(schema: S, fields: object): z.output<S> {
  const shared = Object.entries(fields).filter(([name]) => Object.hasOwn(schema.shape, name))
  return check(schema, Object.fromEntries(shared), 'form')
}

/**
 * Checks a body field that repeats a path parameter.
 * @throws `invalid-request` if the two differ.
 */
export function requireSameAsPath(field: string, inPath: string, inBody: string | undefined): void {
  if (inBody !== undefined && inBody !== inPath) throw invalidField(field, 'does not match the path')
}

/**
 * @throws `invalid-request` if the query has a parameter that is not in `known`, or repeats one that is not
 * in `lists`.
 */
export function requireKnownParameters(
  context: Context,
  known: readonly string[],
  lists: readonly string[] = [],
): void {
  const { url } = context.req
  if (!url.includes('?')) return
  const seen = new Set<string>()
  for (const name of new URL(url).searchParams.keys()) {
    if (!known.includes(name))
      throw invalidField(
        shorten(name),
        `unknown query parameter; this endpoint takes ${known.join(', ') || 'none'}`,
      )
    if (seen.has(name) && !lists.includes(name))
      throw invalidField(name, 'this query parameter is given more than once')
    seen.add(name)
  }
}

/**
 * Rejects a conditional header that is not in `known`, because ignoring it would leave the write unprotected.
 *
 * @throws `invalid-request`
 */
export function requireKnownPreconditions(context: Context, known: readonly string[]): void {
  for (const name of ['If-Match', 'If-None-Match'])
    if (readHeader(context, name.toLowerCase()) !== undefined && !known.includes(name))
      throw invalidField(name, 'this endpoint does not evaluate this header')
}

/**
 * Parses the query, using the first value of each name that is not in `lists`. Ignores unknown names, such as
 * tracking parameters.
 */
export function readQuery<S extends z.ZodType>(
  context: Context,
  schema: S,
  lists: readonly string[] = [],
): z.output<S> {
  const repeated = lists.map((name) => [name, context.req.queries(name)]).filter(([, values]) => values)
  return checkQuery({ ...context.req.query(), ...Object.fromEntries(repeated) }, schema)
}

/**
 * Validates decoded query parameters.
 * @throws `invalid-request`
 */
export function checkQuery<S extends z.ZodType>(
  query: Readonly<Record<string, string | readonly string[]>>,
  schema: S,
): z.output<S> {
  const message = 'not well-formed text'
  for (const [path, value] of Object.entries(query))
    if (!(typeof value === 'string' ? isCleanText(value) : value.every(isCleanText)))
      throw invalidRequest(atField(`query: ${path}`, message), [{ path, message }])
  return check(schema, query, 'query')
}

/** Returns the request's media type in lower case and without parameters, or an empty string. */
export function contentType(context: Context): string {
  const header = context.req.header('content-type') ?? ''
  const end = header.indexOf(';')
  return (end < 0 ? header : header.slice(0, end)).trim().toLowerCase()
}

/**
 * Returns the request's media type.
 * @throws `unsupported-type` if it is not in `accepted`.
 */
export function requireType<T extends string>(context: Context, accepted: readonly T[]): T {
  const given = contentType(context)
  const type = accepted.find((candidate) => candidate === given)
  if (type !== undefined) return type
  const actual = given === '' ? 'no content type' : given
  throw new SoukError('unsupported-type', `this endpoint accepts ${accepted.join(' or ')}, not ${actual}`, {
    accepts: accepted,
  })
}

/** Rejects compressed request bodies, which no endpoint supports (RFC 9110, section 15.5.16). */
function rejectEncoded(context: Context): void {
  const encoding = readHeader(context, 'content-encoding')?.trim().toLowerCase()
  if (encoding === undefined || encoding === '' || encoding === 'identity') return
  throw new SoukError('unsupported-type', `this endpoint accepts only uncompressed bodies, not ${encoding}`, {
    acceptsEncodings: ['identity'],
  })
}

function tooLarge(sizeBytesMax: number): SoukError {
  return new SoukError(
    'too-large',
    withValues('the body may have at most {count} bytes', { count: sizeBytesMax }),
    { sizeBytesMax },
  )
}

/**
 * Maps a connection reset to `invalid-request`, so that a client's disconnect is not logged as a server
 * error.
 */
function mapConnectionReset(error: unknown): unknown {
  const isCutOff = error instanceof Error && 'code' in error && error.code === 'ECONNRESET'
  return isCutOff ? new SoukError('invalid-request', 'the body was cut off', {}, { cause: error }) : error
}

function checkContentLength(context: Context, sizeBytesMax: number): void {
  if (Number(readHeader(context, 'content-length') ?? 0) > sizeBytesMax) throw tooLarge(sizeBytesMax)
}

/**
 * Streams the request body.
 * @throws `too-large` beyond the limit, `unsupported-type` if it is compressed.
 */
async function* bodyChunks(context: Context, sizeBytesMax: number): AsyncGenerator<Uint8Array> {
  checkContentLength(context, sizeBytesMax)
  const body = context.req.raw.body
  if (body === null) return
  rejectEncoded(context)
  let sizeBytes = 0
  try {
    for await (const chunk of body) {
      sizeBytes += chunk.byteLength
      if (sizeBytes > sizeBytesMax) throw tooLarge(sizeBytesMax)
      yield chunk
    }
  } catch (error) {
    throw mapConnectionReset(error)
  }
}

/**
 * Reads the whole request body.
 * @throws `too-large` beyond the route's limit, `unsupported-type` if it is compressed.
 */
export function readBody(context: Context): Promise<Buffer> {
  return readBytes(context, getRouteOptions(context).bodySizeBytesMax)
}

/** Like `readBody`, up to the route's `uploadSizeBytesMax`. */
export function readUpload(context: Context): Promise<Buffer> {
  return readBytes(context, getRouteOptions(context).uploadSizeBytesMax)
}

/** Like `readUpload`, as a stream. */
export function streamUpload(context: Context): AsyncGenerator<Uint8Array> {
  return bodyChunks(context, getRouteOptions(context).uploadSizeBytesMax ?? jsonSizeBytesMax)
}

async function readBytes(context: Context, sizeBytesMax = jsonSizeBytesMax): Promise<Buffer> {
  if (readHeader(context, 'transfer-encoding') !== undefined)
    return Buffer.concat(await Array.fromAsync(bodyChunks(context, sizeBytesMax)))
  // A body of known length is read in one call, which avoids the cost of creating a web stream.
  checkContentLength(context, sizeBytesMax)
  try {
    const bytes = Buffer.from(await context.req.raw.arrayBuffer())
    if (bytes.length > sizeBytesMax) throw tooLarge(sizeBytesMax)
    if (bytes.length > 0) rejectEncoded(context)
    return bytes
  } catch (error) {
    throw mapConnectionReset(error)
  }
}

const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

/**
 * Decodes UTF-8.
 * @throws `invalid-request` for a malformed sequence.
 */
export function decodeText(bytes: Uint8Array, what: string): string {
  try {
    return utf8.decode(bytes)
  } catch (error) {
    throw new SoukError(
      'invalid-request',
      withValues('{what} is not UTF-8', { what: nested(what) }),
      {},
      { cause: error },
    )
  }
}

/**
 * Parses untrusted JSON. It ignores a byte order mark, as RFC 8259 allows.
 *
 * @throws `invalid-request` for bad syntax, deep nesting, an object with too many fields, prototype keys,
 * infinite numbers, or strings that cannot be stored.
 */
export function parseJson(text: string, what: string): unknown {
  // A longer text is a line of an import. JSON.parse would take most of a second for its millions of values.
  if (
    text.length > largeJsonSizeBytesMax &&
    text.replaceAll(/\\./g, '').replaceAll(/"[^"]*"|\s+/g, '').length > largeJsonSizeBytesMax
  )
    throw invalidRequest(withValues('{what} has too many values', { what: nested(what) }))
  let value: unknown
  try {
    value = JSON.parse(stripBom(text))
  } catch (error) {
    throw new SoukError(
      'invalid-request',
      withValues('{what} is not JSON', { what: nested(what) }),
      {},
      { cause: error },
    )
  }
  const invalid = findForbidden(value, [])
  if (invalid !== null)
    throw invalidRequest(
      atField(nested(what), invalid.path ? atField(invalid.path, invalid.message) : invalid.message),
      [invalid],
    )
  return value
}

/** Keys that could cause prototype pollution. */
const forbiddenNames = new Set(['__proto__', 'constructor', 'prototype'])

/** `path` is a stack that all calls share, because a body may have a million values. */
function findForbidden(value: unknown, path: (string | number)[]): FieldError | null {
  const fail = (message: Message): FieldError => ({ path: path.join('.'), message })
  if (path.length > jsonDepthMax) return fail(`deeper than ${jsonDepthMax} levels`)
  if (typeof value === 'string') return isCleanText(value) ? null : fail('not well-formed text')
  if (typeof value === 'number') return Number.isFinite(value) ? null : fail('the number is too large')
  if (typeof value !== 'object' || value === null) return null
  const names = Array.isArray(value) ? null : Object.keys(value)
  if (names && names.length > jsonFieldsMax) return fail(tooManyFields(jsonFieldsMax))
  if (names?.some((name) => forbiddenNames.has(name) || !isCleanText(name)))
    return fail('a key that is not allowed')
  for (const name of names ?? (value as unknown[]).keys()) {
    path.push(name)
    const invalid = findForbidden(Reflect.get(value, name), path)
    if (invalid !== null) return invalid
    path.pop()
  }
  return null
}

function tooManyFields(count: number): Message {
  return withValues('has more than {count} fields', { count })
}

/**
 * Counts the fields of a form before it is parsed. `separator` is what stands between two fields.
 * @throws `too-large` beyond `formFieldsMax`.
 */
export function requireFewFields(form: Buffer, separator: string): void {
  for (let count = 1, at = form.indexOf(separator); at >= 0; at = form.indexOf(separator, at + 1))
    if (++count > formFieldsMax)
      throw new SoukError('too-large', atField('form', tooManyFields(formFieldsMax)))
}

/** Returns whether the request has neither a content type nor a body. */
async function isBodyMissing(context: Context): Promise<boolean> {
  return contentType(context) === '' && (await readBytes(context)).length === 0
}

/** Throws `invalid-request` if the request has neither a content type nor a body. */
export async function requireBody(context: Context): Promise<void> {
  if (await isBodyMissing(context)) throw invalidRequest('the body is missing')
}

const noFields = z.strictObject({})

/**
 * Accepts an empty body or `{}`, which many clients send.
 * @throws `invalid-request` for any other body.
 */
export async function requireNoBody(context: Context): Promise<void> {
  const bytes = await readBytes(context)
  if (bytes.length === 0) return
  const what = 'this endpoint takes no body'
  if (!contentType(context).endsWith('json')) throw invalidRequest(what)
  check(noFields, parseJson(decodeText(bytes, 'the body'), 'the body'), what)
}

type JsonOptions = {
  readonly types: readonly string[]
  /** Whether the request may omit its body, which then counts as `{}`. */
  readonly isOptional: boolean
}

/** Parsing and checking a JSON body of this size takes about 10 ms. */
const yieldingSizeBytes = 256 * 1024

/**
 * Reads a JSON body, and passes it to `validate`.
 * @throws `unsupported-type`, `too-large` or `invalid-request`.
 */
export async function readJson<Body>(
  context: Context,
  { types, isOptional }: JsonOptions,
  validate: (json: unknown) => Body,
): Promise<Body> {
  if (!types.includes(contentType(context))) {
    if (!isOptional) await requireBody(context)
    else if (await isBodyMissing(context)) return validate({})
    requireType(context, types)
  }
  const bytes = await readBody(context)
  const body = await validate(parseJson(decodeText(bytes, 'the body'), 'the body'))
  // The handler of a large body is slow too, so let heartbeats pass first.
  if (bytes.length > yieldingSizeBytes) await setTimeout(1)
  return body
}

/**
 * Derives the id of a command for the replicated log from its content, as `KIND:SHA-256(content)`. Every node
 * computes the same id, so a retry is recognized as a duplicate even at another node.
 */
export function computeCommandId(kind: string, content: readonly unknown[]): CommandId {
  return parseCommandId(`${kind}:${hash('sha256', JSON.stringify(content))}`)
}

/** Binds the key of a request that returns a secret to its sender, so that nobody else can repeat it. */
export function toSenderKey(sender: { readonly id: string }, key: string | undefined): string | undefined {
  return key === undefined ? undefined : computeCommandId('sender', [sender.id, key])
}

/**
 * Returns the Idempotency-Key header, or undefined without one.
 * @throws `invalid-request` if it is malformed.
 */
export function idempotencyKey(context: Context): string | undefined {
  const key = readHeader(context, 'idempotency-key')
  if (key === undefined || keyField.safeParse(key).success) return key
  const detail = `Idempotency-Key: 1 to ${keyLengthMax} printable characters`
  throw invalidField('Idempotency-Key', 'not a valid idempotency key', detail)
}

/** Returns the path parameter `name`, or an empty string if the route has none. */
export function pathParameter(context: Context, name: string): string {
  return context.req.param(name) ?? ''
}

/**
 * Parses the path parameter `name`.
 * @throws `not-found` if it is malformed.
 */
export function pathId<T>(context: Context, name: string, parse: (raw: unknown) => T, what: string): T {
  try {
    return parse(context.req.param(name))
  } catch (error) {
    throw new SoukError('not-found', `there is no such ${what}`, {}, { cause: error })
  }
}

/**
 * Returns a header from Node's parsed request, which is faster than Hono's Headers. `name` must be in lower
 * case.
 *
 * Don't use it for Authorization or Content-Type. A request that repeats one of these must be rejected, but
 * Node silently drops the duplicate.
 */
export function readHeader(context: Context, name: string): string | undefined {
  const incoming = getIncoming(context)
  if (incoming === undefined) return context.req.header(name)
  const value = incoming.headers[name]
  return Array.isArray(value) ? value.join(', ') : value
}

/**
 * Returns an ETag as Souk has sent it. A proxy that compresses a response marks its ETag: nginx as `W/"6"`, and
 * Caddy and Apache as `"6-gzip"`. The resource is the same, so such an ETag also counts in If-Match.
 */
export function toOwnEtag(tag: string): string {
  return tag.trim().replaceAll(/^W\/|-(gzip|br|zstd|deflate)(?="$)/g, '')
}

/** Returns whether an If-None-Match header matches `etag`, by weak comparison (RFC 9110, section 13.1.2). */
export function matchesEtag(ifNoneMatch: string | undefined, etag: string | undefined): boolean {
  if (ifNoneMatch === undefined || etag === undefined) return false
  return ifNoneMatch.split(',').some((tag) => tag.trim() === '*' || toOwnEtag(tag) === toOwnEtag(etag))
}

/** The parts of Node's request that identify the client. */
export type Incoming = {
  readonly headers: IncomingHttpHeaders
  readonly socket: {
    readonly remoteAddress?: string | undefined
    readonly encrypted?: boolean
    readonly writable?: boolean
  }
}

/** Returns the Node request behind a Hono context, or undefined for an in-process request. */
export function getIncoming(context: Context): Incoming | undefined {
  return (context.env as { incoming?: Incoming } | undefined)?.incoming
}
