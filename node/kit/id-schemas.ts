/** Schemas of texts and identifiers, for every door by which they come in. */
import { z } from 'zod'
import type {
  ClusterId,
  CommandId,
  Digest,
  Handle,
  LifeId,
  MemberId,
  NodeName,
  OrderId,
  Sku,
  Tag,
  UserId,
} from './ids.ts'
import {
  isCleanText,
  parseCommandId,
  parseHandle,
  parseMemberId,
  parseNodeName,
  parseOrderId,
  parseSku,
  parseUserId,
} from './ids.ts'

/** Every text of a command or a message is one of these, in the place of `z.string()`. */
export function text() {
  return z.string().refine(isCleanText, 'not a text')
}

/** Runs an id parser inside a schema, so that every door uses the one definition of an id. */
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

/** The same schema as generated code, for what comes all the time. It is made at its first use, so a start takes no longer. */
export function compiled<Schema extends z.ZodType>(schema: Schema): Schema {
  return compiledSchemas.getOrInsertComputed(schema, () => z.compile(schema)) as Schema
}

/** A parsed value may hold `undefined`; our own types know only absence. */
export function withoutAbsent<T extends object>(
  parsed: T,
): { [Name in keyof T]: Exclude<T[Name], undefined> } {
  const present = Object.entries(parsed).filter(([, value]) => value !== undefined)
  return Object.fromEntries(present) as { [Name in keyof T]: Exclude<T[Name], undefined> }
}

export const skuSchema = idSchema<Sku>(parseSku)
export const handleSchema = idSchema<Handle>(parseHandle)
export const memberIdSchema = idSchema<MemberId>(parseMemberId)
export const nodeNameSchema = idSchema<NodeName>(parseNodeName)
export const userIdSchema = idSchema<UserId>(parseUserId)
export const orderIdSchema = idSchema<OrderId>(parseOrderId)
export const commandIdSchema = idSchema<CommandId>(parseCommandId)
/** Where a node stands: a data centre, a rack, whatever fails as a whole. */
export const zoneSchema = text().regex(
  /^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$/,
  'letters, digits, dots, dashes and underscores, up to 63',
)
export const tagSchema = text().min(1).max(200) as unknown as z.ZodType<Tag>
export const digestSchema = text().regex(/^[0-9a-f]{64}$/) as unknown as z.ZodType<Digest>
export const clusterIdSchema = text().regex(/^[0-9a-f]{32}$/) as unknown as z.ZodType<ClusterId>
export const lifeIdSchema = text().regex(/^[0-9a-f]{32}$/) as unknown as z.ZodType<LifeId>
