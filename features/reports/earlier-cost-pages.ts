/**
 * The admin page on which staff correct earlier costs, and the section of the product form that leads there.
 */

import { html } from 'hono/html'
import { hasPermission } from '#http/core/auth/roles.ts'
import type { AppContext } from '#http/core/context.ts'
import { nonEmptyQuery, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { checkQuery } from '#http/core/routes/input.ts'
import { bestEffort } from '#http/core/routes/page.ts'
import { breadcrumb } from '#http/core/ui/admin-components.ts'
import { emptyState, pageHead } from '#http/core/ui/admin-lists.ts'
import { itemList, nextPageLink, paragraph, textLink } from '#http/core/ui/components.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import { editPages } from '#http/core/ui/forms/editor.ts'
import { section } from '#http/core/ui/forms/fields.ts'
import type { InputFor } from '#http/core/ui/forms/input.ts'
import { formatMoney } from '#http/core/ui/forms/numbers.ts'
import { getAdminLanguage, msg, t } from '#http/core/ui/i18n/admin.ts'
import { productHref } from '#http/shop/catalog/paths.ts'
import { productSections } from '#http/shop/catalog/slots.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import { getRevision } from '#node/shop/records/revisions.ts'
import { SoukError } from '#util/errors.ts'
import type { Handle } from '#util/ids.ts'
import { listEarlierCosts } from './earlier-costs.ts'
import { reportsModule } from './node/module.ts'
import { earlierCostsQuery } from './schemas.ts'

/** The path of the page of earlier costs. */
export const earlierCostsPath = '/admin/reports/earlier-costs'
const rowsMax = 100
const sectionRowsMax = 3
/** How long the product form waits for a voter, before it leaves out the earlier costs. */
const sectionTimeoutMs = 1_000

function formatUntil({ i18n: { timeZone } }: AppContext, until: string): string {
  return new Date(until).toLocaleString(getAdminLanguage(), {
    dateStyle: 'medium',
    timeStyle: 'short',
    timeZone,
  })
}

/** Loads a page of earlier costs, grouped by the change of the catalog that replaced them. */
async function loadPage({ shop, context }: AdminVisit) {
  const query = checkQuery({ ...nonEmptyQuery(context), limit: String(rowsMax) }, earlierCostsQuery)
  const { items, next } = await listEarlierCosts(shop, query)
  const { catalog } = shop.node
  const handles = new Set(items.flatMap(({ variant }) => catalog.variant(variant)?.handle ?? []))
  const variants = [...handles].flatMap((handle) => catalog.product(handle)?.variants ?? [])
  const currentCosts = new Map(variants.map(({ id, cost }) => [id, cost?.amount]))
  const rows = items.map((item) => ({ ...item, nextCost: item.nextCost ?? currentCosts.get(item.variant) }))
  const value: Record<string, number | boolean> = Object.fromEntries(
    rows.map(({ id, cost }) => [`cost-${id}`, cost]),
  )
  const changes = [...Map.groupBy(rows, ({ untilVersion }) => untilVersion)]
  return { ...query, next, rows, changes, value, revision: getRevision(value) }
}

/** The page that lists and corrects earlier costs. */
export const earlierCostPages = editPages({
  route: { path: earlierCostsPath, read: 'costs:read', write: 'catalog:write' },
  noun: msg('earlier costs'),
  load: loadPage,
  inputs(input, { shop, stored: { changes } }) {
    const inputs: Record<string, InputFor<number | boolean>> = {}
    for (const [version, rows] of changes) {
      for (const { id, title, sku, variant, nextCost } of rows) {
        const next =
          nextCost === undefined ? '' : t('Then changed to {amount}', { amount: formatMoney(shop, nextCost) })
        inputs[`cost-${id}`] = input.money(title || variant, {
          hint: [sku, next].filter(Boolean).join(' · '),
        })
      }
      inputs[`mistake-${version}`] = input.checkbox(
        t('This change corrected a mistake. Apply it to these orders too.'),
      )
    }
    return inputs
  },
  async save(values, { shop, stored, revision }) {
    const isStale = revision !== stored.revision
    const items = stored.rows.flatMap(({ id, cost: old, nextCost = old, untilVersion }) => {
      const typed = values[`cost-${id}`] as number
      // A typed amount outranks the checkbox. A form that is sent twice still has the amount from before its
      // first correction, which staff have not typed.
      const cost = (typed === old || isStale) && values[`mistake-${untilVersion}`] ? nextCost : typed
      return cost === old ? [] : { id, cost }
    })
    if (items.length === 0) return
    if (isStale) throw new SoukError('precondition-failed', 'the earlier costs have changed')
    await shop.node.servicesOf(reportsModule).correctEarlierCosts(items)
  },
  next: (_result, { stored: { handle, cursor } }) =>
    earlierCostsPath + toQueryString({ handle, cursor, done: 'saved' }),
  layout(fields, { shop, staff, stored: { handle, rows, changes, next } }) {
    const title = t('Earlier costs')
    const product = handle === undefined ? null : shop.node.catalog.product(handle as Handle)
    const sections = changes.map(([version, own]) =>
      section(t('Orders until {time}', { time: formatUntil(shop, own[0]!.until) }), [
        ...own.map(({ id }) => fields[`cost-${id}`]!),
        own.some(({ cost, nextCost = cost }) => nextCost !== cost) ? fields[`mistake-${version}`]! : '',
      ]),
    )
    return {
      title,
      head: [product ? breadcrumb(productHref(product.handle), product.title) : '', pageHead(title)],
      intro: paragraph(
        t(
          'An order keeps the cost that applied when it was placed. A correction here changes the margin of past periods.',
        ),
      ),
      // Name the page by its first row. Otherwise a cost that is replaced meanwhile would shift the rows.
      action: earlierCostsPath + toQueryString({ handle, cursor: String((rows[0]?.id ?? 0) + 1) }),
      fields: [
        rows.length === 0 ? emptyState(t('No cost has been changed yet.')) : sections,
        nextPageLink(earlierCostsPath, { handle }, next),
      ].flat(),
      ...((rows.length === 0 || !hasPermission(staff, 'catalog:write')) && { buttons: '' }),
    }
  },
})

async function sectionHtml({ shop, staff }: AdminVisit, { handle, variants }: Product) {
  if (!hasPermission(staff, 'costs:read') || !variants.some(({ cost }) => cost)) return html``
  const page = await bestEffort(listEarlierCosts(shop, { handle, limit: sectionRowsMax }), sectionTimeoutMs)
  if (!page?.items.length) return html``
  const items = page.items.map(({ title, cost, until }) =>
    t('{title}: {amount} for orders until {time}', {
      title,
      amount: formatMoney(shop, cost),
      time: formatUntil(shop, until),
    }),
  )
  const link = textLink(earlierCostsPath + toQueryString({ handle }), t('Correct earlier costs'))
  return section(t('Earlier costs'), [itemList(items), paragraph(link)])
}

/** Shows in the product form that earlier orders keep a cost that was changed. */
export const earlierCostSection = productSections.fill({ render: sectionHtml })
