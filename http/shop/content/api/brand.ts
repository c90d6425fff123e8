import type { AppContext } from '../../../core/context.ts'
import { administrator } from '../../../core/routes/endpoint.ts'
import { readIfMatch, replaceSpec, toEtagHeader } from '../../../core/routes/versions.ts'
import {
  brandBody,
  brandSetting,
  brandSchema,
  brandSizeBytesMax,
  checkBrand,
} from '../../../core/ui/theme/brand.ts'
import { writeBrand } from '../permissions.ts'

function brandResponse({ responses, node }: AppContext): Response {
  const { value, revision } = node.settings.read(brandSetting)
  return responses.json(value, 200, toEtagHeader(revision))
}

/** The endpoints that read and replace the branding. */
export const brandRoutes = [
  administrator('catalog:read').get('/api/admin/shop', {
    summary: 'Get the branding: name, logo, colors, footer, text overrides and locale',
    responses: { 200: brandSchema },
    handler: ({ shop }) => brandResponse(shop),
  }),
  administrator('catalog:write').put('/api/admin/shop', {
    ...replaceSpec,
    summary:
      'Replace the branding. The role `catalog` may change only the description, colors and catalog texts',
    body: brandBody,
    bodySizeBytesMax: brandSizeBytesMax,
    responses: { 200: brandSchema },
    handler: async ({ shop, context, staff, body }) => {
      const { settings } = shop.node
      const revision = readIfMatch(context) ?? settings.read(brandSetting).revision
      await writeBrand(settings, staff, checkBrand(body), revision)
      return brandResponse(shop)
    },
  }),
]
