/** The page that asks a staff member for their credentials again, before a sensitive change. */

import { html } from 'hono/html'
import type { LoginMethod } from '#http/core/auth/access-log.ts'
import type { StaffSession } from '#http/core/auth/staff-sessions.ts'
import { loginConfirmation, type Prompt, type SessionRequest } from '#http/core/routes/fresh-login.ts'
import { narrowView } from '#http/core/ui/components.ts'
import type { FormValues } from '#http/core/ui/forms/fields.ts'
import { buttonForm } from '#http/core/ui/forms/form-page.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { SoukError } from '#util/errors.ts'
import { verifyPassword } from './actions.ts'
import { usernameField } from './forms.ts'
import { passkeyForm, passkeyScript, toRequestOptions, verifyPasskey } from './passkeys.ts'

function getMethod({ person }: StaffSession): LoginMethod {
  if (person === null) return 'token'
  return person.passkeys.length > 0 ? 'passkey' : 'password'
}

function formHtml(request: SessionRequest, { action, fields }: Prompt): Html {
  const { person } = request.session
  // Carry the original form's fields along as hidden inputs. The `hidden` helper is not used, because it
  // drops empty fields.
  const held = Object.entries(fields).map(
    ([name, value]) => html`<input type="hidden" name="${name}" value="${value}" />`,
  )
  if (getMethod(request.session) === 'passkey') {
    const options = { ...toRequestOptions(request, person), userVerification: 'required' }
    return passkeyForm(request, action, options, html`${held}<button>${t('Use your passkey')}</button>`)
  }
  const secret = html`<label
    >${person === null ? t('Admin token or API key') : t('Password')}
    <input name="secret" type="password" required autocomplete="${person ? 'current-password' : 'off'}"
  /></label>`
  const username = person === null ? '' : usernameField(person.email)
  return buttonForm(action, t('Confirm and continue'), '', [held, username, secret])
}

function render(request: SessionRequest, prompt: Prompt): View {
  const body = html`${prompt.message}
    <p>${t('This change needs a recent login. What you entered is kept, except for files.')}</p>
    <p>${t('Confirm only if you have just made this change yourself.')}</p>
    ${formHtml(request, prompt)}`
  return { ...narrowView(t('Confirm it’s you'), body), scripts: [passkeyScript] }
}

/** Returns the id of the staff member whose credentials were typed. */
async function identify(request: SessionRequest, { secret = '', credential = '' }: FormValues) {
  const { shop, context, session } = request
  if (session.person === null) return shop.auth.authenticateStaff(context, secret.trim(), () => null)?.id
  if (getMethod(session) === 'passkey') return (await verifyPasskey(request, credential, null)).id
  const given = { email: session.person.email, password: secret }
  return (await verifyPassword(request, given, t('the password is wrong'))).id
}

async function verify(request: SessionRequest, typed: FormValues): Promise<void> {
  const { shop, context, session } = request
  if ((await identify(request, typed)) !== session.staff.id)
    throw new SoukError('unauthorized', t('this is not what you logged in with'))
  shop.auth.accessLog.loggedIn(context, session.staff, getMethod(session), 'login.confirmed')
}

/**
 * The login confirmation before a sensitive change. A person with a passkey must use it. Anybody else enters
 * their password, API key or the admin token again.
 */
export const confirmationFill = loginConfirmation.fill({ render, verify })
