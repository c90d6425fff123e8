import { z } from '@hono/zod-openapi'
import type { HeaderList } from './responses.ts'

/** An RFC 3339 timestamp in a response. */
export const timeField = z.string().openapi({ format: 'date-time' })
/** The response schema of a node's name and URL. */
export const nodeResponse = z.object({ node: z.string(), url: z.string() }).openapi('Node')

/** Returns the response schema of a cursor-paginated list, with optional extra fields. */
export function createListSchema(item: z.ZodType, more: z.ZodRawShape = {}): z.ZodObject {
  return z.object({ items: z.array(item), next: z.string().nullable(), ...more })
}

/** The response header that marks a read that no quorum confirmed. */
export const staleHeader = z.object({
  'Souk-Stale': z.literal('true').optional().describe('Present if the body has `stale`'),
})

/** The result of a read. It is `stale` if no quorum confirmed it. */
export type Read = { readonly stale: boolean }

/** Returns the Souk-Stale header if no quorum confirmed the read, otherwise no headers. */
export function staleHeaders({ stale }: Read): HeaderList {
  return stale ? { 'Souk-Stale': 'true' } : {}
}
