/**
 * Inserts an extension's parts into the slots (extension points) of Souk's pages. If a part fails or is slow,
 * the page is rendered without it.
 */

import { html } from 'hono/html'
import { z } from 'zod'
import { type AppContext, defineService, type SharedContext } from '#http/core/context.ts'
import type { Fill } from '#http/core/slots.ts'
import { getAdminLanguage } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { sharedViews, storefrontNavigation } from '#http/core/ui/layouts/slots.ts'
import { cartNotices } from '#http/shop/carts/slots.ts'
import {
  productActions,
  productBlocks,
  sitemapPaths,
  productCardNotes,
  productData,
} from '#http/shop/catalog/slots.ts'
import { translateItemTitle } from '#http/shop/catalog/titles.ts'
import { dashboardSections } from '#http/shop/dashboard/slots.ts'
import { translateOrder } from '#http/shop/orders/language.ts'
import { orderSideCards, shopperOrderBlocks } from '#http/shop/orders/slots.ts'
import type { Content, Shop, Slots } from '#node/extension.ts'
import { trackValue } from '#util/read-set.ts'
import { parse, textSchema, toHtml } from './content.ts'
import { functionSchema, permissionSchema, withDeadline } from './routes.ts'
import { runInScope, type Scope } from './scope.ts'
import { createPricedShop, createShop, type ShownPrices, toLines, toOrder, toProduct } from './shop.ts'

/** How long a page waits for the HTML that an extension inserts into it (a "part"). */
const partTimeoutMs = 500
/**
 * After an extension's part has timed out this many times in a row, pages are rendered without it for
 * `skippedForMs`.
 */
export const timeoutsMax = 3
/** How long a slow part is skipped before one page tries it again. */
export const skippedForMs = 30_000
/** If an extension's part has failed or was skipped, the incomplete page is cached for at most this long. */
export const degradedForMs = 5_000

const part = functionSchema.optional()
const adminPart = z.strictObject({ permission: permissionSchema, render: functionSchema }).optional()
const slotsSchema = z.strictObject({
  product: part,
  productAction: part,
  head: part,
  menu: part,
  footer: part,
  sitemap: part,
  cart: part,
  order: part,
  adminOrder: adminPart,
  dashboard: adminPart,
  card: part,
  productData: part,
} satisfies Record<keyof Slots, unknown>)
const linksSchema = z.array(z.object({ label: textSchema, href: z.string().regex(/^(\/|https?:\/\/)/) }))
const dataSchema = z.record(z.string(), z.json()).nullable()
const pathsSchema = z.array(z.string().startsWith('/'))

/** A circuit breaker (Nygard, "Release It!") for one part on one node. */
type Breaker = { timeouts: number; retryAtMs: number }

/**
 * Returns the function that makes the cached copy of the page that is being rendered expire within
 * `degradedForMs`. The page then depends on a value that changes at that interval.
 */
const getDegrader = defineService(({ node }) =>
  trackValue(() => Math.floor(node.clusterTime.calendarMs() / degradedForMs)),
)

/** Calls one part of an extension, catches its errors, and skips it while it keeps timing out. */
export function createPartGuard(scope: Scope, name: string) {
  const getBreaker = defineService((): Breaker => ({ timeouts: 0, retryAtMs: 0 }))
  const report = ({ node }: AppContext, error: unknown): void =>
    node.extensions.reportFailure(scope.name, name, error)

  function admit(shop: AppContext): boolean {
    const breaker = getBreaker(shop)
    if (breaker.timeouts < timeoutsMax) return true
    const nowMs = shop.node.clusterTime.calendarMs()
    if (nowMs < breaker.retryAtMs) return false
    // Let this page retry the part, and move the retry time forward so that concurrent pages keep skipping
    // it.
    breaker.retryAtMs = nowMs + skippedForMs
    return true
  }

  function count(shop: AppContext, isLate: boolean): Breaker {
    const breaker = getBreaker(shop)
    breaker.timeouts = isLate ? breaker.timeouts + 1 : 0
    breaker.retryAtMs = shop.node.clusterTime.calendarMs() + skippedForMs
    return breaker
  }

  /**
   * Runs a synchronous part of a cached page. Returns its result, or null if it fails or is being skipped. A
   * slow call can't be interrupted, but counts as a timeout.
   */
  function run<Result>(
    shared: SharedContext,
    render: (shop: Shop, app: AppContext, prices: ShownPrices) => Result,
  ): Result | null {
    // The cast is safe. At run time, `shared` is a full `AppContext`. Its type only hides the data that the
    // response cache does not track, and `createShop` reads none of that data.
    const shop = shared as AppContext
    if (admit(shop)) {
      const startedAtMs = performance.now()
      const prices: ShownPrices = new Map()
      try {
        return runInScope(scope, () => render(createPricedShop(shop, scope.name, prices), shop, prices))
      } catch (error) {
        report(shop, error)
      } finally {
        const { timeouts } = count(shop, performance.now() - startedAtMs > partTimeoutMs)
        if (timeouts >= timeoutsMax) report(shop, new Error(`it took over ${partTimeoutMs} ms`))
      }
    }
    const degrade = getDegrader(shop)
    degrade()
    return null
  }

  /**
   * Renders a part of an uncached page. Returns its HTML, or '' if it fails, takes too long or is being
   * skipped.
   */
  async function wait(
    shop: AppContext,
    render: (shop: Shop) => Content | Promise<Content>,
    locale?: string,
  ): Promise<Html | ''> {
    if (!admit(shop)) return ''
    let isLate = (): boolean => false
    try {
      const content = await withDeadline(scope, partTimeoutMs, (signal) => {
        isLate = () => signal.aborted
        return render(createShop(shop, scope.name, locale))
      })
      return toHtml(content)
    } catch (error) {
      report(shop, error)
      return ''
    } finally {
      count(shop, isLate())
    }
  }

  return { run, wait }
}

type PartGuard = ReturnType<typeof createPartGuard>
type Adapters = {
  readonly [Name in keyof Slots]-?: (own: NonNullable<Slots[Name]>, guard: PartGuard, name: string) => Fill
}

/** Returns the adapter for a slot of the product page. */
function onProductPage(slot: typeof productBlocks): Adapters['product'] {
  return (own, guard) =>
    slot.fill({
      render: (shared, { product, variant }) =>
        guard.run(shared, (shop, app, prices) =>
          toHtml(own(shop, toProduct(app, product, prices), variant.id)),
        ) ?? '',
    })
}

const adapters: Adapters = {
  product: onProductPage(productBlocks),
  productAction: onProductPage(productActions),
  card: (own, guard) =>
    productCardNotes.fill({
      render: (shared, product) =>
        guard.run(shared, (shop, app, prices) => toHtml(own(shop, toProduct(app, product, prices)))) ?? '',
    }),
  productData: (own, guard) =>
    productData.fill({
      read: (shared, product) =>
        guard.run(shared, (shop, app, prices) =>
          parse('the data', dataSchema, own(shop, toProduct(app, product, prices))),
        ),
    }),
  head: (own, guard) =>
    sharedViews.fill({
      extend: (shared, view) => ({
        head: html`${view.head}${guard.run(shared, (shop) => toHtml(own(shop)))}`,
      }),
    }),
  menu: (own, guard) =>
    storefrontNavigation.fill({
      read(shared) {
        const list = (shop: Shop) =>
          parse('the menu', linksSchema, own(shop)).map(({ label, href }) => ({ label: shop.t(label), href }))
        return { menu: guard.run(shared, list) ?? [] }
      },
    }),
  footer: (own, guard) =>
    storefrontNavigation.fill({
      read: (shared) => ({ footer: guard.run(shared, (shop) => toHtml(own(shop))) ?? html`` }),
    }),
  sitemap: (own, guard) =>
    sitemapPaths.fill({
      list: (app) => guard.run(app, (shop) => parse('the paths', pathsSchema, own(shop))) ?? [],
    }),
  cart: (own, guard, name) =>
    cartNotices.fill({
      render(app, { items }) {
        const translated = items.map((item) => ({ ...item, title: translateItemTitle(app, item) }))
        const lines = toLines(app, name, translated)
        const prices = new Map(lines.map(({ unitPrice }, index) => [unitPrice, items[index]!.unitPrice]))
        return guard.wait(app, () => own(createPricedShop(app, name, prices), { lines }))
      },
    }),
  order: (own, guard, name) =>
    shopperOrderBlocks.fill({
      render: (app, { found }) =>
        guard.wait(app, (shop) => own(shop, toOrder(app, name, translateOrder(app, found.order)))),
    }),
  adminOrder: ({ permission, render }, guard, name) =>
    orderSideCards.fill({
      permission,
      render: (visit, { order }) =>
        guard.wait(visit.shop, (shop) => render(shop, toOrder(visit.shop, name, order)), getAdminLanguage()),
    }),
  dashboard: ({ permission, render }, guard) =>
    dashboardSections.fill({
      permission,
      render: (visit) => guard.wait(visit.shop, render, getAdminLanguage()),
    }),
}

/**
 * Returns the fills for the argument of `souk.fill`.
 * @throws Error if it names an unknown slot.
 */
export function toFills(scope: Scope, slots: unknown): Fill[] {
  const parts = Object.entries(parse('fill', slotsSchema, slots)) as [keyof Slots, unknown][]
  return parts.flatMap(([name, own]) =>
    own === undefined
      ? []
      : adapters[name](own as never, createPartGuard(scope, `the slot ${name}`), scope.name),
  )
}
