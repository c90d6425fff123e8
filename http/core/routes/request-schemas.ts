/** The schemas of request queries, headers and bodies. They also generate the OpenAPI document. */

import { z } from '@hono/zod-openapi'
import { listLimitDefault, listLimitMax } from '#http/core/limits.ts'
import { isEmail, toStoredEmail } from '#util/email.ts'

/** The length limit of a pagination cursor, which holds a sort key and a handle. */
const cursorLengthMax = 2_000

/** The length limit of an idempotency key, in characters. */
export const keyLengthMax = 200
/** An idempotency key. */
export const keyField = z.string().regex(new RegExp(`^[\\x21-\\x7e]{1,${keyLengthMax}}$`))
/** The optional Idempotency-Key header. */
export const keyHeader = z.object({ 'Idempotency-Key': z.string().min(1).max(keyLengthMax).optional() })
/** The request headers of a catalog change. */
export const changeHeaders = z
  .object({
    'Souk-Admin': z
      .string()
      .min(1)
      .max(60)
      .optional()
      .describe(
        'With the admin token: your name for the history (percent-encoded UTF-8), `admin` by default',
      ),
  })
  .extend(keyHeader.shape)

/**
 * Gives a request's field the limits of the `stored` field in the API's document. It adds no check, because the
 * stored field's schema checks the value once that is normalized.
 */
export function withLimitsOf<Field extends z.ZodType>(
  field: Field,
  stored: z.ZodString | z.ZodNumber,
): Field {
  return field.openapi(
    stored.type === 'string'
      ? { maxLength: stored.maxLength! }
      : { minimum: stored.minValue!, maximum: stored.maxValue! },
  )
}

/** A boolean query parameter. A name without a value counts as true. */
export const flagSchema = z
  .enum(['true', 'false', '1', '0', ''])
  .transform((value) => value === 'true' || value === '1' || value === '')
  .openapi({ type: 'boolean' })

/** Returns the schema of a `limit` query parameter. */
export function createLimitSchema(max: number, fallback: number) {
  return z
    .string()
    .regex(/^\d{1,4}$/, `a whole number from 1 to ${max}`)
    .transform(Number)
    .pipe(z.int().min(1).max(max))
    .default(fallback)
    .openapi({ type: 'integer', minimum: 1, maximum: max, default: fallback })
}

/** The query parameters for cursor pagination. */
export const pageQuery = z.object({
  limit: createLimitSchema(listLimitMax, listLimitDefault),
  cursor: z.string().min(1).max(cursorLengthMax).optional(),
})

/** The query of a change that can be previewed. */
export const dryRunQuery = z.object({ dryRun: flagSchema.optional() })
/** The query of an export. */
export const exportQuery = z.object({ format: z.enum(['csv', 'jsonl']).default('csv') })

/**
 * The schema of a read-only field. It is accepted and ignored, so a client can send a response back with PUT
 * or PATCH.
 */
export const readOnlyField = z
  .unknown()
  .optional()
  .describe('Read-only. Accepted and ignored, so that a response can be sent back')
/**
 * The schema of an optional body field that repeats the id in the URL path. Handlers check it with
 * `requireSameAsPath`.
 */
export const pathField = z.string().optional().describe('If present, it must match the path')

/** A validated email in a request body, as it is stored. */
export const emailField = z
  .string()
  .trim()
  .max(254)
  .overwrite(toStoredEmail)
  .refine(isEmail, 'not a valid email address')
  .openapi({ format: 'idn-email' })

/**
 * Returns the schema of a request's object, under its name in the OpenAPI document. It rejects unknown
 * fields.
 */
export function requestObject<Shape extends z.ZodRawShape>(name: string, shape: Shape) {
  return z.strictObject(shape).openapi(name)
}
