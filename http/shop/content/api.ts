import { z } from '@hono/zod-openapi'
import { anybody } from '#http/core/routes/endpoint.ts'
import { recordEndpoints } from '#http/core/routes/record-endpoints.ts'
import { responseObject } from '#http/core/routes/response-schemas.ts'
import {
  singletonEndpoints,
  settingEndpoints,
  revisedEndpoints,
} from '#http/core/routes/setting-endpoints.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { checkBrand } from '#http/core/ui/theme/checks.ts'
import { contentPagesSchema, pageRecords, contentPageSchema } from '#node/shop/content/content-page.ts'
import { legalPageKinds, legalSchema, legalSetting } from '#node/shop/content/legal.ts'
import { brandBody, brandSchema, brandSizeBytesMax } from '#node/shop/theme/schema/brand.ts'
import { writeBrand } from './permissions.ts'
import { contentPageHref, serializePage } from './storefront.ts'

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
  read: ({ node }) => node.themes.readBrand(),
  write: async (request, ifMatch) => {
    const { themes } = request.shop.node
    await writeBrand(request, checkBrand(request.body), ifMatch ?? themes.readBrand().revision)
    return themes.readBrand()
  },
})

/** The endpoints that read and replace all content pages, and those for one page. */
export const contentPageRoutes = [
  ...revisedEndpoints(
    '/api/admin/pages',
    {
      read: ({ node }) => node.records.readAll(pageRecords),
      write: ({ node }, pages, revision) => node.content.replacePages(pages, revision),
    },
    {
      get: { permission: 'settings:read', summary: 'List the content pages, such as a legal notice' },
      put: {
        permission: 'settings:write',
        summary:
          'Replace all content pages. The footer lists them in this order. ' +
          'A page with a new name and its old title or text leaves a redirect',
        bodySizeBytesMax: brandSizeBytesMax,
      },
      name: 'OwnPages',
      listField: 'pages',
      fields: { pages: contentPagesSchema },
      fromJson: ({ pages }) => pages,
      toJson: (pages) => ({ pages }),
    },
  ),
  ...recordEndpoints('/api/admin/pages', pageRecords, {
    name: 'ContentPage',
    read: 'settings:read',
    write: 'settings:write',
    fields: contentPageSchema.shape,
    hasList: false,
  }),
]

const legalFields = {
  ...legalSchema.shape,
  pages: z
    .strictObject(legalSchema.shape.pages.shape)
    .describe('The `name` of the content page that holds each text'),
  missing: z
    .array(z.enum(legalPageKinds))
    .max(legalPageKinds.length)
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
      legalPageKinds.map((kind) => [kind, content.findPageOrDraft(legal.pages[kind])?.name]),
    ),
    missing: content.listMissingLegalPages(),
    offersWithdrawal: content.offersWithdrawal(),
  }),
})

const legalResponse = responseObject('Legal', {
  pages: z.array(
    z.object({
      kind: z.enum(legalPageKinds),
      title: z.string(),
      path: z.string().describe('Its page in the built-in storefront'),
      text: z.string().describe('Sanitized HTML'),
    }),
  ),
  withdrawalFunction: z.boolean().describe('Whether every page should link to the withdrawal function'),
})

/** The store endpoint for the legal texts. */
export const legalTextRoutes = [
  anybody.get('/api/legal', {
    summary: 'Get the shop’s legal texts, and whether it offers the withdrawal function',
    cost: costs.local,
    isTranslated: true,
    response: legalResponse,
    handler: ({ shop: { node, i18n } }) => {
      const pages = legalPageKinds.flatMap((kind) => {
        const page = node.content.findLegalPage(kind)
        if (page === null) return []
        const { title, text } = serializePage(i18n, page)
        return { kind, title, path: i18n.toPath(contentPageHref(page)), text }
      })
      return { pages, withdrawalFunction: node.content.offersWithdrawal() }
    },
  }),
]
