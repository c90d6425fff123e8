import { contentPagesSetting, contentPagesSchema } from '../../../../node/shop/content/content-page.ts'
import { administrator, JsonResult } from '../../../core/routes/endpoint.ts'
import { requestObject } from '../../../core/routes/request-schemas.ts'
import { replaceSetting, replaceSpec, revisionField, toEtagHeader } from '../../../core/routes/versions.ts'
import { brandSizeBytesMax } from '../../../core/ui/theme/brand.ts'

const pagesBodySchema = requestObject('OwnPages', {
  pages: contentPagesSchema,
  revision: revisionField,
})

/** The endpoints that read and replace all content pages. */
export const contentPageRoutes = [
  administrator('settings:read').get('/api/admin/pages', {
    summary: 'List the content pages, such as a legal notice',
    responses: { 200: pagesBodySchema },
    handler: ({ shop }) => {
      const { value, revision } = shop.node.settings.read(contentPagesSetting)
      return new JsonResult({ pages: value, revision }, toEtagHeader(revision))
    },
  }),
  administrator('settings:write').put('/api/admin/pages', {
    ...replaceSpec,
    summary: 'Replace all content pages. The footer lists them in this order',
    body: pagesBodySchema.partial({ revision: true }).openapi('OwnPagesInput'),
    bodySizeBytesMax: brandSizeBytesMax,
    responses: { 200: pagesBodySchema },
    handler: (request) => replaceSetting(request, contentPagesSetting, request.body.pages),
  }),
]
