/** The admin page of the audit log. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { queryTextLengthMax } from '#http/core/limits.ts'
import { adminPage, nonEmptyQuery } from '#http/core/routes/admin-page.ts'
import { checkQuery } from '#http/core/routes/input.ts'
import {
  resolveLastDay,
  indexingNotice,
  dateRange,
  listTable,
  searchForm,
  searchInput,
  headedView,
} from '#http/core/ui/admin-lists.ts'
import { itemList, nextPageLink, select, smallText, textLink } from '#http/core/ui/components.ts'
import { type Choice, disclosure } from '#http/core/ui/forms/fields.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { productLink } from '#http/shop/catalog/paths.ts'
import { orderHref } from '#http/shop/orders/admin/components.ts'
import type { AuditEntry } from '#node/shop/audit/entry.ts'
import type { FieldChange } from '#util/audit.ts'
import type { Handle, OrderId } from '#util/ids.ts'
import { auditQuery, listEntries } from './api.ts'
import { actorKinds, fieldHtml, label, nameValue, nouns, subjects, verbs } from './labels.ts'

const path = '/admin/audit-log'
const unfoldedLengthMax = 3_000

/** Matches the names of the audited fields whose values are amounts of money. */
const amountField =
  /(^|\.)(total|paid|refunded|credited|amount|freeFrom|subtotalMin|subtotalBelow|priceMax|(unitP|p)rice)$/

const instant = /^\d{4}-\d\d-\d\dT[\d:.]+Z$/

function changeHtml({ branding, i18n, node }: AppContext, { field, before, after }: FieldChange): Html {
  const format = (value: string | null): string => {
    if (value !== null && instant.test(value) && Date.parse(value) >= 0) return branding.admin.time(value)
    const [, amount, code = node.catalog.currency().code] =
      (amountField.test(field) && /^(\d{1,15})(?: ([A-Z]{3}))?$/.exec(value ?? '')) || []
    return amount === undefined ? nameValue(field, value ?? '') : i18n.money(Number(amount), code)
  }
  const values = html`${before !== null && html`<del>${format(before)}</del>`}
  ${after !== null && html`<ins>${format(after)}</ins>`}`
  return html`<small>${fieldHtml(field)}</small>
    ${before === null && after === null ? t('(value not recorded)') : values}`
}

/**
 * Renders the field changes of an audit entry. A long list is collapsed behind a disclosure, but never
 * truncated.
 */
function changesHtml(shop: AppContext, changes: readonly FieldChange[]): Html | '' {
  if (changes.length === 0) return ''
  const list = itemList(changes.map((change) => changeHtml(shop, change)))
  if (JSON.stringify(changes).length <= unfoldedLengthMax) return list
  return disclosure(t('{count, plural, one {# field} other {# fields}}', { count: changes.length }), list)
}

function subjectHtml({ action, subject, subjectId }: AuditEntry): Html | string {
  if (action.startsWith('order.')) return textLink(orderHref(subjectId as OrderId), subject)
  if (/^(export|setting|customer)\./.test(action) && Object.hasOwn(subjects, subject))
    return `› ${label(subjects, subject)}`
  return action.startsWith('product.') && subject !== '' ? productLink(subject as Handle) : subject
}

function toRow(shop: AppContext, entry: AuditEntry) {
  const { at, actor, action, changes } = entry
  const [noun = '', verb = ''] = action.split('.')
  const kind = Object.hasOwn(actorKinds, actor.kind) ? smallText(label(actorKinds, actor.kind)) : ''
  return [
    html`${actor.name}${kind}<small><time datetime="${at}">${shop.branding.admin.time(at)}</time></small>`,
    html`${label(nouns, noun)} ${subjectHtml(entry)}<small>${label(verbs, verb)}</small>`,
    changesHtml(shop, changes),
  ]
}

/** The page that searches the audit log. */
export const auditPages = [
  adminPage('audit:read').get(path, async ({ shop, context }) => {
    const filter = resolveLastDay(nonEmptyQuery(context))
    const { items, next, isIndexing } = await listEntries(shop, checkQuery(filter, auditQuery))
    const types = Object.keys(nouns).map((noun): Choice => [noun, label(nouns, noun)])
    const controls = [
      searchInput(filter['q'], {
        placeholder: t('Name, order number or value'),
        lengthMax: queryTextLengthMax,
      }),
      select('type', t('Type'), [['', t('Everything')], ...types], filter['type']),
      dateRange(filter),
    ]
    const rows = items.map((entry) => toRow(shop, entry))
    const empty =
      next === null ? t('No changes recorded.') : t('Nothing so far. The next page searches older entries.')
    const title = t('Audit log')
    return headedView(title, [
      searchForm(path, title, controls),
      indexingNotice({ isIndexing }),
      listTable('list audit', [t('Changed by'), t('Subject of the change'), t('noun|Change')], rows, empty),
      nextPageLink(path, filter, next),
    ])
  }),
]
