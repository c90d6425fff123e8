/** The admin page of the legal settings. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { introText } from '#http/core/ui/components.ts'
import { editPages } from '#http/core/ui/forms/editor.ts'
import { section, type Choice } from '#http/core/ui/forms/fields.ts'
import { InputTypes } from '#http/core/ui/forms/inputs.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import { legalPageLabels } from '#http/shop/content/legal.ts'
import { legalPageKinds, legalSetting, type LegalPageKind } from '#node/shop/content/legal.ts'

const hints: Readonly<Record<LegalPageKind, string>> = {
  imprint: msg('Who you are, and how to reach you.'),
  terms: msg('The conditions on which you sell.'),
  privacy: msg('What you do with personal data.'),
  withdrawal: msg(
    'How to return an order. In the EU, with the model form and where to find the withdrawal function.',
  ),
  shipping: msg('Where you ship, at what cost, and how fast.'),
  guarantee: msg('In the EU, the harmonized notice of Regulation 2025/1960.'),
}

/** Returns a select for each legal text, beside the link that writes or edits its page. */
function pagesInput(input: InputTypes, { node }: AppContext) {
  const choices: Choice[] = [
    ['', t('No page')],
    ...node.content.pagesWithDrafts.map(({ name, title, isDraft }): Choice => [
      name,
      isDraft ? t('{title} (draft)', { title }) : title,
    ]),
  ]
  const chosen = node.settings.read(legalSetting).value.pages
  const missing = node.content.listMissingLegalPages()
  const selects = legalPageKinds.map((kind) => {
    const options = { choices, hint: t(hints[kind]), marker: missing.includes(kind) ? t('(missing)') : '' }
    return [kind, input.text(t(legalPageLabels[kind]), options).default(undefined)] as const
  })
  return input.group(Object.fromEntries(selects), (fields) =>
    legalPageKinds.map((kind) => {
      const page = node.content.findPageOrDraft(chosen[kind])
      const href = page ? `/admin/pages/${encodeURIComponent(page.name)}` : `/admin/pages?legal=${kind}#title`
      const action = page ? t('Edit page') : t('Write page')
      return html`<div class="legal-page">
        ${fields[kind]} <a href="${href}" aria-label="${action}: ${t(legalPageLabels[kind])}">${action}</a>
      </div>`
    }),
  )
}

function describeAutomatic({ node }: AppContext): string {
  if (node.content.eeaReach === 'incidental')
    return t(
      'Shown now to shoppers in the EU or EEA, because your shop ships everywhere: on their orders, in their emails, and on pages in their language or currency.',
    )
  return node.content.sellsInEea()
    ? t('Shown now, because your shop is in or ships to the EU or EEA.')
    : t('Hidden now, because your shop is not in the EU or EEA and does not ship there.')
}

/** The admin page of the legal settings. */
export const legalPages = editPages({
  route: { path: '/admin/legal', read: 'settings:read', write: 'settings:write' },
  noun: msg('legal settings'),
  load: ({ shop }) => shop.node.settings.read(legalSetting),
  inputs: (input, { shop }) => ({
    pages: pagesInput(input, shop),
    showsGuaranteeAtCheckout: input.checkbox(t('Show the legal guarantee notice in full at checkout'), {
      hint: t('It is disputed whether a link is enough before the order.'),
    }),
    withdrawalFunction: input.radios(t('Link on every page'), [
      ['auto', t('Automatic'), describeAutomatic(shop)],
      ['on', t('Always show')],
      ['off', t('Never show'), t('For example, if you sell only to businesses.')],
    ]),
    withdrawalDays: input.integer(t('Withdrawal period in days'), 14, 365, {
      hint: t('From delivery. A later withdrawal is still recorded, and marked for you.'),
    }),
  }),
  save: (legal, { shop, revision }) => shop.node.content.saveLegal(legal, revision),
  layout: ({ pages, showsGuaranteeAtCheckout, withdrawalFunction, withdrawalDays }) => {
    const disclaimer = t(
      'Souk gives no legal advice. It provides the places for your legal texts, but not the texts. Check what the law requires of your shop.',
    )
    return {
      title: t('Legal'),
      intro: introText(disclaimer),
      fields: [
        section(
          t('Legal pages'),
          [pages, showsGuaranteeAtCheckout],
          t('They are linked in the footer and above the order button.'),
        ),
        section(
          t('Withdrawal function'),
          [withdrawalFunction, withdrawalDays],
          t('Consumers in the EU must be able to withdraw from an order online.'),
        ),
      ],
    }
  },
})
