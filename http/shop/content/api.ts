import { z } from '@hono/zod-openapi'
import { contentPagesSetting, contentPagesSchema } from '../../../node/shop/content/content-page.ts'
import { legalPageKinds, legalSchema, legalSetting } from '../../../node/shop/content/legal.ts'
import { singletonEndpoints, settingEndpoints } from '../../core/routes/setting-endpoints.ts'
import {
  brandBody,
  brandSetting,
  brandSchema,
  brandSizeBytesMax,
  checkBrand,
} from '../../core/ui/theme/brand.ts'
import { writeBrand } from './permissions.ts'

/** The endpoints that read and replace the branding. */
export const brandRoutes = singletonEndpoints('/api/admin/shop', {
  get: {
    permission: 'catalog:read',
    summary: 'Get the branding: name, logo, colors, footer, text overrides and locale',
  },
  put: {
    permission: 'catalog:write',
    summary:
      'Replace the branding. The role `catalog` may change only the description, colors and catalog texts',
    bodySizeBytesMax: brandSizeBytesMax,
  },
  body: brandBody,
  response: brandSchema,
  read: ({ node }) => node.settings.read(brandSetting),
  write: async ({ shop, staff, body }, ifMatch) => {
    const { settings } = shop.node
    await writeBrand(settings, staff, checkBrand(body), ifMatch ?? settings.read(brandSetting).revision)
    return settings.read(brandSetting)
  },
})

/** The endpoints that read and replace all content pages. */
export const contentPageRoutes = settingEndpoints('/api/admin/pages', contentPagesSetting, {
  get: { permission: 'settings:read', summary: 'List the content pages, such as a legal notice' },
  put: {
    permission: 'settings:write',
    summary: 'Replace all content pages. The footer lists them in this order',
    bodySizeBytesMax: brandSizeBytesMax,
  },
  name: 'OwnPages',
  fields: { pages: contentPagesSchema },
  fromJson: ({ pages }) => pages,
  toJson: (pages) => ({ pages }),
})

const legalFields = {
  ...legalSchema.shape,
  pages: z
    .strictObject(legalSchema.shape.pages.shape)
    .describe('The `name` of the content page that holds each text'),
  missing: z
    .array(z.enum(legalPageKinds))
    .optional()
    .describe('The texts that still need a page. Ignored in a request'),
  offersWithdrawal: z
    .boolean()
    .optional()
    .describe('The effect of `withdrawalFunction`. Ignored in a request'),
}

/** The endpoints that read and replace the legal settings. */
export const legalRoutes = settingEndpoints('/api/admin/legal', legalSetting, {
  get: {
    permission: 'settings:read',
    summary: 'Get the legal settings: which page holds which text, and the withdrawal function',
  },
  put: { permission: 'settings:write', summary: 'Replace the legal settings' },
  name: 'LegalSettings',
  fields: legalFields,
  write: ({ node }, legal, revision) => node.content.saveLegal(legal, revision),
  toJson: (legal, { node: { content } }) => ({
    ...legal,
    pages: Object.fromEntries(
      legalPageKinds.map((kind) => [kind, content.findPage(legal.pages[kind])?.name]),
    ),
    missing: content.listMissingLegalPages(),
    offersWithdrawal: content.offersWithdrawal(),
  }),
})
