/** The page on which people change their own name, password and passkeys. */

import { html } from 'hono/html'
import { hasPermission } from '#http/core/auth/roles.ts'
import { idleTimeoutsMs, type ListedSession } from '#http/core/auth/staff-sessions.ts'
import { adminPage, profilePath as path, type AdminVisit } from '#http/core/routes/admin-page.ts'
import type { RouteOptions } from '#http/core/routes/options.ts'
import { seeOther, type Page } from '#http/core/routes/page.ts'
import { markSensitive } from '#http/core/routes/sensitive.ts'
import { relativeTime } from '#http/core/ui/admin-components.ts'
import { pageHead } from '#http/core/ui/admin-lists.ts'
import { hidden, secondaryButton, warningNotice, withDetail, table } from '#http/core/ui/components.ts'
import { formatEmail } from '#http/core/ui/email.ts'
import { section, type Content, type Errors, type FormValues } from '#http/core/ui/forms/fields.ts'
import { buttonForm, confirmDeletion, doneNotice, settingsView } from '#http/core/ui/forms/form-page.ts'
import { renderInputs, type Inputs, type InputValues } from '#http/core/ui/forms/input.ts'
import { createInputs } from '#http/core/ui/forms/inputs.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import type { Person } from '#node/shop/staff/person.ts'
import { hourMs } from '#util/durations.ts'
import { forbidden, requireFound, notFound } from '#util/errors.ts'
import { hashNewPassword, parseNewName, verifyPassword } from './actions.ts'
import { currentPassword, newPassword, personName, usernameField, actionForm } from './forms.ts'
import { enter, findSession } from './login.ts'
import { addPasskey, passkeyForm, passkeyScript, toCreationOptions } from './passkeys.ts'
import { nameRole } from './role-texts.ts'
import { endSessions, requireSession, sessionsTable } from './sessions.ts'

type OwnVisit = AdminVisit & { readonly person: Person; readonly loggedInAtMs: number }

/**
 * Adds the logged-in person to the request. Returns null if the session was started with the admin token or
 * an API key, which belong to no person.
 */
function toOwnVisit(visit: AdminVisit): OwnVisit | null {
  const session = findSession(visit)
  return session?.person ? { ...visit, ...session, person: session.person } : null
}

function listOwnSessions({ shop, person }: OwnVisit): ListedSession[] {
  return shop.auth.staffSessions.list().filter(({ staff }) => staff.id === person.id)
}

function getInputs({ shop }: AdminVisit) {
  const input = createInputs(shop)
  const hint = t('For example, the device or password manager that stores it.')
  const passkeyName = input.text(t('Name of the new passkey'), { lengthMax: 60, hint })
  return {
    name: personName(input),
    current: currentPassword(input, t('Current password')),
    password: newPassword(input),
    passkeyName,
    credential: input.hidden(),
    id: input.hidden(),
  }
}
type AllInputs = ReturnType<typeof getInputs>

function passkeysHtml(visit: OwnVisit, nameField: Content): Html {
  const { shop, person } = visit
  const labels: [string, string] = [t('Remove'), t('Yes, remove passkey')]
  const warning = t('You can no longer log in with it, and your other sessions end.')
  const rows = person.passkeys.map(({ id, name, createdAt }) => [
    withDetail(name, relativeTime(shop, createdAt)),
    confirmDeletion(`${path}/remove-passkey`, labels, warning, hidden({ id })),
  ])
  const content = html`${nameField}${secondaryButton(t('Add a passkey'))}`
  const addForm = passkeyForm(visit, `${path}/add-passkey`, toCreationOptions(shop, person), content)
  return html`${rows.length > 0 && table('list', [], rows)} ${addForm}`
}

function profileView(visit: OwnVisit, message: Content, typed: FormValues = {}, errors: Errors = {}): View {
  const { shop, person } = visit
  const fields = renderInputs(getInputs(visit), {
    typed: { name: person.name, ...typed },
    errors,
  })
  const password = buttonForm(`${path}/password`, t('Change password'), 'secondary', [
    usernameField(person.email),
    fields.current,
    fields.password,
  ])
  const enroll = warningNotice(t('This shop requires a passkey. Add one to continue.'))
  const passkeys = section(
    t('Passkeys'),
    passkeysHtml(visit, fields.passkeyName),
    t(
      'A passkey logs you in with your fingerprint, face or PIN. Once you have one, your password alone is no longer enough.',
    ),
  )
  const passwordSection = section(t('Password'), password, t('Changing it ends your other sessions.'))
  const sessionsSection = section(
    t('Sessions'),
    [
      sessionsTable(visit, listOwnSessions(visit), `${path}/end-session`),
      buttonForm(`${path}/log-out`, t('Log out everywhere'), 'secondary'),
    ],
    t('A session ends after {hours} hours without use, and after 7 days at the latest.', {
      hours: idleTimeoutsMs[person.role] / hourMs,
    }),
  )
  const nameForm = hasPermission(person, 'system')
    ? buttonForm(`${path}/name`, t('Save'), 'secondary', fields.name)
    : html`<p>${person.name} <small>${t('An owner can change it.')}</small></p>`
  const identity = html`<small>${formatEmail(person.email)} · ${nameRole(person.role)}</small>`
  const heading = html`${t('Profile')} ${identity}`
  const body = html`${pageHead(heading)} ${message} ${shop.people.mustEnroll(person) && enroll}
    <div class="settings-form">
      ${passkeys} ${passwordSection} ${section(t('Your name'), nameForm)} ${sessionsSection}
    </div>`
  return { ...settingsView(t('Profile'), body), scripts: [passkeyScript] }
}

/**
 * Defines the route of one of the profile's forms. If `run` returns the changed person, this browser gets a
 * new session for them, since the change may have ended all of their sessions.
 */
function action<Name extends keyof AllInputs>(
  name: string,
  names: readonly Name[],
  run: (values: InputValues<Pick<AllInputs, Name>>, visit: OwnVisit) => Promise<Person | null>,
  options: RouteOptions = {},
): Page {
  return adminPage('profile').post(`${path}/${name}`, options, async (request) => {
    const visit = requireFound(toOwnVisit(request), t('only people have a profile'))
    const { shop, loggedInAtMs } = visit
    const all = getInputs(visit)
    const form = actionForm<Inputs>({
      inputs: () => Object.fromEntries(names.map((key) => [key, all[key]])),
      async run(values) {
        const changed = await run(values as InputValues<Pick<AllInputs, Name>>, visit)
        if (changed === null) return seeOther(shop, path)
        return await enter(
          visit,
          shop.auth.staffSessions.issueForPerson(changed, loggedInAtMs),
          `${path}?done=changed`,
        )
      },
      view: (_, { message, typed, errors }) => profileView(visit, message, typed, errors),
    })
    return await form.submit(visit)
  })
}

/** The profile and its forms. */
export const profilePages = [
  adminPage('profile').get(path, (request) => {
    const visit = toOwnVisit(request)
    if (visit !== null) return profileView(visit, doneNotice(visit, '', { changed: t('Profile saved.') }))
    const text = t('You are logged in with the admin token or an API key. Only people have a profile.')
    return settingsView(
      t('Profile'),
      html`${pageHead(t('Profile'))}
        <p>${text}</p>`,
    )
  }),
  // Only an owner may change their own name. The change histories of orders and products identify staff only
  // by name, so a staff member who could rename themselves could pose as a colleague.
  action(
    'name',
    ['name'],
    async ({ name }, { shop, person, staff }) => {
      if (!hasPermission(staff, 'system')) throw forbidden('only an owner may change a name')
      return await shop.people.changeOwn(person, () => ({ name: parseNewName(name) }))
    },
    { isSensitive: true },
  ),
  action('password', ['current', 'password'], async ({ current, password }, visit) => {
    // This action is not declared `isSensitive`, which would ask for a recent login first. It verifies the
    // current password itself instead, and then marks the change as sensitive.
    await verifyPassword(visit, { email: visit.person.email, password: current }, t('the password is wrong'))
    markSensitive(visit)
    const passwordHash = await hashNewPassword(visit.shop, password, visit.person)
    return await visit.shop.people.changeOwn(visit.person, ({ version }) => ({
      passwordHash,
      version: version + 1,
    }))
  }),
  action(
    'add-passkey',
    ['passkeyName', 'credential'],
    ({ passkeyName, credential }, visit) => addPasskey(visit, visit.person, passkeyName, credential),
    { isSensitive: true },
  ),
  action(
    'remove-passkey',
    ['id'],
    ({ id }, visit) =>
      visit.shop.people.changeOwn(visit.person, ({ passkeys, version }) => {
        const others = passkeys.filter((passkey) => passkey.id !== id)
        if (others.length === passkeys.length) throw notFound(t('there is no such passkey'))
        return { passkeys: others, version: version + 1 }
      }),
    { isSensitive: true },
  ),
  action(
    'end-session',
    ['id'],
    async ({ id }, visit) => {
      await endSessions(visit, [requireSession(listOwnSessions(visit), id)])
      return null
    },
    { isSensitive: true },
  ),
  action('log-out', [], async (_, { shop, person }) => {
    await shop.people.changeOwn(person, ({ version }) => ({ version: version + 1 }))
    return null
  }),
]
