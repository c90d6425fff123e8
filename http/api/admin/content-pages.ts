import { z } from '@hono/zod-openapi'
import { administrator } from '../endpoint.ts'
import type { Endpoint } from '../endpoint.ts'
import { brandSizeBytesMax } from '../../brand/brand.ts'
import { contentPagesSetting, contentPagesSchema } from '../../brand/content-page.ts'

const pagesBodySchema = z
  .strictObject({
    pages: contentPagesSchema,
    revision: z
      .int()
      .min(0)
      .openapi({ description: 'The one that was read last; 0 when nobody has set any' }),
  })
  .openapi('OwnPages')

/** The endpoints that read and replace all content pages. */
export const contentPageRoutes: readonly Endpoint[] = [
  administrator('catalog:read').get('/api/admin/pages', {
    summary: 'The merchant’s own pages, such as an imprint',
    responses: { 200: pagesBodySchema },
    handler: ({ shop }) => {
      const { value, revision } = shop.node.settings.read(contentPagesSetting)
      return shop.responses.json({ pages: value, revision })
    },
  }),
  administrator('catalog:write').put('/api/admin/pages', {
    summary: 'Replaces them all. They stand in the footer in this order',
    body: pagesBodySchema,
    bodySizeBytesMax: brandSizeBytesMax,
    responses: { 200: pagesBodySchema },
    problems: ['precondition-failed', 'conflict', 'no-primary', 'outcome-unknown'],
    handler: async ({ shop, body: { pages, revision } }) =>
      shop.responses.json({
        pages,
        revision: await shop.node.settings.write(contentPagesSetting, pages, revision),
      }),
  }),
]
