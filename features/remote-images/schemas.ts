import { z } from '@hono/zod-openapi'

/** The query that selects a page of failures. */
export const failuresQuery = z.object({ cursor: z.string().max(500).optional() })
