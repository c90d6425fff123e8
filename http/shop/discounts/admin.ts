/** The list of discount codes and promotions, and their form. */

import { html } from 'hono/html'
import { z } from 'zod'
import { hasPermission } from '#http/core/auth/roles.ts'
import type { AppContext } from '#http/core/context.ts'
import { type AdminVisit, adminPage } from '#http/core/routes/admin-page.ts'
import { check } from '#http/core/routes/input.ts'
import { readForm } from '#http/core/routes/page.ts'
import { unmatchedRevision } from '#http/core/routes/versions.ts'
import { capitalize } from '#http/core/ui/admin-components.ts'
import { searchForm, searchInput, listTable, headedView } from '#http/core/ui/admin-lists.ts'
import {
  finePrint,
  hiddenWithKey,
  postForm,
  badge,
  buttonLink,
  nextPageLink,
  paragraph,
  smallText,
  strongText,
  textLink,
  withDetail,
  outlineLink,
} from '#http/core/ui/components.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import { editPages, toRecordPaths } from '#http/core/ui/forms/editor.ts'
import { type Content, pair, section, selectOptions } from '#http/core/ui/forms/fields.ts'
import { readTrimmed } from '#http/core/ui/forms/form-input.ts'
import { doneNotice } from '#http/core/ui/forms/form-page.ts'
import { Invalid, parseInputs } from '#http/core/ui/forms/input.ts'
import { createInputs } from '#http/core/ui/forms/inputs.ts'
import { runAction } from '#http/core/ui/forms/submission.ts'
import { msg, t, tLink } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import {
  discountCodeLengthMax,
  getDiscountStatus,
  normalizeCode,
  type Discount,
  type DiscountFields,
  type DiscountStatus,
} from '#node/shop/discounts/discount.ts'
import { truncate } from '#util/unicode.ts'
import { createPromotion, switchDiscount, pathCode } from './actions.ts'
import { findObstacle, obstacleTexts } from './dependencies.ts'
import { describeUnsaved, describeValue, listConditions, summarize } from './describe.ts'
import { giftLengthMax, suggestGifts } from './gifts.ts'
import { createDiscountInputs } from './inputs.ts'

const path = '/admin/discounts'
const pageSize = 100
const summaryPath = `${path}/summary`
const badges: { readonly [status in DiscountStatus]: readonly [style: string, label: string] } = {
  active: ['active', msg('Active')],
  scheduled: ['pending', msg('Scheduled')],
  expired: ['', msg('Expired')],
  'used-up': ['', msg('Used up')],
  disabled: ['', msg('Disabled')],
}

/** Renders a discount's current status. If it would be active or scheduled but gives nothing, it says why. */
function statusBadge(shop: AppContext, discount: Discount): Html {
  const status = getDiscountStatus(discount, new Date(shop.now()).toISOString())
  const obstacle = (status === 'active' || status === 'scheduled') && findObstacle(shop, discount)
  const [style, label] = obstacle && status === 'active' ? ['hold', msg('Gives nothing')] : badges[status]
  return html`${badge(t(label), style)} ${obstacle && smallText(t(obstacleTexts[obstacle]))}`
}

function discountHref({ code }: Discount): string {
  return `${path}/${encodeURIComponent(code)}`
}

/** Returns what staff call a discount: a promotion's title, or else the code. */
function nameDiscount({ title, code }: Discount): string {
  return title ?? code
}

/** Renders the switch of a row. It sends the wanted state, so that a double click does not switch it back. */
function switchHtml(discount: Discount, listQuery: string): Html {
  const { isEnabled } = discount
  const button = html`<button
    class="switch"
    role="switch"
    aria-checked="${String(isEnabled)}"
    aria-label="${t('{name} is enabled', { name: nameDiscount(discount) })}"
  ></button>`
  const fields = hiddenWithKey({ enabled: String(!isEnabled) })
  return postForm(`${discountHref(discount)}/enabled${listQuery}`, [fields, button], 'needs-write')
}

function discountRow(shop: AppContext, discount: Discount, listQuery: string): (Html | string)[] {
  const { isAutomatic, uses, usesMax } = discount
  const group = shop.node.groups.find(discount.group)
  const conditions = [
    isAutomatic && t('automatic'),
    group && t('only for {names}', { names: group.name }),
    ...listConditions(shop, discount),
  ]
    .filter(Boolean)
    .join(' · ')
  return [
    switchHtml(discount, listQuery),
    textLink(discountHref(discount), nameDiscount(discount)),
    withDetail(capitalize(describeValue(shop, discount)), capitalize(conditions)),
    statusBadge(shop, discount),
    usesMax === null ? String(uses) : t('{count} of {total}', { count: uses, total: usesMax }),
  ]
}

/** Returns a page of the discounts whose codes start with `prefix`. */
async function findDiscounts({ node: { discounts } }: AppContext, prefix: string, cursor: string) {
  const exact = cursor === '' ? await discounts.get(prefix) : null
  const { items, next } = await discounts.list(cursor || prefix, pageSize)
  const matching = items.filter(({ code }) => code.startsWith(prefix))
  return {
    items: exact === null ? matching : [exact, ...matching],
    next: next?.startsWith(prefix) ? next : null,
  }
}

/** Renders the list of discounts. */
async function listView(visit: AdminVisit, message: Content = ''): Promise<View> {
  const { shop, context } = visit
  const { q = '', cursor = '' } = context.req.query()
  const limit = (text: string): string => truncate(text, discountCodeLengthMax)
  const { items, next } = await findDiscounts(shop, limit(normalizeCode(limit(q))), limit(cursor))
  const rows = items.map((discount) => discountRow(shop, discount, toQueryString({ q, cursor })))
  const isFiltered = q + cursor !== ''
  const searchField = searchInput(q, {
    placeholder: t('Code starts with'),
    label: t('Find a code'),
    lengthMax: discountCodeLengthMax,
  })
  const search = searchForm(path, t('Find a code'), searchField)
  const empty = isFiltered
    ? t('No codes found.')
    : t(
        'No discounts yet. A promotion, such as “3 for 2” or a gift, applies by itself. A code is entered at checkout.',
      )
  const actions = html`<div class="toolbar needs-write">
    ${outlineLink(`${path}/new`, t('Add code'))} ${buttonLink(`${path}/new?automatic=on`, t('Add promotion'))}
  </div>`
  return headedView(
    t('Discounts'),
    [
      message ||
        doneNotice(visit, msg('Discount'), { on: msg('Discount enabled.'), off: msg('Discount disabled.') }),
      (rows.length > 20 || isFiltered) && search,
      listTable(
        'list amounts discounts',
        ['', t('Code or title'), t('Discount'), t('Status'), t('Uses')],
        rows,
        empty,
      ),
      nextPageLink(path, { q }, next),
    ],
    actions,
  )
}

function linkHtml({ shopUrl }: AppContext, { code, isAutomatic }: Discount): Html {
  if (isAutomatic) return finePrint(t('Exports and the API call this promotion {code}.', { code }))
  const url = `${shopUrl}/discount/${encodeURIComponent(code)}`
  return html`<p class="breakable">${t('This link enters the code for the shopper:')} <code>${url}</code></p>`
}

/** Renders a stored discount's number of uses, as a link to its orders for staff who may read them. */
function usesHtml({ staff }: AdminVisit, { code, uses }: Discount): Html {
  const text = t('{count, plural, one {# use} other {# uses}}', { count: uses })
  const href = `/admin/orders${toQueryString({ discount: code })}`
  return smallText(hasPermission(staff, 'orders:read') ? textLink(href, text) : text)
}

/**
 * Renders what a discount does, or an empty element for an incomplete form. htmx would keep the previous
 * sentence if a response had only the list of gifts, which is swapped out of band.
 */
function summaryHtml(shop: AppContext, discount: Omit<DiscountFields, 'code'> | undefined, note = ''): Html {
  const obstacle = discount && findObstacle(shop, discount)
  return html`<span
    >${discount && summarize(shop, discount)}${note && [' ', note]}${obstacle && [' ', strongText(t(obstacleTexts[obstacle]))]}</span
  >`
}

/**
 * Responds to a change in the form with the sentence that says what the discount will do, and with the
 * variants that match the text in the field for a gift. It changes nothing.
 */
async function respondWithSummary({ shop, context }: AdminVisit): Promise<Response> {
  const typed = await readForm(context)
  const { code: _code, title: _title, ...inputs } = createDiscountInputs(createInputs(shop), shop, undefined)
  const values = parseInputs(inputs, typed)
  const q = typed['type'] === 'gift' ? readTrimmed(typed, 'variant').slice(0, giftLengthMax) : ''
  const gifts = q === '' ? [] : await suggestGifts(shop, q)
  const discount = values instanceof Invalid ? undefined : values
  const body = await html`${summaryHtml(shop, discount, discount && (await describeUnsaved(shop, discount)))}
    <datalist id="variant-list" hx-swap-oob="true">${selectOptions(gifts, '')}</datalist>`
  return shop.responses.html(body.toString())
}

const formPages = editPages({
  route: { ...toRecordPaths(path, 'code'), read: 'discounts:read', write: 'discounts:write' },
  noun: msg('discount'),
  load: async ({ shop, context }) => {
    const value = await shop.node.discounts.get(pathCode(context))
    return value && { value, revision: value.revision }
  },
  initial: ({ context }) => ({
    value: {
      value: { type: 'percent' },
      isEnabled: true,
      isAutomatic: context.req.query('automatic'),
      group: context.req.query('group'),
    },
  }),
  inputs: (input, { shop, stored }) => ({
    key: input.idempotencyKey(),
    ...createDiscountInputs(input, shop, stored?.value),
  }),
  // Pass the expected revision. For a new discount that is 0, which means "create", and fails if the code
  // already exists. For an edit, replace a missing or zero revision with `unmatchedRevision`, so that the
  // save fails as a conflict.
  async save({ key, code, ...fields }, { shop, stored, revision }) {
    if (code === '') await createPromotion(shop, fields, key)
    else await shop.node.discounts.put({ ...fields, code }, stored ? revision || unmatchedRevision : 0)
  },
  remove: ({ shop, context }, revision) =>
    shop.node.discounts.delete(pathCode(context), revision || unmatchedRevision),
  layout: (fields, { stored, ...visit }) => ({
    title: stored
      ? nameDiscount(stored.value)
      : visit.context.req.query('automatic')
        ? t('Add promotion')
        : t('Add code'),
    badge: stored ? html`${statusBadge(visit.shop, stored.value)} ${usesHtml(visit, stored.value)}` : '',
    listLabel: t('Discounts'),
    deleteWarning: msg('Orders that used it keep their discount.'),
    fields: [
      section(t('Discount'), [
        fields.key,
        fields.isAutomatic,
        fields.code,
        stored ? linkHtml(visit.shop, stored.value) : '',
        fields.group,
        fields.title,
        fields.value,
      ]),
      section(t('Products'), [
        fields.products,
        fields.collections,
        fields.exceptCollections,
        fields.excludesReduced,
      ]),
      section(t('Conditions'), [
        pair(fields.subtotalMin, fields.quantityMin, fields.usesMax),
        fields.isOncePerCustomer,
        paragraph(
          tLink(
            'A percentage needs a minimum. To lower prices for everybody, <a>select products, and start a sale</a>.',
            '/admin/products',
          ),
          'sale-advice muted',
        ),
      ]),
      section(
        t('discount|Availability'),
        [pair(fields.startsAt, fields.endsAt), fields.isEnabled],
        t('Both days are included, in the shop’s time zone ({timeZone}).', {
          timeZone: visit.shop.i18n.timeZone,
        }),
      ),
      html`<p
        class="notice discount-summary"
        role="status"
        hx-post="${summaryPath}"
        hx-trigger="load, input from:form.settings-form delay:200ms"
        hx-sync="this:replace"
      >
        ${summaryHtml(visit.shop, stored?.value)}
      </p>`,
    ],
  }),
})

const switchForm = z.object({ enabled: z.enum(['true', 'false']) })

async function switchPage(visit: AdminVisit): Promise<View | Response> {
  const { shop, context } = visit
  const { q, cursor } = context.req.query()
  const apply = async (): Promise<string> => {
    const isEnabled = check(switchForm, await readForm(context), 'form').enabled === 'true'
    await switchDiscount(shop, context, isEnabled)
    return path + toQueryString({ q, cursor, done: isEnabled ? 'on' : 'off' })
  }
  return await runAction(visit, apply, listView)
}

/**
 * The admin pages that list, add, edit and delete discounts. The paths `/new` and `/summary` can't clash with
 * a code, because codes are upper case.
 */
export const discountPages = [
  adminPage('discounts:read').get(path, (visit) => listView(visit)),
  adminPage('discounts:write').post(`${path}/:code/enabled`, switchPage),
  adminPage('discounts:read').post(summaryPath, respondWithSummary),
  ...formPages,
]
