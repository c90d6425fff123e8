/**
 * Makes staff authenticate again before a sensitive change, if their login is not recent. The prompt page
 * carries the submitted form in hidden fields and posts it to the same route, so no input is lost and no node
 * has to store it.
 */

import type { Context } from 'hono'
import { html } from 'hono/html'
import type { Staff } from '#http/core/auth/roles.ts'
import { freshLoginMs, type StaffSession } from '#http/core/auth/staff-sessions.ts'
import type { AppRequest } from '#http/core/context.ts'
import { defineSlot } from '#http/core/slots.ts'
import { alert } from '#http/core/ui/components.ts'
import type { Content, FormValues } from '#http/core/ui/forms/fields.ts'
import { attempt } from '#http/core/ui/forms/submission.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { View } from '#http/core/ui/layouts/layout.ts'
import type { Audited } from '#util/audit.ts'
import { minuteMs } from '#util/durations.ts'
import { assert, SoukError, conflict } from '#util/errors.ts'
import { contentType } from './input.ts'
import { getRouteOptions } from './options.ts'
import { readForm, replaceForm, seeOther, type PageResult } from './page.ts'
import { markSensitive } from './sensitive.ts'

/**
 * The cookie that proves a recent re-authentication. It is separate from the session cookie. A thief who has
 * copied the session cookie therefore gains nothing when the real user authenticates again.
 */
const confirmationCookie = 'souk_admin_confirmed'
/**
 * The cookie that is set when the password prompt has interrupted a file upload. It makes the next page say
 * that the file must be sent again.
 */
const uploadCookie = 'souk_admin_upload'
const uploadCookieMaxAgeSeconds = 60
/**
 * The name of a query parameter and of a form field, which together mark a request as the submitted password
 * prompt. The field's value is `form` if the prompt carries the original form in hidden fields, and `page` if
 * it does not.
 */
const parameter = 'confirming'
/** The prefix of the hidden fields in which the prompt carries the original form. */
const prefix = 'form.'
/**
 * How long the password prompt can be submitted. Without a limit, an attacker could fill in a sensitive form
 * on an unattended computer and leave the prompt open. The returning user would enter their password, and so
 * confirm a change that they never saw.
 */
export const promptLifetimeMs = 3 * minuteMs

/** A request with its staff session. */
export type SessionRequest = AppRequest & { readonly session: StaffSession }
/**
 * The content of the password prompt: a form that posts the user's credentials and the hidden `fields` to
 * `action`.
 */
export type Prompt = { readonly action: string; readonly fields: FormValues; readonly message: Content }

/**
 * The slot (extension point) for rendering the prompt and verifying the credentials. One feature fills it.
 */
export const loginConfirmation = defineSlot<{
  readonly render: (request: SessionRequest, prompt: Prompt) => View
  /**
   * Throws a SoukError unless `typed`, the submitted form, contains valid credentials of the logged-in staff
   * member.
   */
  readonly verify: (request: SessionRequest, typed: FormValues) => Promise<void>
}>()

/**
 * The page requests whose login is not recent. `isNeeded` becomes true if the handler calls
 * `requireFreshLogin`.
 */
const stale = new WeakMap<Context, { isNeeded: boolean }>()
const issuedCookies = new WeakMap<Context, string[]>()

/**
 * Requires a recent login for this request, as the option `isSensitive` does for a whole route. Use it where
 * the body decides whether a change is sensitive, and call it before changing anything. `entries` are as for
 * `markSensitive`.
 *
 * On an admin page without a recent login, the user gets the password prompt instead of the handler's
 * response, even if the handler catches the error.
 * @throws `unauthorized` on a page without a recent login
 */
export function requireFreshLogin(
  visit: AppRequest & { readonly staff: Staff },
  entries?: readonly Audited[],
): void {
  markSensitive(visit, entries)
  const state = stale.get(visit.context)
  if (state === undefined) return
  state.isNeeded = true
  throw new SoukError('unauthorized', 'this needs a fresh login')
}

/** Returns the Set-Cookie value that proves a re-authentication, if this request has performed one. */
export function listConfirmationCookies(context: Context): string[] {
  return issuedCookies.get(context) ?? []
}

/**
 * If an upload was interrupted by the prompt, adds a notice to the next page that the file must be sent
 * again.
 */
export function withUploadNotice({ shop, context }: AppRequest, view: View): View {
  if (context.req.method !== 'GET' || shop.cookies.read(context, uploadCookie) !== 'true') return view
  const text = t(
    'Your login is confirmed, but nothing was imported or saved. Send the form and its file again.',
  )
  const cookies = [...(view.cookies ?? []), ...shop.auth.deleteAdminCookie(context, uploadCookie)]
  return { ...view, body: html`${alert(text)}${view.body}`, cookies }
}

function getConfirmation({ shop }: AppRequest) {
  const [confirmation] = loginConfirmation.list(shop)
  assert(confirmation !== undefined, 'a feature confirms logins')
  return confirmation
}

/**
 * Renders the prompt. `held` is the original form, which the prompt carries in hidden fields. It is null for
 * an upload, because hidden fields can't carry a file.
 */
function promptView(request: SessionRequest, held: FormValues | null, message: Content = ''): View {
  const { pathname, searchParams } = new URL(request.context.req.url)
  searchParams.set(parameter, 'true')
  const entries = Object.entries(held ?? {}).map(([name, text]) => [prefix + name, text])
  const fields = {
    ...Object.fromEntries(entries),
    [parameter]: held === null ? 'page' : 'form',
    expiresAtMs: String(request.shop.node.clusterTime.nowMs() + promptLifetimeMs),
  }
  const action = `${pathname}?${searchParams.toString()}`
  return { ...getConfirmation(request).render(request, { action, fields, message }), status: 401 }
}

function hasForm(context: Context): boolean {
  return contentType(context) === 'application/x-www-form-urlencoded'
}

async function ask(request: SessionRequest): Promise<View> {
  return promptView(request, hasForm(request.context) ? await readForm(request.context) : null)
}

/**
 * Returns whether the request is a submitted prompt. It checks the form as well as the URL, because a form
 * shown after the prompt may post to the same URL.
 */
async function isPrompt(context: Context): Promise<boolean> {
  return (
    context.req.query(parameter) !== undefined && hasForm(context) && parameter in (await readForm(context))
  )
}

/** Verifies the credentials in a submitted prompt, and then runs the handler with the original form. */
async function confirm(request: SessionRequest, run: () => PageResult): Promise<View | Response> {
  const { shop, context, session } = request
  const typed = await readForm(context)
  const isOpen = shop.node.clusterTime.nowMs() < Number(typed['expiresAtMs'])
  if (!isOpen)
    throw conflict('the confirmation took too long, and nothing was changed; go back and try again')
  const entries = Object.entries(typed).filter(([name]) => name.startsWith(prefix))
  const fields = Object.fromEntries(entries.map(([name, text]) => [name.slice(prefix.length), text]))
  const held = typed[parameter] === 'form' ? fields : null
  const refusal = await attempt(
    () => getConfirmation(request).verify(request, typed),
    (message) => promptView(request, held, message),
  )
  if (refusal) return refusal
  const token = shop.auth.staffSessions.issueConfirmation(session)
  issuedCookies.set(context, [
    shop.auth.createAdminCookie(context, confirmationCookie, token, freshLoginMs / 1_000),
  ])
  if (held === null) {
    const cookie = shop.auth.createAdminCookie(context, uploadCookie, 'true', uploadCookieMaxAgeSeconds)
    return seeOther(shop, context.req.path, cookie)
  }
  replaceForm(context, held)
  return await run()
}

/**
 * Runs a page's handler. If the request is sensitive and the login is not recent, it asks for the credentials
 * instead.
 */
export async function withFreshLogin(
  request: SessionRequest,
  run: () => PageResult,
): Promise<View | Response> {
  const { shop, context, session } = request
  if (context.req.method !== 'POST') return await run()
  if (await isPrompt(context)) return await confirm(request, run)
  if (shop.auth.staffSessions.isFresh(session, shop.cookies.read(context, confirmationCookie) ?? ''))
    return await run()
  if (getRouteOptions(context).isSensitive) return await ask(request)
  const state = { isNeeded: false }
  stale.set(context, state)
  try {
    const result = await run()
    if (!state.isNeeded) return result
  } catch (error) {
    if (!state.isNeeded) throw error
  }
  return await ask(request)
}
