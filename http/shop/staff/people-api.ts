import { z } from '@hono/zod-openapi'
import { jobRoles } from '#http/core/auth/roles.ts'
import type { AppContext } from '#http/core/context.ts'
import { administrator } from '#http/core/routes/endpoint.ts'
import { pathParameter } from '#http/core/routes/input.ts'
import { writeProblems } from '#http/core/routes/problems.ts'
import { emailField, readOnlyField, requestObject } from '#http/core/routes/request-schemas.ts'
import { createListSchema, responseObject } from '#http/core/routes/response-schemas.ts'
import type { Person } from '#node/shop/staff/person.ts'
import { ignoreNotFound } from '#util/errors.ts'
import { parseNewName } from './actions.ts'
import { deliverInvitation } from './links.ts'

const path = '/api/admin/staff'
const owners = administrator('system')

const name = z
  .string()
  .describe('Up to 60 characters, shown in change histories. No two people have the same')
const role = z.enum(jobRoles)
const sendEmail = z
  .boolean()
  .default(true)
  .describe('Whether to email the link too, if the shop can send emails')
const personFields = {
  id: z.string(),
  name,
  email: z.string(),
  role,
  status: z.enum(['invited', 'active']).describe('`invited` until the person has chosen a password'),
  invitationExpiresAt: z.iso
    .datetime()
    .nullable()
    .describe('Null without an invitation, or if it was canceled'),
  passkeys: z.int().describe('How many passkeys the person has'),
}
const personSchema = responseObject('StaffMember', personFields)
const invitedSchema = responseObject('InvitedStaffMember', {
  ...personFields,
  link: z
    .object({ url: z.string(), expiresAt: z.iso.datetime(), emailed: z.boolean() })
    .describe(
      'The link with which the person chooses a password. It works once, and only this response has it',
    ),
})
const settingsSchema = responseObject('StaffSettings', {
  requirePasskeys: z.boolean(),
  needsReview: z
    .boolean()
    .describe(
      'True after a restore or recovery. Until the review is finished, only owners can log in, and old API keys are refused',
    ),
})

/** Returns the API representation of a person, without credentials. */
function serialize(person: Person): z.infer<typeof personSchema> {
  return {
    id: person.id,
    name: person.name,
    email: person.email,
    role: person.role,
    status: person.passwordHash === null ? 'invited' : 'active',
    invitationExpiresAt: person.invitation?.expiresAt ?? null,
    passkeys: person.passkeys.length,
  }
}

function serializeSettings({ people }: AppContext): z.infer<typeof settingsSchema> {
  return { requirePasskeys: people.requiresPasskeys(), needsReview: people.needsReview() }
}

/** The endpoints that list, invite, change and remove staff. */
export const peopleRoutes = [
  owners.get(path, {
    summary: 'List the people who can log in to the admin',
    response: createListSchema(personSchema),
    handler: ({ shop }) => ({ items: shop.people.list().map(serialize), next: null }),
  }),
  owners.post(path, {
    isSensitive: true,
    summary: 'Invite a person. If the response is lost, reset them for a new link',
    body: requestObject('StaffInvitation', { name, email: emailField, role, sendEmail }),
    status: 201,
    response: invitedSchema,
    handler: async (request) => {
      const { shop, staff, body } = request
      const person = await shop.people.invite(
        { name: parseNewName(body.name), email: body.email, role: body.role },
        staff,
      )
      return { ...serialize(person), link: await deliverInvitation(request, person, body.sendEmail) }
    },
  }),
  owners.get(`${path}/{id}`, {
    summary: 'Get a staff member',
    response: personSchema,
    handler: ({ shop, context }) => serialize(shop.people.get(pathParameter(context, 'id'))),
  }),
  owners.patch(`${path}/{id}`, {
    isSensitive: true,
    summary: 'Change a person’s name or role. It applies to their open sessions too',
    body: requestObject('StaffChange', { name: name.optional(), role: role.optional() }),
    response: personSchema,
    handler: async ({ shop, context, staff, body }) => {
      const fields = {
        ...(body.name !== undefined && { name: parseNewName(body.name) }),
        ...(body.role && { role: body.role }),
      }
      return serialize(await shop.people.update(pathParameter(context, 'id'), fields, staff))
    },
  }),
  owners.post(`${path}/{id}/reset`, {
    isSensitive: true,
    summary: 'End a person’s password, passkeys, sessions and links, and invite them again',
    body: requestObject('StaffReset', { sendEmail }),
    response: invitedSchema,
    handler: async (request) => {
      const { shop, context, staff, body } = request
      const person = await shop.people.reset(pathParameter(context, 'id'), staff)
      return { ...serialize(person), link: await deliverInvitation(request, person, body.sendEmail) }
    },
  }),
  owners.delete(`${path}/{id}`, {
    isSensitive: true,
    summary:
      'Remove a person or revoke their invitation: ' +
      'at once on this node, and within a second on all connected nodes',
    response: 'Removed, or did not exist',
    problems: writeProblems,
    handler: ({ shop, context }) => shop.people.remove(pathParameter(context, 'id')).catch(ignoreNotFound),
  }),
  owners.get(`${path}-settings`, {
    summary: 'Get whether passkeys are required, and whether the staff list needs a review',
    response: settingsSchema,
    handler: ({ shop }) => serializeSettings(shop),
  }),
  owners.put(`${path}-settings`, {
    isSensitive: true,
    summary: 'Require passkeys, or make them optional. An owner must have one first',
    body: requestObject('StaffSettingsChange', { requirePasskeys: z.boolean(), needsReview: readOnlyField }),
    response: settingsSchema,
    handler: async ({ shop, staff, body }) => {
      await shop.people.setRequiresPasskeys(body.requirePasskeys, staff)
      return serializeSettings(shop)
    },
  }),
  owners.post(`${path}-settings/finish-review`, {
    isSensitive: true,
    summary: 'Confirm the staff and the API keys after a restore or recovery. It needs the admin token',
    response: settingsSchema,
    handler: async ({ shop, staff }) => {
      await shop.people.finishReview(staff)
      return serializeSettings(shop)
    },
  }),
]
