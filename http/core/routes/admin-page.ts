/** Authentication for the admin UI. Staff log in with an API key, which is then stored in a cookie. */

import type { Context } from 'hono'
import { getCookie } from 'hono/cookie'
import { html } from 'hono/html'
import { isSoukError } from '../../../node/util/errors.ts'
import { adminCookie } from '../auth/auth.ts'
import {
  parseStaffName,
  hasPermission,
  rolesByPermission,
  type Role,
  type Staff,
  type Permission,
} from '../auth/roles.ts'
import type { AppContext } from '../context.ts'
import { toQueryString } from '../ui/format.ts'
import { findLandingPath, adminLayout } from '../ui/layouts/admin-layout.ts'
import { render, type View } from '../ui/layouts/layout.ts'
import { staffProblemView } from '../ui/problem-view.ts'
import { inAdminLanguage } from './admin-language.ts'
import { runAudited } from './audited.ts'
import { reportError } from './error-responses.ts'
import type { RouteFacts } from './facts.ts'
import { createPageBuilder, seeOther, wantsPage, type Page, type PageResult, asPage } from './page.ts'
import { waitForVersion } from './versions.ts'

/** The cookie that holds the name given with the admin token. */
export const nameCookie = 'souk_admin_name'
/** The cookie that holds the catalog version that the browser last saw, for read-your-writes across nodes. */
const versionCookie = 'souk_admin_version'
/**
 * The lifetime of the catalog version cookie. It only has to cover replication lag. It is short because a new cluster at
 * the same URL starts at version 0, and pages would wait in vain for the version in an old cookie.
 */
const versionMaxAgeSeconds = 10

/** A request to an admin page by an authenticated staff member. */
export type AdminVisit = { readonly shop: AppContext; readonly context: Context; readonly staff: Staff }

/** Defines admin pages. Each checks the origin (CSRF), the API key and `permission`, then renders in the admin layout. */
export function adminPage(permission: Permission) {
  const shared = { permission, cost: 'free' } as const
  const serve = async (shop: AppContext, context: Context, handler: (visit: AdminVisit) => PageResult) => {
    const { path } = context.req
    shop.auth.requireSameOrigin(context)
    const token = getCookie(context, adminCookie)
    const staff = token === undefined ? null : authenticateStaff({ shop, context }, token)
    if (staff === null) return redirectToLogin(shop, context, token !== undefined)
    // Redirect roles that may not open the dashboard to their first menu item.
    if (path === '/admin' && !hasPermission(staff, permission))
      return seeOther(shop, findLandingPath(shop, staff))
    // Read-your-writes: if the browser has seen a newer catalog version on another node, wait for that version.
    const seen = Number(getCookie(context, versionCookie))
    if (seen > shop.node.catalog.version()) await waitForVersion(shop, seen)
    const result = await runAuthorized({ shop, context, staff }, permission, handler)
    const href = context.req.method === 'GET' ? path + new URL(context.req.url).search : undefined
    const response =
      result instanceof Response
        ? result
        : await render(shop, result, adminLayout(shop, { staff, permission, path, href, q: result.q ?? '' }))
    const version = String(shop.node.catalog.version())
    response.headers.append(
      'Set-Cookie',
      shop.auth.createAdminCookie(context, versionCookie, version, versionMaxAgeSeconds),
    )
    return response
  }
  return createPageBuilder<AdminVisit, [RouteFacts] | []>(
    (shop, context, handler) => inAdminLanguage(context, () => serve(shop, context, handler)),
    shared,
  )
}

/** Returns `page` for staff only. A browser that is not logged in is sent to the login page, if this port has one. */
export function restrictPage(page: Page): Page {
  const respond: Page['respond'] = async (shop, context) => {
    try {
      shop.auth.requireViewer(context)
    } catch (error) {
      const mayLogIn = shop.audience === 'everybody' && wantsPage(context)
      if (!mayLogIn || !isSoukError(error) || error.code !== 'unauthorized') throw error
      return seeOther(shop, `/admin/login${toQueryString({ next: page.path })}`)
    }
    return await page.respond(shop, context)
  }
  return { ...page, respond: asPage(respond) }
}

function forbiddenView({ role }: Staff, allowed: readonly Role[]): View {
  const title = 'Access denied'
  const body = html`<article class="problem">
    <h1>${title}</h1>
    <p>Your API key has the role ${role}. This page requires the role ${allowed.join(' or ')}.</p>
    <p><a href="/admin" role="button" class="secondary">Back to admin</a></p>
  </article>`
  return { title, body, status: 403 }
}

/** Checks the role and runs the handler. An error becomes a view, so that it is shown inside the admin layout. */
async function runAuthorized(
  visit: AdminVisit,
  permission: Permission,
  handler: (visit: AdminVisit) => PageResult,
): Promise<View | Response> {
  const { shop, context, staff } = visit
  if (!hasPermission(staff, permission)) return forbiddenView(staff, rolesByPermission[permission])
  try {
    return await runAudited(visit, () => handler(visit))
  } catch (error) {
    if (!wantsPage(context)) throw error
    return staffProblemView(reportError(shop, context, error))
  }
}

/** Returns the staff member whose API key is `token`, or null if it is invalid. */
export function authenticateStaff({ shop, context }: Omit<AdminVisit, 'staff'>, token: string): Staff | null {
  return shop.auth.authenticateStaff(context, token, () => parseStaffName(getCookie(context, nameCookie)))
}

/** Redirects to the login page. A GET is resumed after login; a form submission is lost. */
function redirectToLogin(shop: AppContext, context: Context, hadKey: boolean): Response {
  const { method, path } = context.req
  const next = method === 'GET' && path !== '/admin' ? { next: path } : {}
  const over = hadKey ? { over: 'true' } : {}
  return seeOther(shop, `/admin/login${toQueryString({ ...next, ...over })}`, ...logoutCookies(shop, context))
}

/** Returns the request's non-empty query parameters. */
export function nonEmptyQuery(context: Context): { [name: string]: string } {
  return Object.fromEntries(Object.entries(context.req.query()).filter(([, value]) => value !== ''))
}

/** Returns the Set-Cookie values that log a staff member out. */
export function logoutCookies({ auth }: AppContext, context: Context): string[] {
  return [adminCookie, nameCookie].flatMap((name) => auth.deleteAdminCookie(context, name))
}
