/**
 * The staff's notes on orders and on customers: the card that shows them in the admin, its forms, and the API
 * endpoints.
 */

import { z } from '@hono/zod-openapi'
import { html } from 'hono/html'
import { hasPermission, type Permission, type Staff } from '#http/core/auth/roles.ts'
import type { AppRequest } from '#http/core/context.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { administrator } from '#http/core/routes/endpoint.ts'
import { check, computeCommandId, idempotencyKey, pathParameter } from '#http/core/routes/input.ts'
import { readForm, seeOther } from '#http/core/routes/page.ts'
import { lookupProblems } from '#http/core/routes/problems.ts'
import { changeHeaders, requestObject } from '#http/core/routes/request-schemas.ts'
import { createItemsSchema, responseObject, timeField } from '#http/core/routes/response-schemas.ts'
import { relativeTime } from '#http/core/ui/admin-components.ts'
import { hiddenWithKey, itemList, paragraph } from '#http/core/ui/components.ts'
import { blankForm, disclosure, field, section } from '#http/core/ui/forms/fields.ts'
import { buttonForm, confirmDeletion } from '#http/core/ui/forms/form-page.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { loadPathOrder } from '#http/shop/orders/actions.ts'
import { pathOrder } from '#http/shop/orders/schemas.ts'
import { orderCustomerCards } from '#http/shop/orders/slots.ts'
import { notFound } from '#util/errors.ts'
import { noteLengthMax, type Note } from './node/customer.ts'
import { customersOf } from './service.ts'

const kinds = {
  orders: { permission: 'shipments:write', noun: 'an order' },
  customers: { permission: 'customers:write', noun: 'a customer' },
} as const satisfies { [name: string]: { permission: Permission; noun: string } }
type Kind = keyof typeof kinds

const noteBody = requestObject('NewNote', { text: z.string().trim().min(1).max(noteLengthMax) })
/** The response schema of a note. */
export const noteResponse = responseObject('Note', {
  id: z.int(),
  text: z.string(),
  by: z.string(),
  at: timeField,
})

/** Returns a note as the API shows it. */
export function serializeNote({ id, text, by, at }: Note): z.output<typeof noteResponse> {
  return { id, text, by, at }
}

/**
 * Returns the staff member's own id if they may delete only their own notes, or undefined if they may delete
 * any note.
 */
function findOwnAuthor(staff: Staff): string | undefined {
  return hasPermission(staff, 'customers:write') ? undefined : staff.id
}

/** Renders the card with the notes on the order or the customer `id`. */
export function notesCard(
  { shop, staff }: AdminVisit,
  kind: Kind,
  id: string,
  notes: readonly Note[],
): Html | '' {
  const path = `/admin/${kind}/${id}/notes`
  const mayWrite = hasPermission(staff, kinds[kind].permission)
  if (!mayWrite && notes.length === 0) return ''
  const own = findOwnAuthor(staff)
  const mayDelete = ({ authorId }: Note): boolean => mayWrite && (own === undefined || own === authorId)
  const remove = (note: Note): Html =>
    confirmDeletion(
      `${path}/${note.id}/delete`,
      [t('Delete'), t('Yes, delete note')],
      t('This can’t be undone.'),
    )
  const items = notes.map(
    (note) =>
      html`${paragraph(note.text)}
        <small>${note.by} · ${relativeTime(shop, note.at)}</small> ${mayDelete(note) && remove(note)}`,
  )
  const input = {
    name: 'text',
    label: t('Note'),
    rows: 3,
    lengthMax: noteLengthMax,
    hint: t('Only staff see it.'),
  }
  const form = buttonForm(path, t('Save note'), 'secondary', [hiddenWithKey(), field(blankForm, input)])
  return section(t('Notes'), [
    items.length === 0 ? '' : itemList(items, 'notes'),
    mayWrite ? disclosure(t('Add a note'), form) : '',
  ])
}

async function add(
  { shop, context, staff }: AdminVisit,
  kind: Kind,
  text: string,
  key: string | undefined,
): Promise<number> {
  const customers = customersOf(shop)
  const subject =
    kind === 'orders' ? pathOrder(context) : (await customers.get(pathParameter(context, 'id'))).id
  const note = { subject, isAboutCustomer: kind === 'customers', text, by: staff.name, authorId: staff.id }
  return await customers.addNote(note, key === undefined ? key : computeCommandId('note', [key, note]))
}

async function remove({ shop, context, staff }: AdminVisit, kind: Kind): Promise<void> {
  const customers = customersOf(shop)
  const notes =
    kind === 'orders'
      ? await customers.listNotes(pathOrder(context))
      : (await customers.get(pathParameter(context, 'id'))).notes
  const note = notes.find(({ id }) => String(id) === pathParameter(context, 'note'))
  if (note === undefined) throw notFound('there is no such note')
  await customers.deleteNote(note.id, kind === 'customers', findOwnAuthor(staff))
}

function createRoutes(kind: Kind) {
  const { permission, noun } = kinds[kind]
  const back = ({ shop, context }: AppRequest): Response =>
    seeOther(shop, `/admin/${kind}/${encodeURIComponent(pathParameter(context, 'id'))}`)
  return [
    adminPage(permission).post(`/admin/${kind}/:id/notes`, async (visit) => {
      const { text, key } = await readForm(visit.context)
      await add(visit, kind, check(noteBody, { text }, 'form').text, key)
      return back(visit)
    }),
    adminPage(permission).post(`/admin/${kind}/:id/notes/:note/delete`, async (visit) => {
      await remove(visit, kind)
      return back(visit)
    }),
    administrator(permission).post(`/api/admin/${kind}/{id}/notes`, {
      summary: `Add a note on ${noun}. Only staff see it, and an erasure deletes it`,
      headers: changeHeaders,
      body: noteBody,
      status: 201,
      response: noteResponse.pick({ id: true }),
      handler: async (request) => ({
        id: await add(request, kind, request.body.text, idempotencyKey(request.context)),
      }),
    }),
    administrator(permission).delete(`/api/admin/${kind}/{id}/notes/{note}`, {
      summary: `Delete a note on ${noun}. A packer can delete only their own`,
      response: 'Deleted',
      handler: (request) => remove(request, kind),
    }),
  ]
}

/** The routes that list, add and delete notes. */
export const noteRoutes = [
  administrator('orders:read').get('/api/admin/orders/{id}/notes', {
    summary: 'List the notes on an order, newest first',
    response: createItemsSchema(noteResponse),
    problems: lookupProblems,
    handler: async ({ shop, context }) => {
      const order = await loadPathOrder({ shop, context })
      return {
        items: (await customersOf(shop).listNotes(order.id)).map(serializeNote),
      }
    },
  }),
  ...createRoutes('orders'),
  ...createRoutes('customers'),
]

/**
 * Adds the notes card to an order's admin page. The card is omitted if the order was read without a primary
 * (`stale`), because reading notes needs a primary.
 */
export const orderNotes = orderCustomerCards.fill({
  permission: 'orders:read',
  render: async (visit, { order, stale }) =>
    stale ? '' : [notesCard(visit, 'orders', order.id, await customersOf(visit.shop).listNotes(order.id))],
})
