import { z } from '@hono/zod-openapi'
import { brandSizeBytesMax } from '../../brand/brand.ts'
import { contentPagesSetting, contentPagesSchema } from '../../brand/content-page.ts'
import { ifMatchHeader, revisionField, toEtagHeader, writeIfMatch } from '../../common/versions.ts'
import { administrator } from '../endpoint.ts'

const pagesBodySchema = z
  .strictObject({
    pages: contentPagesSchema,
    revision: revisionField,
  })
  .openapi('OwnPages')

/** The endpoints that read and replace all content pages. */
export const contentPageRoutes = [
  administrator('catalog:read').get('/api/admin/pages', {
    summary: 'List the content pages, such as a legal notice',
    responses: { 200: pagesBodySchema },
    handler: ({ shop }) => {
      const { value, revision } = shop.node.settings.read(contentPagesSetting)
      return shop.responses.json({ pages: value, revision }, 200, toEtagHeader(revision))
    },
  }),
  administrator('catalog:write').put('/api/admin/pages', {
    summary: 'Replace all content pages. The footer lists them in this order',
    headers: ifMatchHeader,
    body: pagesBodySchema.partial({ revision: true }),
    bodySizeBytesMax: brandSizeBytesMax,
    responses: { 200: pagesBodySchema },
    problems: ['precondition-failed', 'conflict', 'no-primary', 'outcome-unknown'],
    handler: async (request) => {
      const { shop, body } = request
      const revision = await writeIfMatch(request, contentPagesSetting, (required) =>
        shop.node.settings.write(contentPagesSetting, body.pages, required),
      )
      return shop.responses.json({ ...body, revision }, 200, toEtagHeader(revision))
    },
  }),
]
