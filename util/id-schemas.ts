import { z } from 'zod'
import {
  isCleanText,
  parseCommandId,
  parseHandle,
  parseMemberId,
  parseNodeName,
  parseOrderId,
  parseSku,
  parseUserId,
  parseVariantId,
  type ClusterId,
  type Digest,
  type IncarnationId,
  type Tag,
} from './ids.ts'
import { formatMessage, type Message } from './message.ts'

/**
 * Returns a schema for well-formed text without NUL. Commands and messages use it instead of `z.string()`.
 */
export function text(message = 'not well-formed text') {
  return z.string().refine(isCleanText, message)
}

/**
 * The maximum nesting depth of a `Message`. It bounds the recursion when a message from another node is
 * validated.
 */
const messageDepthMax = 16

function isMessageValue(value: unknown, depth = 0): boolean {
  if (typeof value === 'string') return isCleanText(value)
  if (typeof value === 'number') return true
  if (typeof value !== 'object' || value === null || depth === messageDepthMax) return false
  const isValid = (item: unknown): boolean => isMessageValue(item, depth + 1)
  if (Array.isArray(value)) return value.every(isValid)
  const { id, values } = value as { id?: unknown; values?: unknown }
  if (typeof id !== 'string' || typeof values !== 'object' || values === null) return false
  return isCleanText(id) && Object.values(values).every(isValid)
}

/** Validates a `Message` whose texts are well-formed and have no NUL. */
export const messageSchema = z.custom<Message>(
  (value) => typeof value !== 'number' && !Array.isArray(value) && isMessageValue(value),
  'not a message',
)

/** Returns a schema for a `Message` whose English text has at most `lengthMax` characters. */
export function boundedMessage(lengthMax: number) {
  return messageSchema.refine((message) => formatMessage(message).length <= lengthMax, 'too long')
}

/** Wraps an id parser in a schema, so that each id format is defined only once. */
export function idSchema<T>(parse: (raw: unknown) => T) {
  return z.unknown().transform((raw, context): T => {
    try {
      return parse(raw)
    } catch (error) {
      context.addIssue({ code: 'custom', message: error instanceof Error ? error.message : 'not valid' })
      return z.NEVER
    }
  })
}

const compiledSchemas = new WeakMap<z.ZodType, z.ZodType>()

/** Returns a compiled version of `schema` for hot paths. It compiles on first use to keep startup fast. */
export function compiled<Schema extends z.ZodType>(schema: Schema): Schema {
  return compiledSchemas.getOrInsertComputed(schema, () => z.compile(schema)) as Schema
}

/**
 * Wraps a large part of other schemas, so that `compiled` calls one function for the part instead of copying its
 * code into each of them. V8 needs over 100 MiB to optimize a function with 600 kB of code, and glibc may keep
 * that memory.
 */
export function compiledApart<Schema extends z.ZodType>(schema: Schema): z.ZodLazy<Schema> {
  return z.lazy(() => compiled(schema))
}

type Defined<T> = { [Name in keyof T]: Exclude<T[Name], undefined> }

/** Returns a copy without `undefined` properties, as `exactOptionalPropertyTypes` requires. */
export function omitUndefined<T extends object>(parsed: T): Defined<T> {
  return Object.fromEntries(Object.entries(parsed).filter(([, value]) => value !== undefined)) as Defined<T>
}

/** Validates 16 bytes in hexadecimal notation. */
export const hexIdSchema = text().regex(/^[0-9a-f]{32}$/)

/** Validates a `VariantId`. */
export const variantIdSchema = idSchema(parseVariantId)
/** Validates a `Sku`. */
export const skuSchema = idSchema(parseSku)
/** Validates a product `Handle`. */
export const handleSchema = idSchema(parseHandle)
/** Validates a `MemberId`. */
export const memberIdSchema = idSchema(parseMemberId)
/** Validates a `NodeName`. */
export const nodeNameSchema = idSchema(parseNodeName)
/** Validates a `UserId`. */
export const userIdSchema = idSchema(parseUserId)
/** Validates an `OrderId`. */
export const orderIdSchema = idSchema(parseOrderId)
/** Validates a `CommandId`. */
export const commandIdSchema = idSchema(parseCommandId)
/** Validates the name of a zone: a failure domain such as a data center or a rack. */
export const zoneSchema = text().regex(
  /^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$/,
  'letters, digits, dots, dashes and underscores, up to 63',
)
/** Validates the `Tag` of a cart entry. */
export const tagSchema = text().min(1).max(200) as unknown as z.ZodType<Tag>
/** Validates a `Digest`. */
export const digestSchema = text().regex(/^[0-9a-f]{64}$/) as unknown as z.ZodType<Digest>
/** Validates a `ClusterId`. */
export const clusterIdSchema = hexIdSchema as unknown as z.ZodType<ClusterId>
/** Validates an `IncarnationId`. */
export const incarnationIdSchema = hexIdSchema as unknown as z.ZodType<IncarnationId>

/** A client's id: a keyed hash of its IPv4 address or IPv6 /48. */
export const clientIdSchema = text().min(1).max(64)

/**
 * Returns the schema of a page of a list. `next` is the cursor of the following page, or null on the last
 * page.
 */
export function createPageSchema<Item extends z.ZodType>(item: Item) {
  return z.object({ items: z.array(item), next: text().nullable() })
}

/** Like `createPageSchema`, for a search. `isIndexing` is set while the search index is being built. */
export function createSearchPageSchema<Item extends z.ZodType>(item: Item) {
  return createPageSchema(item).extend({ isIndexing: z.literal(true).optional() })
}

/**
 * Validates the stored language of a shopper's request, such as `fr`. It is absent for the shop's own
 * language.
 */
export const requestLocaleSchema = text().max(35).optional()
