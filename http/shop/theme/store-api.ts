/** The public endpoints for what a custom storefront shows around the catalog. */

import { z } from '@hono/zod-openapi'
import { responseObject, createItemsSchema } from '#http/core/routes/response-schemas.ts'
import { sharedEndpoint } from '#http/core/routes/shared.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { contentLinks, serializePage } from '#http/shop/content/storefront.ts'
import { requireFound } from '#util/errors.ts'
import { navigation } from './storefront/navigation.ts'

const link = z.object({
  label: z.string(),
  href: z.string().describe('A URL, or a path of the built-in storefront without the prefix of a language'),
})
const menu = z.array(link.extend({ href: link.shape.href.nullable().optional(), links: z.array(link) }))
const shopResponse = responseObject('Storefront', {
  name: z.string(),
  description: z.string(),
  logo: z.string().nullable().describe('The URL of the logo'),
  menu,
  footerColumns: menu,
  footerLinks: z.array(link).describe('The content pages that every page links to, such as the legal texts'),
  socialLinks: z.array(link),
})
const pageSummary = z.object({ name: z.string(), title: z.string() })
const common = { cost: costs.local, isAlreadyTranslated: true } as const

/** The endpoints for the shop's name and menus, and for its content pages. */
export const storefrontRoutes = [
  sharedEndpoint('/api/shop', {
    ...common,
    summary: 'Get the shop’s name, logo and menus',
    response: shopResponse,
    handler: ({ shop }) => {
      const { name, description = '', logo } = shop.branding.brand
      return {
        name,
        description,
        logo: logo ? shop.assets.logoUrl() : null,
        ...navigation(shop),
        ...contentLinks(shop),
      }
    },
  }),
  sharedEndpoint('/api/pages', {
    ...common,
    summary: 'List the content pages, without their texts',
    response: createItemsSchema(pageSummary),
    handler: ({ shop: { node, i18n } }) => ({
      items: node.content.pages.map(({ name, title }) => ({ name, title: i18n.translate(title, 'page') })),
    }),
  }),
  sharedEndpoint('/api/pages/{name}', {
    ...common,
    summary: 'Get a content page',
    response: pageSummary.extend({ text: z.string().describe('Sanitized HTML') }),
    handler: ({ shop: { node, i18n }, params }) => {
      const page = requireFound(node.content.findPage(params['name']), 'there is no such page')
      return { name: page.name, ...serializePage(i18n, page) }
    },
  }),
]
