/** Schemas of content pages: merchant-written pages such as an imprint or a return policy. */

import { z } from 'zod'
import { defineRecords } from '#node/shop/records/kind.ts'
import { text } from '#util/id-schemas.ts'

/** The maximum number of content pages. */
const contentPagesMax = 1_000
/** The maximum length of a content page's title. */
export const titleLengthMax = 100
/** The maximum length of a page's HTML, enough for a privacy policy. */
const contentLengthMax = 60_000

/** Validates a new content page. */
export const contentPageSchema = z.strictObject({
  name: text()
    // Use `refine` instead of `regex`, which would publish the pattern in the API schema. The regular
    // expressions of many API clients don't support Unicode properties.
    .refine((name) => /^[\p{L}\p{N}][\p{L}\p{N}-]{0,99}$/u.test(name), 'expected letters, digits and hyphens')
    .meta({
      description: 'The last segment of its URL: `/pages/imprint`. Up to 100 letters, digits and hyphens',
      example: 'imprint',
    }),
  title: text('contains invalid characters').trim().min(1).max(titleLengthMax),
  text: text('contains invalid characters').max(contentLengthMax).describe('HTML'),
  isDraft: z.boolean().optional().describe('Whether the page is hidden from shoppers. By default it is not'),
})
/** A merchant-written page. `name` is its URL slug and `text` is HTML. */
export type ContentPage = z.output<typeof contentPageSchema>

/** Validates a list of content pages with unique names. */
export const contentPagesSchema = z
  .array(contentPageSchema)
  .max(contentPagesMax)
  .refine(
    (pages) => new Set(pages.map((page) => page.name)).size === pages.length,
    'two pages have the same URL',
  )

/** A content page without its text. */
export type ContentPageSummary = Omit<ContentPage, 'text'>

/** The content pages, in footer order. */
export const pageRecords = defineRecords({
  name: 'pages',
  noun: 'page',
  // Don't check the characters of a stored name again: a node with an older Unicode version might not
  // recognize them as letters.
  schema: z.object({ ...contentPageSchema.shape, name: text() }),
  idField: 'name',
  countMax: contentPagesMax,
  detailFields: ['text'],
  // An older node would show a draft to shoppers.
  findLevel: ({ isDraft }) => (isDraft ? 5 : undefined),
  urlPrefix: '/pages',
  secretFields: [],
})
