import { z } from '@hono/zod-openapi'
import type { HeaderList } from './responses.ts'

/** An RFC 3339 timestamp in a response. */
export const timeField = z.string().openapi({ format: 'date-time' })
/** The response schema of a node's name and URL. */
export const nodeResponse = responseObject('Node', { node: z.string(), url: z.string() })

/** Returns the response schema of a list that has no pages. */
export function createItemsSchema<Item extends z.ZodType>(item: Item) {
  return z.object({ items: z.array(item) })
}

/** Returns the response schema of a cursor-paginated list, with optional extra fields. */
export function createListSchema(item: z.ZodType, more: z.ZodRawShape = {}): z.ZodObject {
  return z.object({ items: z.array(item), next: z.string().nullable(), ...more })
}

/**
 * The schema of the Souk-Stale response header. It marks data that may be outdated, because the node could
 * not confirm with a majority of the cluster that it is current.
 */
export const staleHeader = z.object({
  'Souk-Stale': z.literal('true').optional().describe('Present if the body has `stale`'),
})

/**
 * The result of a read. `stale` means that it may be outdated, because no majority of the cluster confirmed
 * it.
 */
export type Read = { readonly stale: boolean }

/** Returns the Souk-Stale header if the read may be outdated (see `Read`), otherwise no headers. */
export function staleHeaders({ stale }: Read): HeaderList {
  return stale ? { 'Souk-Stale': 'true' } : {}
}

/** Returns the schema of a response's object, under its name in the OpenAPI document. */
export function responseObject<Shape extends z.ZodRawShape>(name: string, shape: Shape) {
  return z.object(shape).openapi(name)
}

type Fields = { [name: string]: unknown }

/** Copies only the fields that the schema declares, so that internal fields do not leak. */
export function pickFields({ shape }: z.ZodObject, record: Fields): Fields {
  const body: Fields = {}
  for (const name in shape) if (record[name] !== undefined) body[name] = record[name]
  return body
}

/**
 * The schema of an object's `metadata` field in a response. The field is omitted if the object has no
 * metadata.
 */
export const metadataResponse = z.record(z.string(), z.string()).optional()
