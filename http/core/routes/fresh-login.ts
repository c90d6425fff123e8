/**
 * Asks for the credentials again before a sensitive change. The page that asks holds the submitted form, and
 * sends it to the same route, so nothing that was typed is lost and no node stores it.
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
import { minuteMs } from '#util/durations.ts'
import { assert, SoukError } from '#util/errors.ts'
import { contentType } from './input.ts'
import { getRouteOptions } from './options.ts'
import { readForm, replaceForm, seeOther, type PageResult } from './page.ts'
import { markSensitive } from './sensitive.ts'

/** The cookie that holds the last confirmation of a login. A stolen session cookie does not gain from it. */
const confirmationCookie = 'souk_admin_confirmed'
/** The cookie that tells the page after the prompt that its upload was not kept. */
const uploadCookie = 'souk_admin_upload'
const uploadCookieMaxAgeSeconds = 60
/** Marks the prompt's URL and its form. In the form it is `form`, or `page` if the prompt holds none. */
const parameter = 'confirming'
/** The prefix of the held fields. */
const prefix = 'form.'
/**
 * How long a prompt can be answered. Otherwise somebody could leave one on a forgotten screen, and its owner
 * would later confirm a change that they never saw.
 */
export const promptLifetimeMs = 3 * minuteMs

/** A request of a session. */
export type SessionRequest = AppRequest & { readonly session: StaffSession }
/** A form that sends the hidden `fields` to `action`, together with credentials. */
export type Prompt = { readonly action: string; readonly fields: FormValues; readonly message: Content }

/** How a login is confirmed. One feature fills it. */
export const loginConfirmation = defineSlot<{
  readonly render: (request: SessionRequest, prompt: Prompt) => View
  /** Throws a SoukError unless `typed` has the credentials of the session's holder. */
  readonly verify: (request: SessionRequest, typed: FormValues) => Promise<void>
}>()

/** The page requests whose login is not fresh, and whether their handler has needed one. */
const stale = new WeakMap<Context, { isNeeded: boolean }>()
const issuedCookies = new WeakMap<Context, string>()

/**
 * Gives one request what `isSensitive` gives a route, for a handler whose need depends on the body. Call it
 * before any change. On a page, the prompt then replaces whatever the handler makes of the error.
 * @throws `unauthorized` on a page without a fresh login, and like `markSensitive`
 */
export function requireFreshLogin(visit: AppRequest & { readonly staff: Staff }): void {
  markSensitive(visit)
  const state = stale.get(visit.context)
  if (state === undefined) return
  state.isNeeded = true
  throw new SoukError('unauthorized', 'this needs a fresh login')
}

/** Returns the Set-Cookie value of the confirmation that this request has made, if any. */
export function findConfirmationCookie(context: Context): string | undefined {
  return issuedCookies.get(context)
}

/** Says on the first page after a prompt that the upload which led to it has had no effect. */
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

/** Renders the prompt. `held` is null for an upload, whose file no page can hold. */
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

/** The URL alone does not tell, because a form that is shown after the prompt may post to it again. */
async function isPrompt(context: Context): Promise<boolean> {
  return (
    context.req.query(parameter) !== undefined && hasForm(context) && parameter in (await readForm(context))
  )
}

/** Checks the submitted prompt, and runs the handler with the form that it held. */
async function confirm(request: SessionRequest, run: () => PageResult): Promise<View | Response> {
  const { shop, context, session } = request
  const typed = await readForm(context)
  const isOpen = shop.node.clusterTime.nowMs() < Number(typed['expiresAtMs'])
  if (!isOpen)
    throw new SoukError(
      'conflict',
      'the confirmation took too long, and nothing was changed; go back and try again',
    )
  const entries = Object.entries(typed).filter(([name]) => name.startsWith(prefix))
  const fields = Object.fromEntries(entries.map(([name, text]) => [name.slice(prefix.length), text]))
  const held = typed[parameter] === 'form' ? fields : null
  const refusal = await attempt(
    () => getConfirmation(request).verify(request, typed),
    (message) => promptView(request, held, message),
  )
  if (refusal) return refusal
  const token = shop.auth.staffSessions.issueConfirmation(session)
  issuedCookies.set(
    context,
    shop.auth.createAdminCookie(context, confirmationCookie, token, freshLoginMs / 1_000),
  )
  if (held === null) {
    const cookie = shop.auth.createAdminCookie(context, uploadCookie, 'true', uploadCookieMaxAgeSeconds)
    return seeOther(shop, context.req.path, cookie)
  }
  replaceForm(context, held)
  return await run()
}

/** Runs a page's handler, or asks for the credentials if it needs a fresher login than the session has. */
export async function withFreshLogin(
  request: SessionRequest,
  run: () => PageResult,
): Promise<View | Response> {
  const { shop, context, session } = request
  if (context.req.method !== 'POST') return await run()
  if (await isPrompt(context)) return await confirm(request, run)
  if (shop.auth.staffSessions.isFresh(session, shop.cookies.read(context, confirmationCookie) ?? ''))
    return await run()
  if (getRouteOptions(context).isSensitive === true) return await ask(request)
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
