import { z } from '@hono/zod-openapi'
import { boundedString } from '#http/core/routes/field-schemas.ts'

/** The query that selects a page of failures. */
export const failuresQuery = z.object({ cursor: boundedString(500).optional() })
