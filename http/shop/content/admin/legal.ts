/** The admin page of the legal settings. */

import { html } from 'hono/html'
import { legalPageKinds, legalSetting, type LegalPageKind } from '../../../../node/shop/content/legal.ts'
import type { AppContext } from '../../../core/context.ts'
import { editPages } from '../../../core/ui/forms/editor.ts'
import { section, type Choice } from '../../../core/ui/forms/fields.ts'
import { InputTypes } from '../../../core/ui/forms/inputs.ts'
import { legalPageLabels } from '../legal.ts'

const hints: Readonly<Record<LegalPageKind, string>> = {
  imprint: 'Who you are, and how to reach you.',
  terms: 'The conditions on which you sell.',
  privacy: 'What you do with personal data.',
  withdrawal:
    'How to return an order. In the EU, with the model form and where to find the withdrawal function.',
  shipping: 'Where you ship, at what cost, and how fast.',
  guarantee: 'In the EU, the harmonized notice of Regulation 2025/1960.',
}

/** Returns a select for each legal text, beside the link that writes or edits its page. */
function pagesInput(input: InputTypes, { node }: AppContext) {
  const choices: Choice[] = [
    ['', 'No page'],
    ...node.content.pages.map(({ name, title }): Choice => [name, title]),
  ]
  const missing = node.content.listMissingLegalPages()
  const selects = legalPageKinds.map((kind) => {
    const options = { choices, hint: hints[kind], marker: missing.includes(kind) ? '(missing)' : '' }
    return [kind, input.text(legalPageLabels[kind], options).default(undefined)] as const
  })
  return input.group(Object.fromEntries(selects), (fields) =>
    legalPageKinds.map((kind) => {
      const page = node.content.findLegalPage(kind)
      const href =
        page === null ? `/admin/pages?legal=${kind}#title` : `/admin/pages/${encodeURIComponent(page.name)}`
      const action = page === null ? 'Write page' : 'Edit page'
      return html`<div class="legal-page">
        ${fields[kind]} <a href="${href}" aria-label="${action}: ${legalPageLabels[kind]}">${action}</a>
      </div>`
    }),
  )
}

function describeAutomatic({ node }: AppContext): string {
  return node.content.sellsInEea()
    ? 'Shown now, because your shop is in or ships to the EU or EEA.'
    : 'Hidden now, because your shop is not in the EU or EEA and does not ship there.'
}

/** The admin page of the legal settings. */
export const legalPages = editPages({
  route: { path: '/admin/legal', read: 'settings:read', write: 'settings:write' },
  noun: 'legal settings',
  load: ({ shop }) => shop.node.settings.read(legalSetting),
  inputs: (input, { shop }) => ({
    pages: pagesInput(input, shop),
    withdrawalFunction: input.radios('Link on every page', [
      ['auto', 'Automatic', describeAutomatic(shop)],
      ['on', 'Always show'],
      ['off', 'Never show', 'For example, if you sell only to businesses.'],
    ]),
    withdrawalDays: input.integer('Withdrawal period in days', 14, 365, {
      hint: 'From delivery. A later withdrawal is still recorded, and marked for you.',
    }),
  }),
  save: (legal, { shop, revision }) => shop.node.content.saveLegal(legal, revision),
  layout: ({ pages, withdrawalFunction, withdrawalDays }) => ({
    title: 'Legal',
    intro: html`<p class="intro">
      Souk gives no legal advice. It provides the places for your legal texts, but not the texts. Check what
      the law requires of your shop.
    </p>`,
    fields: html`${section('Legal pages', pages, 'They are linked in the footer and above the order button.')}
    ${section('Withdrawal function', [withdrawalFunction, withdrawalDays], 'Consumers in the EU must be able to withdraw from an order online.')}`,
  }),
})
