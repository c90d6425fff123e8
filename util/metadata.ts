/**
 * Key-value pairs for integrations, with the limits and the update rules of Stripe
 * (https://docs.stripe.com/metadata).
 */

import { z } from 'zod'
import { ascending } from './comparators.ts'
import { text } from './id-schemas.ts'
import { toIssue, withValues } from './message.ts'

/** The most keys of one object's metadata. */
export const metadataKeysMax = 50
/** The longest key, in characters. */
export const metadataKeyLengthMax = 40
/** The longest value, in characters. */
export const metadataValueLengthMax = 500

/**
 * String values by key. The keys are in canonical order, so equal metadata has equal JSON. An object that has
 * no metadata omits its `metadata` field.
 */
export type Metadata = Readonly<Record<string, string>>
/**
 * A change of metadata. A value of null or an empty string removes its key. A patch that is null itself
 * removes all keys.
 */
export type MetadataPatch = Readonly<Record<string, string | null>> | null

const keyRule = withValues(
  'a key has 1 to {count} characters and no square brackets, and is not __proto__, constructor or prototype',
  { count: metadataKeyLengthMax },
)
/** The message for metadata with too many keys. */
export const tooManyKeys = withValues('metadata has at most {count} keys', { count: metadataKeysMax })

function sortKeys<Value>(entries: [string, Value][]): { [key: string]: Value } {
  return Object.fromEntries(entries.sort(ascending(([key]) => key)))
}

/**
 * Validates a metadata key. Names such as `__proto__` are refused, because the API rejects them in any JSON
 * body, so a form must not be able to store them either.
 */
const keySchema = text()
  .min(1)
  .max(metadataKeyLengthMax)
  .regex(/^(?!(?:__proto__|constructor|prototype)$)[^[\]]*$/)
const valueSchema = text().max(metadataValueLengthMax)

function createSchema<Value extends string | null>(value: z.ZodType<Value, Value>, keysMax: number) {
  // Check the keys before `z.record` parses the object, because it silently drops `__proto__`.
  const checkKeys = (raw: unknown, context: z.RefinementCtx): unknown => {
    const keys = typeof raw === 'object' && raw !== null ? Object.keys(raw) : []
    if (keys.length > keysMax) context.addIssue(toIssue(tooManyKeys))
    else if (!keys.every((key) => keySchema.safeParse(key).success)) context.addIssue(toIssue(keyRule))
    return raw
  }
  return z.preprocess(
    checkKeys,
    z.record(text(), value).overwrite((record) => sortKeys(Object.entries(record))),
  )
}

/** Validates `Metadata`, and puts its keys in canonical order. It is never empty. */
export const metadataSchema: z.ZodType<Metadata> = createSchema(valueSchema.min(1), metadataKeysMax).refine(
  (metadata) => Object.keys(metadata).length > 0,
  'empty',
)
/**
 * Validates a `MetadataPatch`. It may have twice `metadataKeysMax` keys, so that it can remove all existing
 * keys and set as many new ones.
 */
export const metadataPatchSchema: z.ZodType<MetadataPatch> = createSchema(
  valueSchema.nullable(),
  2 * metadataKeysMax,
).nullable()

/**
 * Returns the metadata after a patch, or undefined if none is left. Check the result with `hasTooManyKeys`.
 */
export function mergeMetadata(before: Metadata | undefined, patch?: MetadataPatch): Metadata | undefined {
  if (patch === undefined) return before
  if (patch === null) return undefined
  const entries = Object.entries({ ...before, ...patch }).filter((entry): entry is [string, string] =>
    Boolean(entry[1]),
  )
  return entries.length === 0 ? undefined : sortKeys(entries)
}

/** Returns whether merged metadata exceeds `metadataKeysMax`. */
export function hasTooManyKeys(metadata: Metadata | undefined): boolean {
  return metadata !== undefined && Object.keys(metadata).length > metadataKeysMax
}

/** Returns the size of the objects' metadata as JSON, in bytes. */
export function sumMetadataSizeBytes(
  objects: readonly { readonly metadata?: Metadata | undefined }[],
): number {
  let sizeBytes = 0
  for (const { metadata } of objects)
    if (metadata !== undefined) sizeBytes += Buffer.byteLength(JSON.stringify(metadata))
  return sizeBytes
}
