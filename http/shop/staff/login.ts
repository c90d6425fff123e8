import { html } from 'hono/html'
import { adminCookie } from '../../core/auth/auth.ts'
import { parseStaffName } from '../../core/auth/roles.ts'
import { authenticateStaff, nameCookie, logoutCookies } from '../../core/routes/admin-page.ts'
import { readForm, seeOther, visitors, movedPage } from '../../core/routes/page.ts'
import { costs } from '../../core/server/rate-limits/costs.ts'
import { alert, hidden } from '../../core/ui/components.ts'
import type { View } from '../../core/ui/layouts/layout.ts'

/** Returns `next` if it is a page for staff, and otherwise `/admin`, to prevent an open redirect. */
function safeRedirectPath(next: string | undefined): string {
  return next !== undefined && /^\/(cluster|docs|admin(\/\w[\w.-]*)*)$/.test(next) ? next : '/admin'
}

/** Renders the login page, prefilled from `typed` (the submitted form or the query). The API key is never echoed. */
function loginView(message: string | null, typed: { readonly [name: string]: string }): View {
  const { next = '', name = '' } = typed
  const body = html`<article class="narrow">
    <h1>Log in to admin</h1>
    ${alert(message)}
    <form method="post" action="/admin/login">
      ${hidden({ next })}
      <label
        >API key <input name="token" type="password" required autocomplete="off" />
        <small>Ask your administrator for a key, or use the admin token.</small>
      </label>
      <label
        >Your name <input name="name" value="${name}" maxlength="60" autocomplete="name" />
        <small>Needed only with the admin token. It appears in the change history.</small>
      </label>
      <button>Log in</button>
    </form>
  </article>`
  return { title: 'Log in', body }
}

/** The login and logout routes of the admin UI. */
export const loginPages = [
  visitors.get('/admin/login', { cost: costs.system }, ({ context }) => {
    const query = context.req.query()
    const isExpired = query['over'] !== undefined
    return loginView(isExpired ? 'You were logged out because your API key is no longer valid.' : null, query)
  }),
  visitors.post('/admin/login', { cost: costs.system }, async ({ shop, context }) => {
    const typed = await readForm(context)
    const { token = '', name = '', next } = typed
    if (authenticateStaff({ shop, context }, token.trim()) === null)
      return {
        ...loginView('Invalid API key. Check that it is complete and has not expired.', typed),
        status: 401,
      }
    const staffName = parseStaffName(name)
    const cookies = [
      shop.auth.createAdminCookie(context, adminCookie, token.trim()),
      ...(staffName === null
        ? shop.auth.deleteAdminCookie(context, nameCookie)
        : [shop.auth.createAdminCookie(context, nameCookie, staffName)]),
    ]
    return seeOther(shop, safeRedirectPath(next), ...cookies)
  }),
  visitors.post('/admin/logout', { cost: costs.system }, ({ shop, context }) =>
    seeOther(shop, '/', ...logoutCookies(shop, context)),
  ),
  movedPage('get', '/admin/log-on', '/admin/login'),
  movedPage('post', '/admin/log-on', '/admin/login'),
  movedPage('post', '/admin/log-off', '/admin/logout'),
]
