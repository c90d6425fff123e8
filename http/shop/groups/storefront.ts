/**
 * "Your price". Cached pages are the same for everybody, so `member-prices.js` asks for a member's prices. A cookie
 * tells that script whether to ask. It grants nothing, and names no group.
 */

import { hash } from 'node:crypto'
import { z } from '@hono/zod-openapi'
import { withCookies } from '#http/core/auth/cookies.ts'
import { defineService, type AppContext } from '#http/core/context.ts'
import { getCurrency } from '#http/core/currencies.ts'
import { shopper, tagged } from '#http/core/routes/endpoint.ts'
import { checkQuery } from '#http/core/routes/input.ts'
import { moneyResponse, serializeMoney } from '#http/core/routes/money.ts'
import { bestEffort, hasAccount, visitorCookies, visitors, type Visit } from '#http/core/routes/page.ts'
import { getQueryValues } from '#http/core/routes/query.ts'
import { responseObject } from '#http/core/routes/response-schemas.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { defineAsset } from '#http/core/ui/assets/sources.ts'
import { formatListPrice } from '#http/shop/catalog/prices.ts'
import { addTax, findAddedRate, toShownProduct } from '#http/shop/catalog/shown-prices.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import type { GroupId } from '#node/shop/groups/group.ts'
import { SizedCache } from '#util/cache-budget.ts'
import { getAmountStep } from '#util/currencies.ts'
import type { Handle } from '#util/ids.ts'

/** The script that adds the prices. `storefront.js` loads it for members, so guests don't download it. */
export const memberPricesScript = defineAsset(
  'member-prices.js',
  new URL('./member-prices.js', import.meta.url),
)

const cookieName = 'souk_member'
/** The most products in one request. `member-prices.js` has this number too. */
const productsMax = 50
/** How long a page waits for a non-voter to learn whether its visitor is a member. */
const membershipWaitMs = 150
/** A list's prices include those of a product's variants up to this many, so its page needs no request. */
const variantsAheadMax = 20

const productsField = z
  .string()
  .max(256 * productsMax)
  .transform((handles) => [...new Set(handles.split(','))] as Handle[])
  .refine((handles) => handles.length <= productsMax, `must name at most ${productsMax} products`)
const pageQuery = z.object({
  products: productsField,
  opened: z.string().optional(),
  currency: z.string().optional(),
})

/**
 * Returns the Set-Cookie values that make the cookie say whether the visitor is a member. Its value differs for
 * each session, so that a browser does not show the prices that it has stored for another account. It ends in the
 * hash of the script, which cached pages then need not name.
 */
function updateCookie({ shop, context, shopper: session }: Visit, isMember: boolean): string[] {
  const readScriptHash = () => /-(\w+)\.js$/.exec(shop.assets.url(memberPricesScript))![1]!
  const value = isMember && session ? `${hash('sha256', session.token).slice(0, 8)}.${readScriptHash()}` : ''
  if ((shop.cookies.read(context, cookieName) ?? '') === value) return []
  return [shop.auth.createScriptCookie(context, isMember ? session : null, cookieName, value)]
}

/** Updates the cookie at a login, and on each page that is rendered for its visitor, such as the cart. */
export const memberCookie = visitorCookies.fill({
  async list(visit) {
    const { groups } = visit.shop.node
    if (!hasAccount(visit.shopper) || groups.list().length === 0) return updateCookie(visit, false)
    const isMember = groups.findForUser(visit.shopper.claims.user).then((membership) => membership !== null)
    const known = await bestEffort(isMember, membershipWaitMs)
    return known === null ? [] : updateCookie(visit, known)
  },
})

/** Returns what a member pays for each variant of a product on which the group saves something. */
function listPrices(shop: AppContext, group: GroupId, { variants }: Product) {
  return shop.node.memberPrices.list(
    group,
    variants.map(({ id }) => id),
    getCurrency(shop).code,
  )
}

/** A price as the page shows it to everybody, and the member's. */
type Texts = readonly [shown: string, own: string]

/** Returns a product's entry for `member-prices.js` as JSON: without the prices of many variants, and with them. */
function formatProduct(
  shop: AppContext,
  group: GroupId,
  stored: Product,
): readonly [brief: string, whole: string] {
  const { i18n, node } = shop
  const prices = listPrices(shop, group, stored)
  if (prices.size === 0) return ['{"variants":{}}', '{"variants":{}}']
  const currency = getCurrency(shop)
  const shown = toShownProduct(shop, stored)
  const variants: Record<string, Texts> = {}
  const lowered = shown.variants.map((variant) => {
    const price = prices.get(variant.id)
    if (price === undefined) return variant
    const amount = addTax(price, findAddedRate(node, variant), getAmountStep(currency))
    variants[variant.id] = [
      i18n.money(variant.price.amount, currency.code),
      i18n.money(amount, currency.code),
    ]
    return { ...variant, price: { ...variant.price, amount } }
  })
  const texts = [formatListPrice(i18n, shown), formatListPrice(i18n, { ...shown, variants: lowered })]
  const card = texts[0] === texts[1] ? undefined : texts
  const whole = JSON.stringify({ card, variants })
  return [prices.size > variantsAheadMax ? JSON.stringify({ card }) : whole, whole]
}

/** Returns a product's items of `GET /api/member-prices` as JSON, without the brackets of their list. */
function serializePrices(shop: AppContext, group: GroupId, product: Product): readonly [items: string] {
  const items = Array.from(listPrices(shop, group, product), ([variant, amount]) => ({
    variant,
    price: serializeMoney(amount, getCurrency(shop)),
  }))
  return [JSON.stringify(items).slice(1, -1)]
}

/** The results of `listCached` by format, group, language, currency and handle, each with the version that it is of. */
const getCache = defineService(
  () => new SizedCache<string, { readonly version: string; readonly texts: readonly string[] }>(8 * 2 ** 20),
)

const formats = { script: formatProduct, api: serializePrices }

/** Returns the texts of each active product in one of the `formats`, by handle. */
async function listCached(
  shop: AppContext,
  group: GroupId,
  handles: readonly Handle[],
  format: keyof typeof formats,
) {
  const cache = getCache(shop)
  const version = shop.node.memberPrices.version(group)
  const prefix = `${format} ${group} ${shop.i18n.locale} ${getCurrency(shop).code} `
  const slice = shop.node.createTimeSlice()
  const found: [Handle, readonly string[]][] = []
  for (const handle of handles) {
    let known = cache.get(prefix + handle)
    if (known?.version !== version) {
      await slice.step()
      const product = shop.node.catalog.product(handle)
      if (product?.status !== 'active') continue
      known = { version, texts: formats[format](shop, group, product) }
      cache.set(prefix + handle, known, 300 + handle.length + 2 * known.texts.at(-1)!.length)
    }
    found.push([handle, known.texts])
  }
  return found
}

/** Responds to `member-prices.js` with formatted prices. The product that is `opened` has those of all variants. */
async function respondToScript(visit: Visit): Promise<Response> {
  const { shop, context, shopper: session } = visit
  const { products, opened } = checkQuery(getQueryValues(context), pageQuery)
  const group = session && (await shop.node.groups.findForUser(session.claims.user))?.group.id
  if (!group) return withCookies(shop.responses.json({ products: {} }), updateCookie(visit, false))
  const entries = (await listCached(shop, group, products, 'script')).map(
    ([handle, texts]) => `${JSON.stringify(handle)}:${texts[handle === opened ? 1 : 0]}`,
  )
  const label = JSON.stringify(shop.i18n.t('product.yourPrice'))
  return shop.responses.jsonText(`{"label":${label},"products":{${entries.join()}}}`)
}

/** The routes that tell a member their prices. No cache stores their responses. */
export const memberPriceRoutes = [
  visitors.get('/member-prices', costs.remote, respondToScript),
  ...tagged('catalog', [
    shopper.get('/api/member-prices', {
      summary:
        'List what the user pays for one unit as a member of a customer group, where that is less than `price`',
      cost: { ...costs.remote, ms: 5 },
      isTranslated: true,
      query: z.object({
        products: productsField.openapi({
          type: 'string',
          description: `Up to ${productsMax} handles, separated by commas`,
        }),
      }),
      response: responseObject('MemberPrices', {
        items: z
          .array(z.object({ variant: z.string(), price: moneyResponse }))
          .describe('Empty for a user who is no member'),
      }),
      problems: ['no-primary'],
      handler: async ({ shop, user, query }) => {
        const group = (await shop.node.groups.findForUser(user))?.group.id
        const found = group === undefined ? [] : await listCached(shop, group, query.products, 'api')
        const items = found.flatMap(([, texts]) => texts).filter((text) => text !== '')
        return shop.responses.jsonText(`{"items":[${items.join()}]}`)
      },
    }),
  ]),
]
