/** The admin pages that list the snippets and edit a single snippet. */

import { hash } from 'node:crypto'
import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { largeJsonSizeBytesMax } from '#http/core/limits.ts'
import { type AdminVisit, adminPage } from '#http/core/routes/admin-page.ts'
import { addLink, listTable, headedView } from '#http/core/ui/admin-lists.ts'
import { badge, itemList, notice, quietNotice, textLink } from '#http/core/ui/components.ts'
import { editPages, toRecordPaths } from '#http/core/ui/forms/editor.ts'
import { pair, section, toChoices } from '#http/core/ui/forms/fields.ts'
import { doneNotice } from '#http/core/ui/forms/form-page.ts'
import { Invalid } from '#http/core/ui/forms/input.ts'
import { msg, t, tLink } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { notFound } from '#util/errors.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { writeSnippets, readSnippets } from './actions.ts'
import { listWarnings } from './inspect.ts'
import { countMax, htmlLengthMax, isOrigin, nameLengthMax, type Snippet } from './schemas.ts'
import { listConsentPurposes } from './storefront.ts'

const path = '/admin/snippets'
const placementLabels = {
  head: msg('Head'),
  product: msg('Product page'),
  footer: msg('Footer'),
  confirmation: msg('Order confirmation'),
}
const purposeLabels = {
  analytics: msg('Analytics, after consent'),
  marketing: msg('Marketing, after consent'),
  necessary: msg('Necessary, without consent'),
}

/**
 * Returns the URL segment that identifies a snippet, which is a hash of its name. The name itself can't be
 * used, because it could be `new` or `..`.
 */
function toKey({ name }: Snippet): string {
  return hash('sha256', name).slice(0, 12)
}

/**
 * Reads all snippets, and finds the `index` of the snippet that the request's path names. It is -1 if there
 * is none.
 */
function read({ shop, context }: AdminVisit) {
  const { value, revision } = readSnippets(shop)
  const index = value.snippets.findIndex((snippet) => toKey(snippet) === context.req.param('key'))
  return { ...value, revision, index }
}

function warningsHtml(shop: AppContext, snippet: Snippet): Html | '' {
  const warnings = listWarnings(shop, snippet)
  if (warnings.length === 0) return ''
  return html`<div class="notice breakable"><strong>${snippet.name}</strong>${itemList(warnings)}</div>`
}

function listView(visit: AdminVisit): View {
  const { shop } = visit
  const { snippets } = read(visit)
  const rows = snippets.map((snippet) => [
    textLink(`${path}/${toKey(snippet)}`, snippet.name),
    t(placementLabels[snippet.placement]),
    t(purposeLabels[snippet.purpose]),
    snippet.isEnabled ? badge(t('Active'), 'active') : badge(t('Disabled')),
  ])
  const lacksPolicy =
    listConsentPurposes(shop).length > 0 && shop.node.content.findLegalPage('privacy') === null
  const policyHint = tLink(
    'The consent banner should link to your privacy policy. Choose its page under <a>Legal</a>.',
    '/admin/legal',
  )
  const policyNotice = quietNotice(policyHint)
  const { protocol, hostname } = new URL(shop.shopUrl)
  const isSecure = protocol === 'https:' || ['localhost', '127.0.0.1', '[::1]'].includes(hostname)
  const httpsNotice = isSecure ? '' : notice(t('Snippets run only when shoppers open your shop over HTTPS.'))
  const empty = t('No snippets yet. A snippet adds HTML to your shop, such as an analytics tag or a chat.')
  return headedView(
    t('Snippets'),
    [
      doneNotice(visit, msg('Snippet')),
      httpsNotice,
      lacksPolicy && policyNotice,
      snippets.map((snippet) => warningsHtml(shop, snippet)),
      listTable('list', [t('Name'), t('Position'), t('Purpose'), t('Status')], rows, empty),
    ],
    addLink(`${path}/new`, t('Add snippet')),
  )
}

function parseOrigins(text: string): string[] | Invalid {
  const typed = text.split(/[\s,]+/).filter(Boolean)
  const origins = [...new Set(typed.map((origin) => origin.toLowerCase().replace(/\/$/, '')))]
  const wrong = origins.find((origin) => !isOrigin(origin))
  if (wrong !== undefined)
    return new Invalid(
      t('{origin} is not an origin. Enter one such as https://example.com, without a path or *.', {
        origin: wrong,
      }),
    )
  return origins.length > countMax
    ? new Invalid(t('Enter at most {max} origins.', { max: countMax }))
    : origins
}

const formPages = editPages({
  route: {
    ...toRecordPaths(path, 'key'),
    read: 'system',
    write: 'system',
    isSensitive: true,
    limits: { bodySizeBytesMax: largeJsonSizeBytesMax },
  },
  noun: msg('snippet'),
  load: (visit) => {
    const { snippets, index, revision } = read(visit)
    return index < 0 ? null : { value: snippets[index]!, revision }
  },
  initial: (visit) => ({
    value: { placement: 'head', purpose: 'marketing', isEnabled: true },
    revision: read(visit).revision,
  }),
  inputs: (input) => ({
    name: input.text(t('Name'), { lengthMax: nameLengthMax }),
    placement: input.select(t('Position'), toChoices(placementLabels)),
    html: input.text(t('HTML'), {
      rows: 12,
      lengthMax: htmlLengthMax,
      hint: t('Paste the code as its provider gives it to you.'),
      attributes: html`spellcheck="false"`,
    }),
    purpose: input.radios(t('Purpose'), toChoices(purposeLabels)),
    origins: input
      .text(t('Allowed origins'), {
        rows: 3,
        lengthMax: 4_000,
        hint: t('One per line, such as https://example.com. The snippet can load code only from these.'),
      })
      .convert(parseOrigins, (origins) => origins.join('\n'))
      .default<string[]>([]),
    isEnabled: input.checkbox(t('Enabled')),
  }),
  save: (snippet, submit) => {
    const { snippets, index } = read(submit)
    if (index < 0 && snippets.length >= countMax)
      throw invalidRequest(t('A shop can have at most {max} snippets.', { max: countMax }))
    const changed = index < 0 ? [...snippets, snippet] : snippets.with(index, snippet)
    return writeSnippets(submit, { snippets: changed }, submit.revision)
  },
  remove: async (visit, revision) => {
    const { snippets, index } = read(visit)
    if (index < 0) throw notFound('there is no such snippet')
    await writeSnippets(visit, { snippets: snippets.toSpliced(index, 1) }, revision)
  },
  layout: (fields, { shop, stored, isRejected }) => ({
    title: stored?.value.name ?? t('Add snippet'),
    listLabel: t('Snippets'),
    deleteWarning: msg('Its HTML can’t be restored. To pause a snippet, disable it instead.'),
    intro: stored === null || isRejected ? '' : warningsHtml(shop, stored.value),
    fields: [
      section(
        t('Snippet'),
        [pair(fields.name, fields.placement), fields.html, fields.isEnabled],
        t(
          'Add code only from providers that you trust. It can change your shop’s pages and act as the shopper. It never runs in the cart, the checkout, the account or the admin.',
        ),
      ),
      section(t('Consent and origins'), [fields.purpose, fields.origins]),
    ],
  }),
})

/** The admin pages that list, add, edit and delete snippets. */
export const snippetPages = [adminPage('system').get(path, listView), ...formPages]
