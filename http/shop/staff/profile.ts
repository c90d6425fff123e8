/** The page on which people change their own name, password and passkeys. */

import { html } from 'hono/html'
import type { Person } from '../../../node/shop/staff/person.ts'
import { minuteMs } from '../../../node/util/durations.ts'
import { SoukError } from '../../../node/util/errors.ts'
import { hasPermission } from '../../core/auth/roles.ts'
import { adminPage, profilePath as path, type AdminVisit } from '../../core/routes/admin-page.ts'
import { readForm, seeOther, type Page } from '../../core/routes/page.ts'
import { relativeTime } from '../../core/ui/admin-components.ts'
import { listTable, pageHead } from '../../core/ui/admin-lists.ts'
import { hidden } from '../../core/ui/components.ts'
import { formatEmail } from '../../core/ui/email.ts'
import { section, type Content, type Errors, type FormValues } from '../../core/ui/forms/fields.ts'
import { buttonForm, confirmButton, doneNotice, settingsView } from '../../core/ui/forms/form-page.ts'
import {
  Invalid,
  parseInputs,
  renderInputs,
  type Inputs,
  type InputValues,
} from '../../core/ui/forms/input.ts'
import { createInputs } from '../../core/ui/forms/inputs.ts'
import { assignErrors, attempt } from '../../core/ui/forms/submission.ts'
import { linkTo, t, tHtml } from '../../core/ui/i18n/admin.ts'
import type { Html, View } from '../../core/ui/layouts/layout.ts'
import { parseNewName } from './actions.ts'
import { newPassword, personName, usernameField } from './forms.ts'
import { enter } from './login.ts'
import { addPasskey, passkeyForm, passkeyScript, toCreationOptions } from './passkeys.ts'
import { nameRole } from './role-texts.ts'

/**
 * How long after logging in a person may change how they log in. An unattended browser or a stolen cookie is
 * usually older.
 */
export const recentLoginMs = 15 * minuteMs

type OwnVisit = AdminVisit & { readonly person: Person; readonly loggedInAtMs: number }

/** Returns the request with its person, or null for the admin token and API keys. */
function toOwnVisit(visit: AdminVisit): OwnVisit | null {
  const session = visit.shop.auth.staffSessions.find(visit.shop.auth.readStaffToken(visit.context))
  return session?.person ? { ...visit, ...session, person: session.person } : null
}

function isRecent({ shop, loggedInAtMs }: OwnVisit): boolean {
  return shop.node.clusterTime.nowMs() - loggedInAtMs < recentLoginMs
}

function requireRecent(visit: OwnVisit): void {
  if (!isRecent(visit))
    throw new SoukError('unauthorized', t('log in again to change your password or passkeys'))
}

function getInputs({ shop }: AdminVisit) {
  const input = createInputs(shop)
  const hint = t('For example, the device or password manager that stores it.')
  const passkeyName = input.text(t('Name of the new passkey'), { lengthMax: 60, hint })
  return {
    name: personName(input),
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
    html`${name}<small>${relativeTime(shop, createdAt)}</small>`,
    isRecent(visit) ? confirmButton(`${path}/remove-passkey`, labels, warning, hidden({ id })) : '',
  ])
  const content = html`${nameField}<button class="secondary">${t('Add a passkey')}</button>`
  const addForm = isRecent(visit)
    ? passkeyForm(visit, `${path}/add-passkey`, toCreationOptions(shop, person), content)
    : loginAgainHtml()
  return html`${rows.length === 0 ? '' : listTable('list', [], rows, '')} ${addForm}`
}

function loginAgainHtml(): Html {
  const a = linkTo(`/admin/login?next=${path}`)
  return html`<p>${tHtml('To change this, <a>log in again</a>.', { a })}</p>`
}

function profileView(visit: OwnVisit, message: Content, typed: FormValues = {}, errors: Errors = {}): View {
  const { shop, person } = visit
  const fields = renderInputs(getInputs(visit), {
    typed: { name: person.name, ...typed },
    errors,
    optional: '',
  })
  const password = buttonForm(`${path}/password`, t('Change password'), 'secondary', [
    usernameField(person.email),
    fields.password,
  ])
  const enroll = html`<p class="notice warning">
    ${t('This shop requires a passkey. Add one to continue.')}
  </p>`
  const passkeys = section(
    t('Passkeys'),
    passkeysHtml(visit, fields.passkeyName),
    t(
      'A passkey logs you in with your fingerprint, face or PIN. Once you have one, your password alone is no longer enough.',
    ),
  )
  const passwordSection = section(
    t('Password'),
    isRecent(visit) ? password : loginAgainHtml(),
    t('Changing it ends your other sessions.'),
  )
  const sessionsSection = section(
    t('Sessions'),
    buttonForm(`${path}/log-out`, t('Log out everywhere'), 'secondary'),
    t('A session lasts 7 days.'),
  )
  const nameForm = hasPermission(person, 'system')
    ? buttonForm(`${path}/name`, t('Save'), 'secondary', fields.name)
    : html`<p>${person.name} <small>${t('An owner can change it.')}</small></p>`
  const identity = html`<small>${formatEmail(person.email)} · ${nameRole(person.role)}</small>`
  const heading = html`${t('Profile')} ${identity}`
  const body = html`${pageHead(heading)} ${message} ${shop.people.mustEnroll(person) ? enroll : ''}
    <div class="settings-form">
      ${passkeys} ${passwordSection} ${section(t('Your name'), nameForm)} ${sessionsSection}
    </div>`
  return { ...settingsView(t('Profile'), body), scripts: [passkeyScript] }
}

/**
 * Defines one of the page's forms. `run` returns the changed person, with whom this browser's session
 * continues.
 */
function action<Name extends keyof AllInputs>(
  name: string,
  names: readonly Name[],
  run: (values: InputValues<Pick<AllInputs, Name>>, visit: OwnVisit) => Promise<Person | null>,
): Page {
  return adminPage('profile').post(`${path}/${name}`, async (request) => {
    const visit = toOwnVisit(request)
    if (visit === null) throw new SoukError('not-found', t('only people have a profile'))
    const { shop, context, loggedInAtMs } = visit
    const typed = await readForm(context)
    const all = getInputs(visit)
    const inputs: Inputs = Object.fromEntries(names.map((key) => [key, all[key]]))
    const values = parseInputs(inputs, typed)
    if (values instanceof Invalid) return { ...profileView(visit, '', typed, values.errors), status: 400 }
    const change = async (): Promise<Response> => {
      const changed = await run(values as InputValues<Pick<AllInputs, Name>>, visit)
      if (changed === null) return seeOther(shop, path)
      return await enter(
        visit,
        shop.auth.staffSessions.issueForPerson(changed, loggedInAtMs),
        `${path}?done=changed`,
      )
    }
    return await attempt(change, (_, error) => {
      const { message, errors } = assignErrors(inputs, error)
      return profileView(visit, message, typed, errors)
    })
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
  // Histories show only the name, so whoever could choose their own could pose as somebody else.
  action('name', ['name'], async ({ name }, { shop, person, staff }) => {
    if (!hasPermission(staff, 'system')) throw new SoukError('forbidden', 'only an owner may change a name')
    return await shop.people.changeOwn(person, () => ({ name: parseNewName(name) }))
  }),
  action('password', ['password'], async ({ password }, visit) => {
    requireRecent(visit)
    const passwordHash = await visit.shop.node.hasher.hash(password, 'owner')
    return await visit.shop.people.changeOwn(visit.person, ({ version }) => ({
      passwordHash,
      version: version + 1,
    }))
  }),
  action('add-passkey', ['passkeyName', 'credential'], ({ passkeyName, credential }, visit) => {
    requireRecent(visit)
    return addPasskey(visit, visit.person, passkeyName, credential)
  }),
  action('remove-passkey', ['id'], ({ id }, visit) => {
    requireRecent(visit)
    return visit.shop.people.changeOwn(visit.person, ({ passkeys, version }) => ({
      passkeys: passkeys.filter((passkey) => passkey.id !== id),
      version: version + 1,
    }))
  }),
  action('log-out', [], async (_, { shop, person }) => {
    await shop.people.changeOwn(person, ({ version }) => ({ version: version + 1 }))
    return null
  }),
]
