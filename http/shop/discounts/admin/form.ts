/** The form that adds or edits a discount code, and the routes of all discount pages. */

import { html } from 'hono/html'
import { z } from 'zod'
import {
  discountCodeLengthMax,
  normalizeCode,
  type Discount,
  type DiscountFields,
} from '../../../../node/shop/discounts/discount.ts'
import { isSoukError } from '../../../../node/util/errors.ts'
import { Temporal } from '../../../../node/util/temporal.ts'
import type { AppContext } from '../../../core/context.ts'
import { adminPage, type AdminVisit } from '../../../core/routes/admin-page.ts'
import { readForm, seeOther } from '../../../core/routes/page.ts'
import { breadcrumb, renderWithError } from '../../../core/ui/admin-components.ts'
import { alert, hidden } from '../../../core/ui/components.ts'
import { field, type FormValues } from '../../../core/ui/forms/fields.ts'
import { formatDecimal } from '../../../core/ui/forms/numbers.ts'
import {
  checkbox,
  createForm,
  deleteButton,
  FormReader,
  numberField,
  radios,
  section,
  submit,
  toAmountInput,
  type SettingsForm,
} from '../../../core/ui/forms/settings-form.ts'
import { toDay } from '../../../core/ui/i18n/days.ts'
import type { Html, View } from '../../../core/ui/layouts/layout.ts'
import { settingsView } from '../../quotes/admin/editing.ts'
import { pathCode, requireDiscount } from '../actions.ts'
import { toLastDay, toStartOfDay } from './days.ts'
import { discountHref, discountsPath as path, listView, statusBadge } from './list.ts'

const usesLimitMax = 1_000_000_000
const daySchema = z.iso.date().startsWith('2')

function toFormValues(shop: AppContext, discount: Discount): FormValues {
  const { value, startsAt, endsAt } = discount
  const { timeZone } = shop.node.quotes.settings().value
  return {
    revision: String(discount.revision),
    type: value.type,
    percent: value.type === 'percent' ? formatDecimal(value.percent, shop.i18n.locale) : '',
    amount: toAmountInput(shop, value.type === 'amount' ? value.amount : null),
    subtotalMin: toAmountInput(shop, discount.subtotalMin),
    firstDay: startsAt === null ? '' : toDay(startsAt, timeZone),
    lastDay: endsAt === null ? '' : toLastDay(endsAt, timeZone),
    usesMax: String(discount.usesMax ?? ''),
    ...(discount.isOncePerCustomer ? { oncePerCustomer: 'on' } : {}),
    ...(discount.isEnabled ? { enabled: 'on' } : {}),
  }
}

function valueFields({ node }: AppContext, form: SettingsForm): Html {
  const hint = node.quotes.settings().value.pricesIncludeTax ? 'Including tax.' : 'Before tax.'
  // The browser must not require an input that the CSS hides.
  const plain = { ...form, optional: '' }
  return html`${radios(form, 'type', 'Type', [
      ['percent', 'Percentage off the products'],
      ['amount', 'Amount off the products'],
      ['free-shipping', 'Free shipping'],
    ])}
    <div class="pair">
      ${numberField(plain, { name: 'percent', label: 'Percentage (%)', isOptional: true })}
      ${numberField(plain, { name: 'amount', label: `Amount (${node.catalog.currency().code})`, isOptional: true, hint })}
    </div>`
}

function conditionFields({ node }: AppContext, form: SettingsForm): Html {
  return html`<div class="pair">
      ${numberField(form, { name: 'subtotalMin', label: `Minimum order (${node.catalog.currency().code})`, isOptional: true, hint: 'Before the discount and shipping.' })}
      ${numberField(form, { name: 'usesMax', label: 'Total uses', isOptional: true, hint: 'A canceled order gives its use back.' })}
    </div>
    ${checkbox(form, 'oncePerCustomer', 'Once per customer', 'By account and e-mail address. Only orders placed while this is on count.')}`
}

/** Renders the input of a day. It names the time of an instant that is not at midnight, as the API can set. */
function dayField(
  form: SettingsForm,
  name: string,
  label: string,
  instant: string | null,
  timeZone: string,
): Html {
  const local = instant === null ? null : Temporal.Instant.from(instant).toZonedDateTimeISO(timeZone)
  const isMidnight = local === null || local.equals(local.startOfDay())
  const time = isMidnight
    ? {}
    : { hint: `At ${local.toPlainTime().toString({ smallestUnit: 'minute' })}, unless you change the day.` }
  return field(form, { name, label, type: 'date', lengthMax: 10, isOptional: true, ...time })
}

/** Renders the form. `discount` is null for a new code. */
function formView(shop: AppContext, discount: Discount | null, form: SettingsForm): View {
  const { timeZone } = shop.node.quotes.settings().value
  const action = discount === null ? `${path}/new` : discountHref(discount.code)
  const revision = hidden({ revision: form.typed['revision'] })
  const code = field(form, {
    name: 'code',
    label: 'Code',
    lengthMax: discountCodeLengthMax,
    hint: 'What shoppers enter at checkout, such as WELCOME10. Case and spaces do not matter.',
  })
  const days = html`<div class="pair">
      ${dayField(form, 'firstDay', 'First day', discount?.startsAt ?? null, timeZone)}
      ${dayField(form, 'lastDay', 'Last day', discount?.endsAt ?? null, timeZone)}
    </div>
    ${checkbox(form, 'enabled', 'Enabled', 'Shoppers are told that a disabled code has expired.')}`
  const head =
    discount === null
      ? html`<h1>Add discount code</h1>`
      : html`<h1>
            ${discount.code} ${statusBadge(shop, discount)}
            <small>${discount.uses} ${discount.uses === 1 ? 'use' : 'uses'}</small>
          </h1>
          ${deleteButton(`${action}/delete`, 'code', 'Orders that used it keep their discount.', revision)}`
  const body = html`${breadcrumb(path, 'Discounts')}
    <header class="page-head">${head}</header>
    ${form.message}
    <form class="settings-form" method="post" action="${action}">
      ${revision} ${section('Discount', html`${discount === null ? code : ''} ${valueFields(shop, form)}`)}
      ${section('Conditions', conditionFields(shop, form))}
      ${section('Availability', days, `Both days are included, in the shop’s time zone (${timeZone}).`)}
      <div class="toolbar"><button>Save</button> <a href="${path}">Cancel</a></div>
    </form>`
  return settingsView(discount?.code ?? 'Add discount code', body)
}

function readValue(reader: FormReader): DiscountFields['value'] {
  const { type } = reader.typed
  if (type === 'percent') return { type, percent: reader.percent('percent') ?? '0' }
  if (type === 'amount') return { type, amount: reader.amount('amount', 'Enter an amount.') ?? 0 }
  if (type !== 'free-shipping') reader.fail('type', 'Choose a type.')
  return { type: 'free-shipping' }
}

function readFields(
  shop: AppContext,
  reader: FormReader,
  code: string,
  before: Discount | null,
): DiscountFields {
  const { timeZone } = shop.node.quotes.settings().value
  const shown = before === null ? {} : toFormValues(shop, before)
  const readInstant = (name: string, stored: string | null, daysLater: number): string | null => {
    const day = reader.text(name)
    if (day === null) return null
    if (day === shown[name]) return stored
    return daySchema.safeParse(day).success
      ? toStartOfDay(day, timeZone, daysLater)
      : reader.fail(name, 'Enter a date, such as 2027-01-31.')
  }
  return {
    code,
    value: readValue(reader),
    isEnabled: reader.isChecked('enabled'),
    subtotalMin: reader.amount('subtotalMin'),
    usesMax: reader.integer('usesMax', 1, usesLimitMax),
    startsAt: readInstant('firstDay', before?.startsAt ?? null, 0),
    endsAt: readInstant('lastDay', before?.endsAt ?? null, 1),
    isOncePerCustomer: reader.isChecked('oncePerCustomer'),
  }
}

/** Returns the revision that a form was rendered with. Anything else never matches. */
function readRevision({ revision = '' }: FormValues): number {
  return /^[1-9]\d{0,14}$/.test(revision) ? Number(revision) : Number.MAX_SAFE_INTEGER
}

const inputs: FormValues = {
  code: 'code',
  'value.percent': 'percent',
  'value.amount': 'amount',
  endsAt: 'lastDay',
}

async function saveFields(
  shop: AppContext,
  reader: FormReader,
  code: string,
  before: Discount | null,
): Promise<View | Response> {
  const fields = readFields(shop, reader, code, before)
  return await submit(reader, {
    save: async () => {
      await shop.node.discounts.put(fields, before === null ? 0 : readRevision(reader.typed))
      return seeOther(shop, `${path}?done=saved`)
    },
    toInput: (at) => inputs[at],
    view: (form) => formView(shop, before, form),
    staleView: ({ typed }) => {
      const message = html`Not saved. Someone else changed this code while you were editing.
        <a href="${discountHref(code)}" target="_blank">View their changes</a>, or save again to overwrite
        them.`
      return formView(
        shop,
        before,
        createForm({ ...typed, revision: String(before?.revision) }, alert(message)),
      )
    },
  })
}

async function create({ shop, context }: AdminVisit): Promise<View | Response> {
  const reader = new FormReader(shop, await readForm(context))
  const typed = reader.text('code', 'Enter a code.') ?? ''
  return await saveFields(shop, reader, normalizeCode(typed.slice(0, 4 * discountCodeLengthMax)), null)
}

async function edit({ shop, context }: AdminVisit): Promise<View | Response> {
  const [typed, code] = [await readForm(context), pathCode(context)]
  const before = await shop.node.discounts.get(code)
  if (before !== null) return await saveFields(shop, new FormReader(shop, typed), code, before)
  const message = alert(
    'Not saved. Someone else deleted this code while you were editing. Save again to create it anew.',
  )
  return { ...formView(shop, null, createForm({ ...typed, code }, message)), status: 412 }
}

async function remove({ shop, context }: AdminVisit): Promise<View | Response> {
  const revision = readRevision(await readForm(context))
  try {
    await shop.node.discounts.delete(pathCode(context), revision)
  } catch (error) {
    if (!isSoukError(error) || error.code !== 'not-found') {
      const discount = await requireDiscount(shop, context)
      return renderWithError(error, (reason) =>
        formView(shop, discount, createForm(toFormValues(shop, discount), alert(reason))),
      )
    }
  }
  return seeOther(shop, `${path}?done=deleted`)
}

/** The admin pages that list, add, edit and delete discount codes. No code is `new`, because codes are in capitals. */
export const discountPages = [
  adminPage('catalog:read').get(path, listView),
  adminPage('catalog:write').get(`${path}/new`, ({ shop }) =>
    formView(shop, null, createForm({ type: 'percent', enabled: 'on' })),
  ),
  adminPage('catalog:write').post(`${path}/new`, create),
  adminPage('catalog:read').get(`${path}/:code`, async ({ shop, context }) => {
    const discount = await requireDiscount(shop, context)
    return formView(shop, discount, createForm(toFormValues(shop, discount)))
  }),
  adminPage('catalog:write').post(`${path}/:code`, edit),
  adminPage('catalog:write').post(`${path}/:code/delete`, remove),
]
