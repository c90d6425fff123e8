/** The list of customer groups, and the page on which staff give a group its prices, its limit and its members. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { pathParameter } from '#http/core/routes/input.ts'
import { capitalize } from '#http/core/ui/admin-components.ts'
import { addLink, headedView, listTable } from '#http/core/ui/admin-lists.ts'
import {
  hidden,
  itemList,
  paragraph,
  quietNotice,
  textLink,
  warningNotice,
  withDetail,
} from '#http/core/ui/components.ts'
import { slugify } from '#http/core/ui/format.ts'
import { editPages, toRecordPaths } from '#http/core/ui/forms/editor.ts'
import { disclosure, fieldError, section, type Content } from '#http/core/ui/forms/fields.ts'
import { doneNotice } from '#http/core/ui/forms/form-page.ts'
import { Invalid, type Input } from '#http/core/ui/forms/input.ts'
import type { InputTypes } from '#http/core/ui/forms/inputs.ts'
import { formatMoney } from '#http/core/ui/forms/numbers.ts'
import { tableFileTypes } from '#http/core/ui/forms/table-choices.ts'
import { msg, t, tLink } from '#http/core/ui/i18n/admin.ts'
import type { View } from '#http/core/ui/layouts/layout.ts'
import { describeUnsaved, describeValue, listConditions } from '#http/shop/discounts/describe.ts'
import { exceptionsInput } from '#http/shop/discounts/inputs.ts'
import type { Discount } from '#node/shop/discounts/discount.ts'
import { groupNameLengthMax, groupsLevel, type Group, type GroupId } from '#node/shop/groups/group.ts'
import { conflict, SoukError, staleRevisionMessage } from '#util/errors.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { listLimits, readAddresses, readAddressFile } from './addresses.ts'
import { membersHtml, previewMembers } from './members.ts'
import { groupHref, groupsPath, reservedId } from './paths.ts'
import {
  findMainPromotion,
  hasPercentage,
  listGroupPromotions,
  savePercentage,
  toPercentage,
} from './percentage.ts'

function describePromotion(shop: AppContext, promotion: Discount): string {
  const conditions = [...listConditions(shop, promotion), ...(promotion.isEnabled ? [] : [t('Disabled')])]
  return capitalize([describeValue(shop, promotion), ...conditions].join(', '))
}

async function listView(visit: AdminVisit): Promise<View> {
  const { shop } = visit
  const rows = await Promise.all(
    shop.node.groups.list().map(async ({ id, name, creditLimit }) => [
      withDetail(
        textLink(groupHref(id), name),
        listGroupPromotions(shop, id)
          .map((promotion) => describePromotion(shop, promotion))
          .join(' · '),
      ),
      t('{count, plural, one {# member} other {# members}}', {
        count: await shop.node.groups.countMembers(id),
      }),
      creditLimit === undefined ? '' : formatMoney(shop, creditLimit),
    ]),
  )
  const empty = t('No customer groups yet. A group, such as a club or the trade, has its own prices.')
  return headedView(
    t('Customer groups'),
    [
      doneNotice(visit, msg('Customer group')),
      listTable('list amounts', [t('Name'), t('Members'), t('Credit limit')], rows, empty),
    ],
    addLink(groupHref(reservedId), t('Add group')),
  )
}

/** Returns the id for a new group. It is the same again for a repeated request. */
function chooseId({ node, i18n }: AppContext, name: string): GroupId {
  const words = slugify(name, i18n.locale)
    .slice(0, groupNameLengthMax - 3)
    .match(/[a-z0-9]+/g)
  const stem = words?.join('-') ?? 'group'
  for (let number = 1; ; number += 1) {
    const id = number === 1 ? stem : `${stem}-${number}`
    if (id !== reservedId && (node.groups.find(id)?.name ?? name) === name) return id
  }
}

/** Returns the input for a file. Its addresses stay in a hidden field if the form comes back with an error. */
function fileInput(input: InputTypes): Input<string> {
  return input.hidden().with({
    name: 'file',
    parse: (typed) => typed['uploaded'] ?? '',
    upload: async (file) => ({ uploaded: await readAddressFile(file), fileName: file.name }),
    render: ({ typed: { uploaded, fileName }, errors }) =>
      html`<label
          >${t('CSV file or Excel workbook')} <small>${t('(optional)')}</small>
          <input
            type="file"
            name="file"
            accept="${tableFileTypes}"
            ${errors?.['file'] && html`aria-invalid="true" aria-describedby="file-error"`}
        /></label>
        ${fieldError('file-error', errors?.['file'])}
        ${uploaded && [hidden({ uploaded, fileName }), paragraph(t('The file {name} is attached.', { name: fileName ?? '' }))]}`,
  })
}

function createGroupInputs(input: InputTypes, shop: AppContext, isNew: boolean) {
  const aboveZero = new Invalid(t('Enter a number above 0, or leave this empty.'))
  return {
    name: input.text(t('Name'), {
      lengthMax: groupNameLengthMax,
      hint: t('Members see it in their cart and in their orders.'),
    }),
    percent: input
      .percent(t('Percentage'), {
        hint: t('A group’s percentage is taken off the regular price, and never adds to a sale.'),
      })
      .refine((percent) => (percent === '0' ? aboveZero : percent))
      .default(undefined),
    exceptCollections: exceptionsInput(shop),
    creditLimit: input
      .money(t('Credit limit'), {
        hint: t('With a limit, each member can order on invoice until they owe this much.'),
      })
      .refine((amount) => (amount === 0 ? aboveZero : amount))
      .default(undefined),
    action: isNew
      ? input.fixed('add')
      : input
          .select(
            t('What to do with the addresses'),
            [
              ['add', t('Add them to this group')],
              ['remove', t('Remove them from this group')],
            ],
            { marker: '' },
          )
          .default('add'),
    addresses: input
      .text(t('Email addresses'), {
        rows: 5,
        hint: t('One in each line. They need no account yet. You will see a preview.'),
      })
      .default(''),
    file: fileInput(input),
  }
}

/** Returns a group with the promotion that its page edits. The revision changes with either. */
function loadGroup(shop: AppContext, group: Group) {
  const promotion = findMainPromotion(shop, group.id)
  const revision = Math.max(group.revision, promotion?.revision ?? 0)
  return { value: { ...group, ...toPercentage(promotion) }, promotion, revision }
}

/** Renders what the page can't edit of a group's prices: its other promotions, and the variants without a saving. */
async function otherPricesHtml(
  shop: AppContext,
  { value, promotion }: ReturnType<typeof loadGroup>,
): Promise<Content> {
  const unsaved = promotion && (await describeUnsaved(shop, promotion))
  const others = listGroupPromotions(shop, value.id)
    .filter(({ code }) => code !== promotion?.code)
    .map(
      (one) =>
        html`${textLink(`/admin/discounts/${encodeURIComponent(one.code)}`, one.code)}:
        ${describePromotion(shop, one)}`,
    )
  const href = `/admin/discounts/new?automatic=on&group=${value.id}`
  return html`${unsaved && quietNotice(unsaved)} ${others.length > 0 && itemList(others)}
  ${paragraph(tLink('For other terms, such as another percentage for one collection, <a>add a promotion</a>.', href), 'muted needs-write')}`
}

const formPages = editPages({
  route: {
    ...toRecordPaths(groupsPath, 'id'),
    read: 'customers:read',
    write: 'settings:write',
    limits: listLimits,
  },
  noun: msg('customer group'),
  notices: { added: msg('The members were added.'), removed: msg('The members were removed.') },
  load: ({ shop, context }) => {
    const group = shop.node.groups.find(pathParameter(context, 'id'))
    return group === undefined ? null : loadGroup(shop, group)
  },
  // The revision of a new group's form tells a repeated request from a group that had this name before.
  initial: ({ shop }) => ({ value: {}, revision: shop.node.records.newestRevision() }),
  inputs: (input, { shop, stored }) => createGroupInputs(input, shop, stored === null),
  async save(values, { shop, stored, revision }) {
    const { groups } = shop.node
    const { name, creditLimit } = values
    if (!shop.node.supports({ level: groupsLevel }))
      throw conflict('this can be saved only after the upgrade is finalized')
    const list = await readAddresses(shop, `${values.addresses}\n${values.file}`)
    const isSame =
      stored !== null &&
      stored.value.name === name &&
      stored.value.creditLimit === creditLimit &&
      hasPercentage(stored.promotion, values)
    if (stored !== null && revision !== stored.revision && !isSame)
      throw new SoukError('precondition-failed', staleRevisionMessage)
    const fields = { id: stored?.value.id ?? chooseId(shop, name), name, ...omitUndefined({ creditLimit }) }
    const group = await (stored ? groups.put(fields, stored.value.revision) : groups.create(fields, revision))
    await savePercentage(shop, group, values, {
      name: stored?.value.name ?? name,
      promotion: findMainPromotion(shop, group.id),
    })
    return { group, list, action: values.action }
  },
  next: ({ group, list, action }, { shop }) =>
    list.emails.length + list.skipped.length === 0
      ? `${groupHref(group.id)}?done=saved`
      : previewMembers(shop, group, list, action),
  remove: ({ shop, context }) =>
    shop.node.groups.delete(shop.node.groups.require(pathParameter(context, 'id')).id),
  async layout(fields, visit) {
    const { shop, stored } = visit
    const noMail = t(
      'Your shop sends no email, so nobody can verify an address and get the prices. Only the orders that staff create get them.',
    )
    const program = t(
      'Orders on invoice ship before they are paid. A program that ships when it gets the event order.paid will miss them.',
    )
    const noInvoice = t(
      'Nobody can order on invoice until you enter the seller’s details and your bank account.',
    )
    const canInvoice =
      stored?.value.creditLimit === undefined ||
      shop.node.debts.findTermDays(shop.node.currency.own().code) !== null
    const hasExceptions = stored?.value.exceptCollections !== undefined || visit.isRejected
    const members = stored && (await membersHtml(visit, stored.value))
    return {
      title: stored?.value.name ?? t('Add group'),
      listLabel: t('Customer groups'),
      deleteWarning: msg('This deletes its list of members too. Their accounts and orders stay.'),
      fields: [
        section(t('Prices'), [
          fields.name,
          fields.percent,
          shop.node.collections.all.length > 0
            ? disclosure(t('Exceptions'), fields.exceptCollections, hasExceptions)
            : '',
          stored ? await otherPricesHtml(shop, stored) : '',
        ]),
        section(t('Orders on invoice'), [
          canInvoice ? '' : warningNotice(noInvoice),
          fields.creditLimit,
          paragraph(program, 'muted'),
        ]),
        section(
          t('Members'),
          [
            shop.node.mail.isConfigured() ? '' : warningNotice(noMail),
            fields.action,
            fields.addresses,
            fields.file,
          ],
          t('A member gets the prices after logging in to an account that has verified the address.'),
        ),
      ],
      end: members ?? '',
    }
  },
})

/** The admin pages that list, add, edit and delete customer groups. */
export const groupPages = [adminPage('customers:read').get(groupsPath, listView), ...formPages]
