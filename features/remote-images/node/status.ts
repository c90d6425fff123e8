import { z } from 'zod'
import { messageSchema, text } from '#util/id-schemas.ts'

/** Maximum length of the reason for a failure or a pause. */
export const reasonLengthMax = 400
/** Maximum failures in one status. */
export const failuresPerPageMax = 100
/** Maximum products that a failure names. */
export const productsPerFailureMax = 5

export const failureSchema = z.object({
  url: text().describe('The image’s URL, without credentials'),
  products: z
    .array(text())
    .max(productsPerFailureMax)
    .describe(`The handles of up to ${productsPerFailureMax} products that use the image`),
  reason: messageSchema,
  attempts: z.int().describe('0 if the image was not requested, because its host kept failing'),
  willRetry: z.boolean().describe('Whether another attempt follows automatically'),
})
/** A remote image whose last attempt failed. */
export type CopyFailure = z.infer<typeof failureSchema>

export const copyStatusSchema = z.object({
  state: z.enum(['idle', 'scanning', 'copying', 'paused']).describe('`scanning`: the counts are incomplete'),
  pauseReason: messageSchema.nullable(),
  pending: z.int().describe('Distinct URLs that are still to be copied'),
  copied: z.int().describe('Distinct URLs that were copied since copying last started'),
  failed: z.int().describe('Distinct URLs that are no longer tried. Their products still link to them'),
  failures: z.array(failureSchema).max(failuresPerPageMax),
  next: text().nullable().describe('The `cursor` for more failures'),
})
/** The progress of copying, with one page of failures. */
export type CopyStatus = z.infer<typeof copyStatusSchema>
