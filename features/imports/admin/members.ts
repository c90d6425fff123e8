/** The part of a preview of customers in which staff turn a tag into a customer group. */

import { html } from 'hono/html'
import { tagLengthMax, type ImportJob } from '#features/imports/schemas.ts'
import type { AppContext } from '#http/core/context.ts'
import { itemList, notice, paragraph, postForm, secondaryButton } from '#http/core/ui/components.ts'
import { formatEmail } from '#http/core/ui/email.ts'
import { disclosure, field, pair, type Choice } from '#http/core/ui/forms/fields.ts'
import { t, tLink } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { groupsPath } from '#http/shop/groups/admin/paths.ts'

/** Renders how many customers join the group, and each address that would leave another group. */
export function membersHtml({ node }: AppContext, { answer, dryRun }: ImportJob): Html | '' {
  if (answer?.members === undefined) return ''
  const { group, joined: count, moves = [] } = answer.members
  const nameGroup = (id: string): string => node.groups.find(id)?.name ?? id
  const values = { count, name: nameGroup(group) }
  const text = dryRun
    ? t('{count, plural, one {# customer joins} other {# customers join}} the group {name}.', values)
    : t('{count, plural, one {# customer has} other {# customers have}} joined the group {name}.', values)
  const leaving = moves.map(({ email, from }) =>
    t('{email} leaves the group {name}.', { email: formatEmail(email), name: nameGroup(from) }),
  )
  return html`${notice(text)} ${leaving.length > 0 && itemList(leaving, 'breakable')}`
}

/** Renders the offer to turn a tag into a group, below the newest preview of a file that has tags. */
export function tagForm({ node }: AppContext, job: ImportJob, action: string): Html | '' {
  const { dryRun, endedAt, columns, importedAs, previewedAs } = job
  if (!dryRun || endedAt === null || columns?.kind !== 'customers' || (importedAs ?? previewedAs)) return ''
  const { tag = '', group = '', fields } = columns
  if (fields['tags'] === undefined && tag + group === '') return ''
  const groups = node.groups.list().map(({ id, name }): Choice => [id, name])
  const form = { typed: { tag, group } }
  const choices: Choice[] = [['', t('No group')], ...groups]
  const inputs = pair(
    field(form, {
      name: 'tag',
      label: t('Customers with the tag'),
      lengthMax: tagLengthMax,
      isOptional: true,
    }),
    field(form, { name: 'group', label: t('Join the group'), choices, isOptional: true }),
  )
  const content =
    groups.length === 0
      ? paragraph(tLink('<a>Add a customer group</a> first, and then reload this page.', groupsPath))
      : postForm(action, [inputs, secondaryButton(t('Update preview'))], 'needs-write')
  return html`<div class="box">
    ${disclosure(t('Turn a tag into a customer group'), content, tag + group !== '')}
  </div>`
}
