/** The list of a group's members, and the preview with which staff add or remove addresses. */

import { hash } from 'node:crypto'
import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { queryTextLengthMax } from '#http/core/limits.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { pathParameter } from '#http/core/routes/input.ts'
import { seeOther } from '#http/core/routes/page.ts'
import { breadcrumb } from '#http/core/ui/admin-components.ts'
import { listTable, pageHead, searchForm, searchInput } from '#http/core/ui/admin-lists.ts'
import {
  alert,
  hidden,
  itemList,
  nextPageLink,
  paragraph,
  postForm,
  textLink,
  toolbar,
  withDetail,
} from '#http/core/ui/components.ts'
import { formatEmail } from '#http/core/ui/email.ts'
import { section, type Content } from '#http/core/ui/forms/fields.ts'
import { settingsView } from '#http/core/ui/forms/form-page.ts'
import { readFormWithFiles } from '#http/core/ui/forms/submission.ts'
import { uploadForm } from '#http/core/ui/forms/table-upload.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { decodeCursor, encodeCursor } from '#http/shop/groups/cursor.ts'
import type { Group, MembersPreview } from '#node/shop/groups/group.ts'
import { toComparableEmail } from '#util/email.ts'
import { truncate } from '#util/unicode.ts'
import { listLimits, readAddresses, type AddressList } from './addresses.ts'
import { groupHref, groupsPath } from './paths.ts'

const pageSize = 25
/** The most skipped texts that a preview quotes. */
const skippedShownMax = 100

/** Renders a page of a group's members, with a search by the beginning of the address. */
export async function membersHtml({ shop, context }: AdminVisit, { id }: Group): Promise<Html> {
  const { groups } = shop.node
  const { q = '', cursor = '' } = context.req.query()
  const prefix = truncate(toComparableEmail(q), queryTextLengthMax)
  const [count, { items, next }] = await Promise.all([
    groups.countMembers(id),
    groups.listMembers(id, decodeCursor(cursor) || prefix, pageSize),
  ])
  const rows = items
    .filter(({ email }) => email.startsWith(prefix))
    .map(({ email, isVerified }) => {
      const shown = formatEmail(email)
      const remove = html`<button class="link" aria-label="${t('Remove {title}', { title: shown })}">
        ${t('Remove')}
      </button>`
      return [
        withDetail(shown, isVerified ? '' : t('No account has verified this address yet.')),
        postForm(`${groupHref(id)}/members/remove`, [hidden({ addresses: email }), remove], 'needs-write'),
      ]
    })
  const label = t('Find a member')
  const search = searchInput(q, {
    placeholder: t('Address starts with'),
    label,
    lengthMax: queryTextLengthMax,
  })
  const more = next?.startsWith(prefix) ? encodeCursor(next) : null
  return html`<section class="group-members" id="members">
    <h2>${t('{count, plural, one {# member} other {# members}}', { count })}</h2>
    ${(count > pageSize || q !== '') && searchForm(`${groupHref(id)}#members`, label, search)}
    ${count > 0 && listTable('list', [], rows, t('No members found.'))}
    ${nextPageLink(groupHref(id), { q }, more)}
  </section>`
}

/** Returns a text that changes with the addresses that would leave other groups. */
function hashMoves({ moves }: MembersPreview): string {
  return hash('sha256', JSON.stringify(moves), 'base64url')
}

/** Renders lines in a box that scrolls, because there may be 100,000. */
function linesSection(title: string, lines: readonly string[]): Html {
  return section(title, html`<pre class="moved-addresses" tabindex="0">${lines.join('\n')}</pre>`)
}

function previewView(
  group: Group,
  { skipped }: AddressList,
  facts: readonly (string | false)[],
  content: Content,
): View {
  const title = t('Check the addresses')
  const quoted = [...skipped.slice(0, skippedShownMax), ...(skipped.length > skippedShownMax ? ['…'] : [])]
  const heading = t(
    '{count, plural, one {# entry is no email address, and is} other {# entries are no email addresses, and are}} skipped',
    { count: skipped.length },
  )
  return settingsView(
    title,
    html`${breadcrumb(groupHref(group.id), group.name)} ${pageHead(title)}
    ${paragraph(t('The group is saved. Its members change when you confirm.'))}
    ${itemList(facts.filter((fact) => fact !== false))} ${skipped.length > 0 && linesSection(heading, quoted)}
    ${content}`,
  )
}

/** Renders the form that confirms a preview. Without a `label`, there is nothing to confirm. */
function confirmForm(
  { id }: Group,
  path: string,
  values: Readonly<Record<string, string>>,
  label: string | false,
): Html {
  const cancel = textLink(groupHref(id), label ? t('Cancel') : t('Back'))
  if (!label) return paragraph(cancel)
  return uploadForm(`${groupHref(id)}/${path}`, [
    hidden(values),
    toolbar(html`<button>${label}</button>`, cancel),
  ])
}

function addingView(
  shop: AppContext,
  group: Group,
  list: AddressList,
  preview: MembersPreview,
  message: Content = '',
): View {
  const { added, moved, unchanged, erased, moves } = preview
  const facts = [
    t('{count, plural, one {# new member} other {# new members}}', { count: added }),
    unchanged > 0 &&
      t('{count, plural, one {# address is} other {# addresses are}} in this group already', {
        count: unchanged,
      }),
    erased > 0 &&
      t(
        '{count, plural, one {# address is} other {# addresses are}} skipped, because that person’s data was erased',
        { count: erased },
      ),
  ]
  const leaving = Array.from(
    Map.groupBy(moves, ({ from }) => from),
    ([from, own]) =>
      linesSection(
        t('{count, plural, one {# address moves} other {# addresses move}} here from {name}', {
          count: own.length,
          name: shop.node.groups.find(from)?.name ?? from,
        }),
        own.map(({ email }) => formatEmail(email)),
      ),
  )
  const count = added + moved
  const label = count > 0 && t('Add {count, plural, one {# member} other {# members}}', { count })
  const form = confirmForm(
    group,
    'members',
    { addresses: list.emails.join('\n'), moves: hashMoves(preview) },
    label,
  )
  return previewView(group, list, facts, [message, leaving, form])
}

/** Returns the page that says what adding or removing addresses would do, with the form that does it. */
export async function previewMembers(
  shop: AppContext,
  group: Group,
  list: AddressList,
  action: 'add' | 'remove',
): Promise<View> {
  const preview = await shop.node.groups.previewMembers(group.id, list.emails)
  if (action === 'add') return addingView(shop, group, list, preview)
  const count = preview.unchanged
  const others = list.emails.length - count
  const facts = [
    t('{count, plural, one {# member leaves} other {# members leave}} the group', { count }),
    others > 0 &&
      t('{count, plural, one {# address is} other {# addresses are}} not in this group', { count: others }),
  ]
  const label = count > 0 && t('Remove {count, plural, one {# member} other {# members}}', { count })
  return previewView(
    group,
    list,
    facts,
    confirmForm(group, 'members/remove', { addresses: list.emails.join('\n') }, label),
  )
}

async function readConfirmation({ shop, context }: AdminVisit) {
  const group = shop.node.groups.require(pathParameter(context, 'id'))
  const { typed } = await readFormWithFiles(context)
  return { group, typed, list: await readAddresses(shop, typed['addresses'] ?? '') }
}

/** The actions that add and remove members. Both can be repeated. */
export const memberPages = [
  adminPage('customers:write').post(`${groupsPath}/:id/members`, listLimits, async (visit) => {
    const { shop } = visit
    const { group, typed, list } = await readConfirmation(visit)
    // Take no address out of a group that the preview has not named. After a double click, nothing moves.
    const preview = await shop.node.groups.previewMembers(group.id, list.emails)
    if (preview.moved > 0 && typed['moves'] !== hashMoves(preview)) {
      const message = alert(
        t('The groups of some addresses have changed since the preview. Check them again.'),
      )
      return { ...addingView(shop, group, list, preview, message), status: 409 }
    }
    await shop.node.groups.addMembers(group.id, list.emails)
    return seeOther(shop, `${groupHref(group.id)}?done=added`)
  }),
  adminPage('customers:write').post(`${groupsPath}/:id/members/remove`, listLimits, async (visit) => {
    const { group, list } = await readConfirmation(visit)
    await visit.shop.node.groups.removeMembers(group.id, list.emails)
    return seeOther(visit.shop, `${groupHref(group.id)}?done=removed`)
  }),
]
