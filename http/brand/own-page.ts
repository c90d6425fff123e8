/** The merchant's own pages, such as an imprint, shipping and returns. */
import { z } from '@hono/zod-openapi'
import { isCleanText } from '../../node/kit/ids.ts'
import type { Preference } from '../../node/preferences/preference.ts'

export const ownPagesMax = 20
export const titleLengthMax = 100
/** Of the HTML. All pages together fit into one preference. */
export const ownTextLengthMax = 18_000

const ownPageSchema = z.strictObject({
  name: z
    .string()
    .regex(/^[\p{L}\p{N}][\p{L}\p{N}-]{0,99}$/u, 'letters, digits and dashes')
    .openapi({ description: 'In its address: `/pages/imprint`', example: 'imprint' }),
  title: z.string().trim().min(1).max(titleLengthMax).refine(isCleanText, 'not a text'),
  text: z.string().max(ownTextLengthMax).refine(isCleanText, 'not a text').openapi({ description: 'HTML' }),
})
export type OwnPage = z.output<typeof ownPageSchema>

export const ownPagesSchema = z
  .array(ownPageSchema)
  .max(ownPagesMax)
  .refine(
    (pages) => new Set(pages.map(({ name }) => name)).size === pages.length,
    'two pages have the same address',
  )

/** Stored names are not checked again: a node whose runtime has an older Unicode version would reject all pages for one letter. */
const storedPagesSchema = z.array(z.object({ ...ownPageSchema.shape, name: z.string() }))

export const ownPages: Preference<OwnPage[]> = { name: 'pages', schema: storedPagesSchema, initial: [] }

export function ownPageHref({ name }: Pick<OwnPage, 'name'>): string {
  return `/pages/${encodeURIComponent(name)}`
}
