/** Defines admin pages, which authenticate staff by the session cookie that a login sets. */

import type { Context } from 'hono'
import { html } from 'hono/html'
import { adminCookie } from '#http/core/auth/auth.ts'
import { withCookies } from '#http/core/auth/cookies.ts'
import { hasPermission, type Staff, type Permission } from '#http/core/auth/roles.ts'
import type { StaffSession } from '#http/core/auth/staff-sessions.ts'
import type { AppContext, AppRequest } from '#http/core/context.ts'
import { defineSlot } from '#http/core/slots.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import type { Content } from '#http/core/ui/forms/fields.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import { findLandingPath, adminLayout } from '#http/core/ui/layouts/admin-layout.ts'
import { render, type View } from '#http/core/ui/layouts/layout.ts'
import { staffProblemView, adminProblemView } from '#http/core/ui/problem-view.ts'
import { hasErrorCode } from '#util/errors.ts'
import { inAdminLanguage } from './admin-language.ts'
import { runAudited } from './audited.ts'
import { reportError } from './error-responses.ts'
import { withFreshLogin, withUploadNotice, listConfirmationCookies } from './fresh-login.ts'
import type { RouteOptions } from './options.ts'
import {
  createPageBuilder,
  findReadForm,
  seeOther,
  wantsPage,
  type Page,
  type PageResult,
  asPage,
} from './page.ts'
import { getQueryValues } from './query.ts'
import { forgetSecret } from './shown-once.ts'
import { waitForVersion } from './versions.ts'

/** The path of the page on which staff manage their own password and passkeys. */
export const profilePath = '/admin/profile'
/** The cookie that holds the catalog version that the browser last saw, for read-your-writes across nodes. */
const versionCookie = 'souk_admin_version'
/**
 * The lifetime of the catalog version cookie. It only has to cover replication lag. It must be short for the
 * case that the shop is replaced by a new one at the same URL: the new shop starts at version 0, so its pages
 * would wait in vain for the version in an old cookie.
 */
const versionMaxAgeSeconds = 10

/** A request to an admin page by an authenticated staff member. */
export type AdminVisit = AppRequest & { readonly staff: Staff }

/** A slot for a notice about the side effects of a form, above the page to which that form redirects. */
export const savedNotices = defineSlot<{
  /** The query parameter that carries the notice's value through the redirect. */
  readonly parameter: string
  /**
   * Is called before a form is handled. The returned function is called if the form redirects, and returns
   * the notice's value, or null for no notice. `isSaved` says whether the redirect reports a success.
   */
  readonly watch: (shop: AppContext) => (isSaved: boolean) => Promise<string | null>
  readonly render: (visit: AdminVisit, value: string) => Promise<Content>
}>()

/** Runs a page's handler, and adds the `savedNotices` to its redirect or to its view. */
async function withSavedNotices(visit: AdminVisit, run: () => PageResult): Promise<Response | View> {
  const { shop, context } = visit
  const notices = savedNotices.list(shop)
  const watches = context.req.method === 'POST' ? notices.map(({ watch }) => watch(shop)) : []
  const result = await run()
  if (!(result instanceof Response)) {
    const query = context.req.method === 'GET' ? context.req.query() : {}
    const shown = notices.flatMap(({ parameter, render }) =>
      query[parameter] ? render(visit, query[parameter]) : [],
    )
    return shown.length === 0 ? result : { ...result, body: html`${await Promise.all(shown)}${result.body}` }
  }
  for (const [index, finish] of watches.entries()) {
    const url = URL.parse(result.headers.get('Location') ?? '', 'admin:/')
    if (url?.protocol !== 'admin:' || !url.pathname.startsWith('/admin')) break
    const value = await finish(url.searchParams.has('done') || url.searchParams.has('saved'))
    if (value === null) continue
    url.searchParams.set(notices[index]!.parameter, value)
    result.headers.set('Location', url.pathname + url.search + url.hash)
  }
  return result
}

/**
 * Defines admin pages. Each checks the origin (CSRF), the session and `permission`, then renders in the admin
 * layout.
 */
export function adminPage(permission: Permission) {
  const shared = { permission, cost: 'free' } as const
  const serve = async (shop: AppContext, context: Context, handler: (visit: AdminVisit) => PageResult) => {
    const { path } = context.req
    shop.auth.requireSameOrigin(context)
    const token = shop.auth.readStaffToken(context)
    await shop.staffTokens.catchUp(token)
    const session = shop.auth.staffSessions.use(context, token)
    if (session === null) return redirectToLogin(shop, context, token !== '')
    const { staff, person } = session
    if (permission !== 'profile' && person !== null && shop.people.mustEnroll(person))
      return seeOther(shop, profilePath)
    // Redirect roles that may not open the dashboard to their first menu item.
    if (path === '/admin' && !hasPermission(staff, permission))
      return seeOther(shop, findLandingPath(shop, staff))
    // Read-your-writes: if the browser has seen a newer catalog version on another node, wait for that
    // version.
    const seen = Number(shop.cookies.read(context, versionCookie))
    if (seen > shop.node.catalog.version()) await waitForVersion(shop, seen)
    const visit = { shop, context, staff }
    const result = await withSavedNotices(visit, () => runAuthorized(visit, session, permission, handler))
    const href = context.req.method === 'GET' ? path + new URL(context.req.url).search : undefined
    const show = (view: View): Promise<Response> => {
      const layout = adminLayout(shop, {
        staff,
        permission,
        path,
        href,
        q: view.q ?? '',
        refused: describeRefused(context, view),
      })
      return render(visit, withUploadNotice(visit, view), layout)
    }
    const response = result instanceof Response ? result : await show(result)
    const version = String(shop.node.catalog.version())
    return withCookies(response, [
      ...listConfirmationCookies(context),
      ...forgetSecret(visit),
      shop.auth.createAdminCookie(context, versionCookie, version, versionMaxAgeSeconds),
    ])
  }
  return createPageBuilder<AdminVisit, [RouteOptions] | []>(
    (shop, context, handler) => inAdminLanguage({ shop, context }, () => serve(shop, context, handler)),
    shared,
  )
}

/**
 * Wraps a page so that only staff can open it. A browser that is not logged in is redirected to the login
 * page, if this port serves the admin.
 */
export function restrictPage(page: Page): Page {
  const respond: Page['respond'] = async (shop, context) => {
    await shop.staffTokens.catchUp(shop.auth.readStaffToken(context))
    try {
      shop.auth.requireViewer(context)
    } catch (error) {
      const mayLogIn = shop.audience === 'everybody' && wantsPage(context)
      if (!mayLogIn || !hasErrorCode(error, 'unauthorized')) throw error
      const { pathname, search } = new URL(context.req.url)
      const next = pathname + search
      if (shop.hosts.findSide(context) === 'storefront') return seeOther(shop, shop.adminUrl + next)
      return seeOther(shop, `/admin/login${toQueryString({ next })}`)
    }
    return await page.respond(shop, context)
  }
  return { ...page, respond: asPage(respond) }
}

/** The most field names that `describeRefused` lists. That is enough to tell the forms of a page apart. */
const refusedFieldsMax = 50

/**
 * Identifies the form whose submission was rejected, so that the browser script unsaved.js can treat that
 * form as still unsaved. Returns:
 * - '' if nothing was rejected.
 * - `*`, meaning any form that posts to this URL, after an upload or if the user must log in again.
 * - Otherwise the names of the form's non-empty fields, separated by spaces.
 */
function describeRefused(context: Context, { status = 200 }: View): string {
  if (context.req.method !== 'POST' || status < 400) return ''
  const form = findReadForm(context)
  if (form === null || status === 401) return '*'
  const filled = Object.keys(form).filter((name) => form[name] !== '')
  return filled.slice(0, refusedFieldsMax).join(' ')
}

function forbiddenView(): View {
  const text = t('Your role doesn’t allow this. Ask an owner of the shop if you need it.')
  return { ...adminProblemView(t('Access denied'), text), status: 403 }
}

/**
 * Checks the role and runs the handler. An error becomes a view, so that it is shown inside the admin layout.
 */
async function runAuthorized(
  visit: AdminVisit,
  session: StaffSession,
  permission: Permission,
  handler: (visit: AdminVisit) => PageResult,
): Promise<View | Response> {
  const { shop, context, staff } = visit
  if (!hasPermission(staff, permission)) {
    shop.auth.accessLog.refused(context, staff)
    return forbiddenView()
  }
  try {
    return await withFreshLogin({ shop, context, session }, () => runAudited(visit, () => handler(visit)))
  } catch (error) {
    if (!wantsPage(context)) throw error
    return staffProblemView(reportError(shop, context, error))
  }
}

/**
 * Redirects to the login page. A GET is resumed after the login. A form submission is lost, and the login
 * page says so.
 *
 * A request with the header `Souk-Keeps-Form`, which the admin's service worker sets, gets a 401 instead. The
 * browser then keeps the filled-in form on the screen.
 */
function redirectToLogin(shop: AppContext, context: Context, hadSession: boolean): Response {
  const { method, path } = context.req
  if (context.req.header('souk-keeps-form') !== undefined)
    return shop.responses.empty(401, { 'Souk-Session-Ended': 'true', 'Cache-Control': 'no-store' })
  const next = method === 'GET' && path !== '/admin' ? path : ''
  const over = method === 'POST' ? 'form' : hadSession ? 'true' : ''
  const cookies = shop.auth.deleteAdminCookie(context, adminCookie)
  return seeOther(shop, `/admin/login${toQueryString({ next, over })}`, ...cookies)
}

/** Returns the request's non-empty query parameters. */
export function nonEmptyQuery(context: Context): { [name: string]: string } {
  return Object.fromEntries(Object.entries(getQueryValues(context)).filter(([, value]) => value !== ''))
}
