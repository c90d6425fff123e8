/** The admin pages of the further currencies: a list, and the form that adds, changes and deletes one. */

import { isDeepStrictEqual } from 'node:util'
import { html } from 'hono/html'
import { hasPermission } from '#http/core/auth/roles.ts'
import type { AppContext } from '#http/core/context.ts'
import { listLanguages } from '#http/core/languages.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { requireFreshLogin } from '#http/core/routes/fresh-login.ts'
import { readForm } from '#http/core/routes/page.ts'
import { addLink, listTable, headedView } from '#http/core/ui/admin-lists.ts'
import { paragraph, smallText, textLink } from '#http/core/ui/components.ts'
import { editPages, toRecordPaths, type Edit } from '#http/core/ui/forms/editor.ts'
import { foldedSection, pair, section } from '#http/core/ui/forms/fields.ts'
import { doneNotice } from '#http/core/ui/forms/form-page.ts'
import { type Input, listInputs } from '#http/core/ui/forms/input.ts'
import type { InputTypes } from '#http/core/ui/forms/inputs.ts'
import { formatDecimal } from '#http/core/ui/forms/numbers.ts'
import { getAdminLanguage, msg, nameLanguage, t } from '#http/core/ui/i18n/admin.ts'
import type { View } from '#http/core/ui/layouts/layout.ts'
import { dashboardTasks, taskLink } from '#http/shop/dashboard/slots.ts'
import { accountInput } from '#http/shop/payments/admin/methods.ts'
import { prepareAccount } from '#http/shop/payments/settings.ts'
import type { FurtherCurrency } from '#node/shop/currency/further.ts'
import { describeChange } from '#util/audit.ts'
import { fundsCodes, isoCurrencyCodes } from '#util/currencies.ts'
import { dayMs } from '#util/durations.ts'
import { endingInput, previewHtml, rateInput } from './rule-form.ts'

const path = '/admin/currencies'
/** The dashboard asks for a rate that is older than this. */
const rateAgeDaysMax = 35

function nameCurrency(code: string): string {
  return `${code} – ${new Intl.DisplayNames(getAdminLanguage(), { type: 'currency' }).of(code)}`
}

/** Returns when the older of a currency's two rates was entered. */
function getRatesSetAt({ setAt: { rate, bookRate } }: FurtherCurrency): string {
  return rate < bookRate ? rate : bookRate
}

function listView(visit: AdminVisit): View {
  const { node, i18n, branding } = visit.shop
  const rows = node.currency.listFurther().map((one) => {
    const link = textLink(`${path}/${one.code}`, nameCurrency(one.code))
    const state = one.isEnabled
      ? html`${t('Rates entered')}: ${branding.admin.time(getRatesSetAt(one))}`
      : t('Switched off')
    return [
      html`${link}${smallText(state, 'subline')}`,
      formatDecimal(one.rate, i18n.locale),
      formatDecimal(one.bookRate, i18n.locale),
    ]
  })
  const intro = t(
    'You enter prices and keep your books in {code}. Shoppers can also pay in these currencies.',
    node.currency.get(),
  )
  const heads = [t('Currency'), t('Rate for prices'), t('Rate for the books')]
  return headedView(
    t('Currencies'),
    [doneNotice(visit, 'Currency'), paragraph(intro), listTable('list', heads, rows, t('Nothing here yet.'))],
    addLink(`${path}/new`, t('Add {noun}', { noun: t('currency') })),
  )
}

/** Puts a group of inputs into a section that is closed unless one of them has a value or an error. */
function fold<Value>(group: Input<Value>, title: string, hint: string): Input<Value> {
  const { parts = {} } = group.definition
  return group.with({
    render(form, name) {
      const isOpen = listInputs(parts).some((part) => form.typed[part.name] || form.errors?.[part.name])
      return foldedSection(title, hint, group.definition.render(form, name), isOpen)
    },
  })
}

/** The attributes of the list of currencies. Choosing a currency replaces the list of its endings. */
const updatesEndings = html`hx-post="${path}/preview?part=ending" hx-trigger="change" hx-sync="this:replace"
hx-target=".field-ending" hx-select=".field-ending" hx-swap="outerHTML"`

/**
 * Returns the choice of a currency to add. It offers neither funds codes nor the shop's currencies. It
 * still accepts them, so that staff learn if a colleague has just added the same currency.
 */
function codeInput(input: InputTypes, { node: { currency } }: AppContext) {
  const select = (codes: readonly string[]) =>
    input.select(t('Currency'), [['', ''], ...codes.map((code) => [code, nameCurrency(code)] as const)], {
      attributes: updatesEndings,
    })
  const accepted = isoCurrencyCodes.filter((code) => code !== currency.get().code)
  const offered = accepted.filter((code) => !fundsCodes.has(code) && !currency.findFurther(code))
  return select(accepted).with({
    render(form, name) {
      const shown = accepted.filter((code) => offered.includes(code) || code === form.typed[name])
      return select(shown).definition.render(form, name)
    },
  })
}

function createInputs(input: InputTypes, { shop, staff, stored }: Edit<{ value: FurtherCurrency } | null>) {
  const locales = [...listLanguages(shop).map(({ i18n }) => i18n.locale), ...(stored?.value.languages ?? [])]
  const languages = input
    .group(Object.fromEntries(locales.map((locale) => [locale, input.checkbox(nameLanguage(locale))])))
    .convert<string[]>(
      (checked) => Object.keys(checked).filter((locale) => checked[locale]),
      (chosen) => Object.fromEntries(chosen.map((key) => [key, true])),
    )
  const bookHint = t('For invoices and reports. If empty, it is the rate for prices.')
  const accountHint = t(
    'Bank transfer is offered only with an account for this currency, which only an owner can change.',
  )
  return {
    code: stored ? input.hidden().refine(() => stored.value.code) : codeInput(input, shop),
    isEnabled: input.checkbox(t('Shoppers can order in this currency')),
    rate: rateInput(input, shop, t('Rate for prices')),
    bookRate: rateInput(input, shop, t('Rate for the books'), bookHint).default(''),
    ending: endingInput(shop, stored?.value),
    // Ask for a confirmation only after a rate has been refused, so that nobody gives it out of habit.
    confirmation: input.group(
      { isConfirmed: input.checkbox(t('I have checked both rates, and they are right')) },
      ({ isConfirmed }, { typed, errors = {} }) =>
        (errors['rate'] ?? errors['bookRate'] ?? typed['isConfirmed']) ? isConfirmed : '',
    ),
    preview: input.group({}, (_, { typed }) => previewHtml(shop, typed)),
    languages: fold(languages, t('Languages'), t('Shoppers in these languages see this currency first.')),
    account: hasPermission(staff, 'system')
      ? fold(accountInput(input).default(undefined), t('Bank transfer'), accountHint)
      : input.fixed(undefined).with({ render: () => section(t('Bank transfer'), '', accountHint) }),
  }
}

/** The pages of the further currencies. Only an owner with a fresh login can change a bank account. */
export const currencyPages = [
  adminPage('settings:read').get(path, listView),
  adminPage('settings:read').post(`${path}/preview`, async ({ shop, context }) => {
    const typed = await readForm(context)
    const isEnding = context.req.query('part') === 'ending'
    const body = isEnding
      ? endingInput(shop).definition.render({ typed }, 'ending')
      : previewHtml(shop, typed)
    return { title: t('Preview'), body: html`${body}` }
  }),
  ...editPages({
    route: { ...toRecordPaths(path, 'code'), read: 'settings:read', write: 'settings:write' },
    noun: msg('currency'),
    load({ shop, context }) {
      const value = shop.node.currency.findFurther(context.req.param('code')!)
      return (
        value && {
          value: { ...value, ending: { step: value.step, less: value.less } },
          revision: value.revision,
        }
      )
    },
    initial: () => ({ value: { isEnabled: true } }),
    inputs: createInputs,
    async save({ confirmation, preview: _preview, account: typed, ending, bookRate, ...others }, submit) {
      const { shop, stored, revision } = submit
      const fields = { ...others, ...ending, bookRate: bookRate || others.rate }
      const before = stored?.value.account ?? null
      const account = typed === undefined ? null : prepareAccount(typed)
      const isNew = hasPermission(submit.staff, 'system') && !isDeepStrictEqual(account, before)
      if (isNew)
        requireFreshLogin(submit, describeChange('currency', fields.code, [{ account: before }, { account }]))
      await shop.node.currency.put({ ...fields, ...(isNew && { account }) }, { revision, ...confirmation })
    },
    remove: ({ shop, context }, revision) => shop.node.currency.delete(context.req.param('code')!, revision),
    layout: (fields, { stored }) => ({
      ...(stored && { title: nameCurrency(stored.value.code) }),
      ...(!stored?.value.isUsed && { deleteWarning: msg('This can’t be undone.') }),
      listLabel: t('Currencies'),
      fields: html`<div
          hx-post="${path}/preview"
          hx-trigger="input delay:200ms"
          hx-sync="this:replace"
          hx-target="#prices"
          hx-select="#prices"
          hx-swap="outerHTML"
        >
          ${section(t('Prices'), [
            fields.code,
            pair(fields.rate, fields.ending),
            pair(fields.bookRate),
            fields.confirmation,
            fields.isEnabled,
            fields.preview,
            html`<noscript
              ><button
                class="secondary outline"
                formaction="${path}/preview"
                formtarget="_blank"
                formnovalidate
              >
                ${t('Show preview')}
              </button></noscript
            >`,
          ])}
        </div>
        ${fields.languages} ${fields.account}`,
    }),
  }),
]

/** The dashboard's tasks: rates that have not been entered for `rateAgeDaysMax` days, and currencies owed. */
export const currencyTasks = dashboardTasks.fill({
  permission: 'settings:write',
  render({ shop: { node } }) {
    const limitMs = node.clusterTime.calendarMs() - rateAgeDaysMax * dayMs
    const all = node.currency.listFurther()
    const old = all.filter((one) => one.isEnabled && Date.parse(getRatesSetAt(one)) < limitMs).length
    const owed = all.filter(({ isOwed }) => isOwed).length
    const oldText = t(
      '{count, plural, one {currency has} other {currencies have}} a rate older than {days} days',
      { count: old, days: rateAgeDaysMax },
    )
    const owedText = t(
      '{count, plural, one {currency is} other {currencies are}} switched off, but needed for gift cards',
      { count: owed },
    )
    return [taskLink(path, old, oldText), taskLink(path, owed, owedText)]
  },
})
