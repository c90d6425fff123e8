/** The pages on which owners invite, change and remove staff. */

import { html } from 'hono/html'
import { jobRoles } from '#http/core/auth/roles.ts'
import type { AppContext } from '#http/core/context.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { pathParameter } from '#http/core/routes/input.ts'
import { readForm, seeOther, type Page } from '#http/core/routes/page.ts'
import { seeSecret } from '#http/core/routes/shown-once.ts'
import { breadcrumb } from '#http/core/ui/admin-components.ts'
import { addLink, listTable, pageHead } from '#http/core/ui/admin-lists.ts'
import { badge, hidden, paragraph, textLink, withDetail } from '#http/core/ui/components.ts'
import { formatEmail } from '#http/core/ui/email.ts'
import { checkbox, section, untitledSection, type Content } from '#http/core/ui/forms/fields.ts'
import {
  buttonForm,
  confirmButton,
  confirmDeletion,
  doneNotice,
  settingsView,
} from '#http/core/ui/forms/form-page.ts'
import { runAction } from '#http/core/ui/forms/submission.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import type { Person } from '#node/shop/staff/person.ts'
import { hashNewPassword, parseNewName } from './actions.ts'
import { dependentsNotice } from './dependents.ts'
import { actionForm, newPassword, personName } from './forms.ts'
import { deliverInvitation } from './links.ts'
import { enter } from './login.ts'
import { staffNotices } from './notices.ts'
import { nameRole, toRoleChoices } from './role-texts.ts'
import { sessionsPath } from './sessions.ts'

const path = '/admin/staff'
const owners = adminPage('system')
const sensitive = { isSensitive: true }

function getPerson({ shop, context }: AdminVisit): Person {
  return shop.people.get(pathParameter(context, 'id'))
}

function describeLogin(
  { people }: AppContext,
  { passwordHash, passkeys, invitation }: Person,
): Html | string {
  if (passwordHash !== null) return passkeys.length > 0 ? t('Passkey') : t('Password only')
  const isOpen = invitation !== null && invitation.expiresAt > people.now()
  return badge(isOpen ? t('Invited') : t('Invitation expired'))
}

/** Renders the form with which an owner confirms the staff and the API keys after a restore or recovery. */
function reviewSection({ people }: AppContext): Html {
  const keys = people
    .listSuspendedKeys()
    .map(({ name, role, by }) => [
      textLink(`/admin/keys/${encodeURIComponent(name)}`, name),
      nameRole(role),
      by,
    ])
  const table = listTable(
    'list',
    [t('API key'), t('Role'), t('Created by')],
    keys,
    t('No API key is suspended.'),
  )
  return section(
    t('Confirm the staff and the API keys'),
    html`${table} ${buttonForm(`${path}/review`, t('These lists are correct'))}`,
    t(
      'Both lists are as they were at the time of the backup, and so are passwords and passkeys. Remove everybody who has left since, correct the roles, and revoke the keys that you had revoked since.',
    ),
  )
}

function listView(visit: AdminVisit, message: Content): View {
  const { people } = visit.shop
  const rows = people
    .list()
    .map((person) => [
      withDetail(textLink(`${path}/${person.id}`, person.name), formatEmail(person.email)),
      nameRole(person.role),
      describeLogin(visit.shop, person),
    ])
  const isRequired = people.requiresPasskeys()
  const passkeys = section(
    t('Passkeys'),
    buttonForm(
      `${path}/passkeys`,
      isRequired ? t('Make passkeys optional') : t('Require passkeys'),
      'secondary',
      hidden({ required: String(!isRequired) }),
    ),
    isRequired
      ? t('Passkeys are required. Staff without one can do nothing until they add one.')
      : t('Passkeys are optional. If you require them, staff without one can do nothing until they add one.'),
  )
  const sessions = section(t('Sessions'), paragraph(textLink(sessionsPath, t('See who is logged in'))))
  const body = html`${pageHead(t('Staff'), addLink(`${path}/new`, t('Invite staff')))} ${message}
    ${staffNotices(visit)} ${listTable('list', [t('Name'), t('Role'), t('Login')], rows, t('No staff yet.'))}
    <div class="settings-form">
      ${people.needsReview() && reviewSection(visit.shop)} ${passkeys} ${sessions}
    </div>`
  return settingsView(t('Staff'), body)
}

function subpageView(title: string, body: Content): View {
  return settingsView(title, html`${breadcrumb(path, t('Staff'))} ${pageHead(title)} ${body}`)
}

/**
 * Shows a new invitation's link, and emails it if requested. No other page shows the link, so among staff
 * only the inviter has seen it. That is why the invitation is canceled if the inviter loses access.
 */
async function seeLink(visit: AdminVisit, person: Person, sendEmail: boolean): Promise<Response> {
  const { url, emailed } = await deliverInvitation(visit, person, sendEmail)
  const values = { name: person.name, email: formatEmail(person.email) }
  const instruction = emailed
    ? t('The link was sent to {email}. You can also pass it on yourself.', values)
    : t('Copy this link now, and give it to {name} only.', values)
  const failure = sendEmail && !emailed ? [t('The email could not be sent.')] : []
  const text = [...failure, instruction, t('The link works once, and expires in 7 days.')].join(' ')
  return seeSecret(visit, { path, text, label: t('Invitation link'), secret: url })
}

function sendEmailField({ node }: AppContext): Html | '' {
  const state = { typed: { sendEmail: 'true' } }
  return node.mail.isConfigured() ? checkbox(state, 'sendEmail', t('Send the link by email')) : ''
}

const inviteForm = actionForm({
  inputs: (input) => ({
    name: personName(input),
    email: input.email(t('Email address')),
    role: input.radios(t('Role'), toRoleChoices(jobRoles)),
    sendEmail: input.checkbox(t('Send the link by email')),
  }),
  async run({ name, sendEmail, ...fields }, visit: AdminVisit) {
    const person = await visit.shop.people.invite({ ...fields, name: parseNewName(name) }, visit.staff)
    return await seeLink(visit, person, sendEmail)
  },
  view({ sendEmail, ...fields }, { shop, message }) {
    const delivery = shop.node.mail.isConfigured()
      ? sendEmail
      : paragraph(t('This shop can’t send emails yet, so you get a link to pass on.'))
    const form = buttonForm(`${path}/new`, t('Create invitation'), '', [Object.values(fields), delivery])
    return subpageView(t('Invite staff'), html`${message} ${untitledSection(form)}`)
  },
})

const ownerForm = actionForm({
  inputs: (input) => ({
    name: personName(input),
    email: input.email(t('Email address'), { autocomplete: 'username' }),
    password: newPassword(input),
  }),
  async run({ name, email, password }, visit: AdminVisit) {
    const { people, auth } = visit.shop
    const fields = { name: parseNewName(name), email }
    const owner = await people.createOwner(
      fields,
      await hashNewPassword(visit.shop, password, fields),
      visit.staff,
    )
    auth.accessLog.loggedIn(visit.context, { kind: 'person', id: owner.id, name: owner.name }, 'password')
    return await enter(visit, auth.staffSessions.issueForPerson(owner), '/admin')
  },
  view(fields, { message }) {
    const intro = t(
      'From now on, you log in with this email address and password. Keep the admin token in a safe place: it lets you back in if you are locked out.',
    )
    const body = html`${message}
      <p>${intro}</p>
      ${untitledSection(buttonForm(`${path}/owner`, t('Create account'), '', Object.values(fields)))}`
    return subpageView(t('Create your owner account'), body)
  },
})

function accessHtml({ shop, staff }: AdminVisit, person: Person): Html {
  const { id, name } = person
  const isInvited = person.passwordHash === null
  const reset = confirmButton(
    `${path}/${id}/reset`,
    isInvited
      ? [t('Renew invitation'), t('Yes, renew invitation')]
      : [t('Reset login'), t('Yes, reset login')],
    isInvited
      ? t('You get a new link, and the earlier one stops working.')
      : t(
          '{name} is logged out everywhere, and loses their password and passkeys. You get a link with which they choose a new password.',
          { name },
        ),
    sendEmailField(shop),
  )
  const remove = confirmDeletion(
    `${path}/${id}/delete`,
    person.joinedAt === null
      ? [t('Revoke invitation'), t('Yes, revoke invitation')]
      : [t('Remove staff member'), t('Yes, remove staff member')],
    t('{name} loses all access within a second. This can’t be undone, but you can invite them again.', {
      name,
    }),
  )
  return section(t('Access'), [
    html`<p>${formatEmail(person.email)} · ${describeLogin(shop, person)}</p>`,
    id === staff.id ? '' : reset,
    remove,
  ])
}

const personForm = actionForm({
  inputs: (input) => ({ name: personName(input), role: input.radios(t('Role'), toRoleChoices(jobRoles)) }),
  async run({ name, role }, visit: AdminVisit) {
    const { id } = await visit.shop.people.update(
      getPerson(visit).id,
      { name: parseNewName(name), role },
      visit.staff,
    )
    return seeOther(visit.shop, id === visit.staff.id && role !== 'owner' ? '/admin' : `${path}?done=changed`)
  },
  view(fields, visit) {
    const person = getPerson(visit)
    const body = html`${visit.message} ${dependentsNotice(visit.shop, { kind: 'person', id: person.id })}
      <div class="settings-form">
        ${untitledSection(buttonForm(`${path}/${person.id}`, t('Save'), '', Object.values(fields)))}
        ${accessHtml(visit, person)}
      </div>`
    return subpageView(person.name, body)
  },
})

/** Defines the route of a button. If the action fails, the staff list is shown with the error. */
function action(name: string, run: (visit: AdminVisit) => Promise<Response | void>): Page {
  return owners.post(`${path}/${name}`, sensitive, (visit) =>
    runAction(visit, async () => (await run(visit)) ?? `${path}?done=changed`, listView),
  )
}

/** The staff list and its forms. Fixed paths come before `:id`. */
export const peoplePages = [
  owners.get(path, (visit) => listView(visit, doneNotice(visit, '', { changed: t('Staff updated.') }))),
  owners.get(`${path}/new`, (visit) => inviteForm.show(visit, { role: 'packer', sendEmail: 'true' })),
  owners.post(`${path}/new`, sensitive, inviteForm.submit),
  owners.get(`${path}/owner`, (visit) =>
    visit.shop.people.hasOwner() ? seeOther(visit.shop, path) : ownerForm.show(visit),
  ),
  owners.post(`${path}/owner`, sensitive, ownerForm.submit),
  action('passkeys', async ({ shop, context, staff }) => {
    const { required } = await readForm(context)
    await shop.people.setRequiresPasskeys(required !== 'false', staff)
  }),
  action('review', ({ shop, staff }) => shop.people.finishReview(staff)),
  owners.get(`${path}/:id`, (visit) => {
    const { name, role } = getPerson(visit)
    return personForm.show(visit, { name, role })
  }),
  owners.post(`${path}/:id`, sensitive, personForm.submit),
  action(':id/reset', async (visit) => {
    const { sendEmail } = await readForm(visit.context)
    return await seeLink(
      visit,
      await visit.shop.people.reset(getPerson(visit).id, visit.staff),
      sendEmail !== undefined,
    )
  }),
  action(':id/delete', ({ shop, context }) => shop.people.remove(pathParameter(context, 'id'))),
]
