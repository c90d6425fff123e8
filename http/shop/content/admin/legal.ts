/** The admin page of the legal settings. */

import { html } from 'hono/html'
import {
  legalPageKinds,
  legalSchema,
  legalSetting,
  type LegalPageKind,
} from '../../../../node/shop/content/legal.ts'
import type { AppContext } from '../../../core/context.ts'
import { adminPage, type AdminVisit } from '../../../core/routes/admin-page.ts'
import { readForm, seeOther } from '../../../core/routes/page.ts'
import { alert, hidden } from '../../../core/ui/components.ts'
import type { FormValues } from '../../../core/ui/forms/fields.ts'
import {
  createForm,
  FormReader,
  numberField,
  radios,
  section,
  selectField,
  submit,
  type SettingsForm,
} from '../../../core/ui/forms/settings-form.ts'
import type { Html, View } from '../../../core/ui/layouts/layout.ts'
import { settingsHead } from '../../../core/ui/layouts/settings-head.ts'
import { doneNotice, settingsView } from '../../quotes/admin/editing.ts'
import { legalPageLabels } from '../legal.ts'

const path = '/admin/legal'

const hints: Readonly<Record<LegalPageKind, string>> = {
  imprint: 'Who you are, and how to reach you.',
  terms: 'The conditions on which you sell.',
  privacy: 'What you do with personal data.',
  withdrawal:
    'How to return an order. In the EU, with the model form and where to find the withdrawal function.',
  shipping: 'Where you ship, at what cost, and how fast.',
  guarantee: 'In the EU, the harmonized notice of Regulation 2025/1960.',
}

function toFormValues({ node }: AppContext): FormValues {
  const { value, revision } = node.settings.read(legalSetting)
  return {
    ...Object.fromEntries(legalPageKinds.map((kind) => [kind, node.content.findLegalPage(kind)?.name ?? ''])),
    withdrawalFunction: value.withdrawalFunction,
    withdrawalDays: String(value.withdrawalDays),
    revision: String(revision),
  }
}

function pageFields({ node }: AppContext, form: SettingsForm): Html {
  const choices = [
    ['', 'No page'] as const,
    ...node.content.pages.map(({ name, title }) => [name, title] as const),
  ]
  const missing = node.content.listMissingLegalPages()
  const rows = legalPageKinds.map((kind) => {
    const page = node.content.findLegalPage(kind)
    const label = legalPageLabels[kind]
    const href =
      page === null ? `/admin/pages?legal=${kind}#title` : `/admin/pages/${encodeURIComponent(page.name)}`
    const action = page === null ? 'Write page' : 'Edit page'
    return html`<div class="legal-page">
      ${selectField({ ...form, optional: missing.includes(kind) ? '(missing)' : '' }, { name: kind, label, hint: hints[kind], isOptional: true }, choices)}
      <a href="${href}" aria-label="${action}: ${label}">${action}</a>
    </div>`
  })
  return html`${rows}`
}

function withdrawalFields({ node }: AppContext, form: SettingsForm): Html {
  const now = node.content.sellsInEea()
    ? 'Shown now, because your shop is in or ships to the EU or EEA.'
    : 'Hidden now, because your shop is not in the EU or EEA and does not ship there.'
  return html`${radios(form, 'withdrawalFunction', 'Link on every page', [
    ['auto', 'Automatic', now],
    ['on', 'Always show'],
    ['off', 'Never show', 'For example, if you sell only to businesses.'],
  ])}
  ${numberField(form, {
    name: 'withdrawalDays',
    label: 'Withdrawal period in days',
    inputMode: 'numeric',
    hint: 'From delivery. A later withdrawal is still recorded, and marked for you.',
  })}`
}

function legalView(shop: AppContext, form: SettingsForm): View {
  const body = html`${settingsHead(shop, path)} ${form.message}
    <p class="intro">
      Souk gives no legal advice. It provides the places for your legal texts, but not the texts. Check what
      the law requires of your shop.
    </p>
    <form method="post" action="${path}" class="settings-form" novalidate>
      ${hidden({ revision: form.typed['revision'] })}
      ${section('Legal pages', pageFields(shop, form), 'They are linked in the footer and above the order button.')}
      ${section('Withdrawal function', withdrawalFields(shop, form), 'Consumers in the EU must be able to withdraw from an order online.')}
      <div class="toolbar"><button>Save</button></div>
    </form>`
  return settingsView('Legal', body)
}

async function save({ shop, context }: AdminVisit): Promise<View | Response> {
  const reader = new FormReader(shop, await readForm(context))
  const chosen = legalPageKinds.map((kind) => [kind, reader.text(kind) ?? ''] as const)
  const pages = Object.fromEntries(chosen.filter(([, name]) => name !== ''))
  const { data: withdrawalFunction } = legalSchema.shape.withdrawalFunction.safeParse(
    reader.text('withdrawalFunction'),
  )
  if (withdrawalFunction === undefined) reader.fail('withdrawalFunction', 'Choose an option.')
  const withdrawalDays = reader.integer('withdrawalDays', 14, 365, 'Enter a number of days.')
  const revision = Number(/^\d{1,15}$/.exec(reader.text('revision') ?? '')?.[0] ?? 0)
  return await submit(reader, {
    save: async () => {
      await shop.node.content.saveLegal(
        { pages, withdrawalFunction: withdrawalFunction!, withdrawalDays: withdrawalDays! },
        revision,
      )
      return seeOther(shop, `${path}?done=saved`)
    },
    toInput: (errorPath) => errorPath.replace('pages.', ''),
    view: (form) => legalView(shop, form),
    staleView: (form) =>
      legalView(shop, {
        ...form,
        typed: { ...form.typed, revision: String(shop.node.settings.read(legalSetting).revision) },
        message: alert(
          html`Not saved. Someone else changed these settings while you were editing.
            <a href="${path}" target="_blank">View their changes</a>, or save again.`,
        ),
      }),
  })
}

/** The admin page of the legal settings, and the route of its form. */
export const legalPages = [
  adminPage('settings:read').get(path, (visit) =>
    legalView(visit.shop, createForm(toFormValues(visit.shop), doneNotice(visit, 'Legal settings'))),
  ),
  adminPage('settings:write').post(path, save),
]
