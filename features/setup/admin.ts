/** The setup checklist: a section of the dashboard until the shop is ready, and a page of its own. */

import { html } from 'hono/html'
import { z } from 'zod'
import { hasPermission } from '#http/core/auth/roles.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { check } from '#http/core/routes/input.ts'
import { readForm, seeOther } from '#http/core/routes/page.ts'
import { notice, hidden, textLink, smallText, badge } from '#http/core/ui/components.ts'
import type { FormValues } from '#http/core/ui/forms/fields.ts'
import { settingsHead } from '#http/core/ui/forms/form-page.ts'
import { attempt } from '#http/core/ui/forms/submission.ts'
import { linkTo, msg, t, tHtml } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { dashboardSections, dashboardNotices } from '#http/shop/dashboard/slots.ts'
import { taxGapsNotice } from '#http/shop/quotes/tax-gaps.ts'
import { isSkippable, readChecklist, setSkipped, stepIds, type Checklist, type Step } from './checklist.ts'
import { confirmRecoveryFile } from './recovery.ts'
import { keepSample, partsExceptRates, removeSample, countSampleItems } from './sample.ts'

const path = '/admin/setup'
const ratesByStep = { shipping: 'shippingRates', tax: 'taxRates' } as const
const ratesSchema = z.enum(ratesByStep)
const stepSchema = z.object({ step: z.enum(stepIds) })
const readStep = (form: FormValues) => check(stepSchema, form, 'form').step

type Action = (visit: AdminVisit, form: FormValues) => Promise<void>

/**
 * The checklist's form actions, by the last segment of their path. Each has the confirmation message to show,
 * and the function to run.
 */
const actions: Readonly<Record<string, readonly [done: string, run: Action]>> = {
  skip: [msg('Step skipped.'), ({ shop }, form) => setSkipped(shop, readStep(form), true)],
  unskip: [msg('Step reopened.'), ({ shop }, form) => setSkipped(shop, readStep(form), false)],
  'recovery-file': [
    msg('Recovery file confirmed.'),
    ({ shop }, { code = '' }) => confirmRecoveryFile(shop, code),
  ],
  'remove-sample': [
    msg('Sample content removed.'),
    ({ shop, staff }) => removeSample(shop, partsExceptRates, staff.name),
  ],
  'keep-rates': [
    msg('The rates are now your own.'),
    ({ shop }, { rates }) => keepSample(shop, [check(ratesSchema, rates, 'form')]),
  ],
  'delete-rates': [
    msg('Sample rates deleted.'),
    ({ shop, staff }, { rates }) => removeSample(shop, [check(ratesSchema, rates, 'form')], staff.name),
  ],
}

function actionsHtml({ id, status, title }: Step, { sample }: Checklist, from: string): Html | '' {
  if (status === 'done') return ''
  const rates = id === 'shipping' || id === 'tax' ? ratesByStep[id] : null
  const button = (action: string, text: string, style: string, about = title): Html =>
    html`<button class="${style}" formaction="${path}/${action}" aria-label="${text}: ${about}">
      ${text}
    </button>`
  const aboutRates = id === 'tax' ? t('sample tax rates') : t('sample shipping rates')
  const buttons = [
    id === 'sample' && button('remove-sample', t('Remove'), '', t('sample content')),
    rates !== null &&
      sample[rates] > 0 && [
        button('keep-rates', t('Keep'), 'secondary', aboutRates),
        button('delete-rates', t('Delete'), 'secondary', aboutRates),
      ],
    id === 'recovery' &&
      html`<input
          name="code"
          size="10"
          required
          autocomplete="off"
          placeholder="0000-0000"
          aria-label="${t('Code')}"
        />
        ${button('recovery-file', t('Confirm'), '')}`,
    isSkippable(id) && button('skip', t('Skip'), 'link'),
  ]
  return html`<form class="inline" method="post" action="${path}/skip">
    ${hidden({ step: id, from, rates: rates ?? '' })}
    ${status === 'skipped' ? button('unskip', t('Undo'), 'link') : buttons}
  </form>`
}

/** Renders a step's title, as a link if the staff member may open the step's page. */
function stepLink({ shop, staff }: AdminVisit, { path: href, title }: Step): Html | string {
  const page = shop.routes.find(({ spec }) => spec.method === 'get' && spec.path === href)?.spec
  return page?.permission === undefined || hasPermission(staff, page.permission)
    ? textLink(href, title)
    : title
}

function checklistHtml(visit: AdminVisit, checklist: Checklist): Html {
  const { context, staff } = visit
  const { steps, ready } = checklist
  const from = context.req.path === '/admin' ? 'dashboard' : 'page'
  const count = steps.filter(({ status }) => status !== 'open').length
  const item = (step: Step): Html =>
    html`<li class="row step-${step.status}">
      <div>
        ${stepLink(visit, step)} ${step.status === 'skipped' && badge(t('Skipped'))}
        ${step.status === 'done' && html`<span class="visually-hidden">${t('step|Done')}</span>`}
        ${step.status === 'open' && smallText(step.todo, 'subline')}
      </div>
      ${hasPermission(staff, 'system') && actionsHtml(step, checklist, from)}
    </li>`
  const more = tHtml(
    'You can also <catalog>import a catalog</catalog>, choose your <brand>theme</brand>, and write your <home>home page</home>.',
    { catalog: linkTo('/admin/import'), brand: linkTo('/admin/theme'), home: linkTo('/admin/home') },
  )
  return html`<section class="box checklist" aria-labelledby="checklist">
    <header class="row spread">
      <h2 id="checklist">${ready ? t('Your shop is ready') : t('Get ready to sell')}</h2>
      <label class="inline muted"
        >${t('{count} of {total} complete', { count, total: steps.length })}
        <progress value="${count}" max="${steps.length}"></progress
      ></label>
    </header>
    <ol class="plain-list">
      ${steps.map(item)}
    </ol>
    ${smallText(more, 'subline')}
  </section>`
}

function doneNotice({ context }: AdminVisit, { ready }: Checklist): Html | '' {
  const name = context.req.query('done') ?? ''
  const done = Object.hasOwn(actions, name) ? actions[name]?.[0] : undefined
  if (done === undefined) return ''
  const farewell = t('Your shop is ready. The checklist stays under Settings.')
  return notice(ready ? `${t(done)} ${farewell}` : t(done))
}

/**
 * Shows the setup checklist on the dashboard, to staff with the `system` permission, until the shop is ready.
 */
export const checklistSection = dashboardSections.fill({
  permission: 'system',
  async render(visit) {
    const checklist = await readChecklist(visit.shop)
    return [doneNotice(visit, checklist), checklist.ready ? '' : checklistHtml(visit, checklist)]
  },
})

/**
 * Shows a dashboard warning if the tax rates have gaps. While the shop still has the sample's tax rates, the
 * warning is hidden from staff with the `system` permission. Their setup checklist already asks them to
 * replace those rates.
 */
export const taxNotice = dashboardNotices.fill({
  position: 20,
  permission: 'finances:read',
  render: ({ shop, staff }) =>
    countSampleItems(shop, 'taxRates') > 0 && hasPermission(staff, 'system') ? '' : taxGapsNotice(shop),
})

function pageView(visit: AdminVisit, checklist: Checklist, message: Html | ''): View {
  const body = html`${settingsHead(visit.shop, path)} ${message} ${checklistHtml(visit, checklist)}`
  return { title: t('Checklist'), body }
}

/** The checklist's page and forms. */
export const checklistPages = [
  adminPage('catalog:read').get(path, async (visit) => {
    const checklist = await readChecklist(visit.shop)
    return pageView(visit, checklist, doneNotice(visit, checklist))
  }),
  ...Object.entries(actions).map(([name, [, run]]) =>
    adminPage('system').post(`${path}/${name}`, async (visit) => {
      const form = await readForm(visit.context)
      const next = `${form['from'] === 'page' ? path : '/admin'}?done=${name}`
      return await attempt(
        () => run(visit, form).then(() => seeOther(visit.shop, next)),
        // On an error, read the checklist again before showing it, because a failed removal may already have
        // removed some of the sample content.
        async (message) => pageView(visit, await readChecklist(visit.shop), message),
      )
    }),
  ),
]
