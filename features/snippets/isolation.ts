/**
 * Protects the admin and secret links from snippets, whose third-party scripts run at the shop's own origin.
 * Admin requests other than navigations must carry a *page token*, which is derived from the staff session
 * and embedded only in admin pages.
 */

import { hash } from 'node:crypto'
import type { Context } from 'hono'
import type { AppContext } from '#http/core/context.ts'
import { inAdminLanguage } from '#http/core/routes/admin-language.ts'
import { type Page, problemPage, securityHeaders } from '#http/core/routes/page.ts'
import { toProblem } from '#http/core/routes/problems.ts'
import { defineAsset } from '#http/core/ui/assets/sources.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import { isSameSecret } from '#util/digest.ts'
import { forbidden } from '#util/errors.ts'
import { listEnabled } from './actions.ts'
import { snippetRecords } from './schemas.ts'

/** The script that adds the page token to the requests of the admin's other scripts. */
export const tokenScript = defineAsset('page-token.js', import.meta.resolve('./browser/page-token.js'))

const tokenParameter = 'page-token'
/**
 * Matches the styles, fonts and images that an admin page loads. The browser requests these itself, so they
 * can't carry the page token.
 */
const filePath = /\.(css|woff2?|svg|png|jpg|webp)$/
const fileType = /^(text\/css|font\/|image\/)/

function hasToken({ req }: Context, token: string): boolean {
  return isSameSecret(req.header('souk-page-token') ?? req.query(tokenParameter) ?? '', token)
}

/**
 * Adds the page token to the URL of each admin form in a page. A regular expression is safe here, because all
 * text in the page is escaped and can't look like a tag.
 */
function signForms(page: string, ownUrl: string, token: string): string {
  const sign = (_: string, start: string, url: string, fragment: string): string =>
    `${start}${url}${url.includes('?') ? '&amp;' : '?'}${tokenParameter}=${token}${fragment}`
  return page
    .replaceAll(/<form\b(?![^>]*\saction=)(?=[^>]*\smethod="post")/g, () => `<form action="${ownUrl}"`)
    .replaceAll(/(<(?:form|button|input)\b[^>]*\s(?:form)?action=")(\/admin(?:[^"#]|(?<=&)#)*)([#"])/g, sign)
}

/**
 * Embeds the page token in an HTML response, but only if its headers prevent other pages from reading it
 * through a frame or an opened window.
 */
async function withToken(shop: AppContext, context: Context, response: Response, token: string) {
  const { headers, status } = response
  const isOutOfReach =
    headers.get('content-security-policy')?.includes("frame-ancestors 'none'") === true &&
    headers.get('cross-origin-opener-policy') === securityHeaders['Cross-Origin-Opener-Policy']
  if (!isOutOfReach || !headers.get('content-type')?.startsWith('text/html')) return response
  const url = new URL(context.req.url)
  url.searchParams.delete(tokenParameter)
  const ownUrl = (url.pathname + url.search).replaceAll('&', '&amp;')
  const script = `<script src="${shop.assets.url(tokenScript)}" data-token="${token}"></script>`
  const page = signForms(await response.text(), ownUrl, token).replace('</head>', `${script}</head>`)
  const signed = shop.responses.html(page, status)
  for (const [name, value] of headers)
    if (name === 'set-cookie') signed.headers.append(name, value)
    else signed.headers.set(name, value)
  return signed
}

async function refuse(shop: AppContext, context: Context): Promise<Response> {
  const response = await inAdminLanguage({ shop, context }, () => {
    const error = forbidden(t('This page is out of date. Reload it and try again.'))
    return problemPage(shop, context, toProblem(error))
  })
  // Make the browser reload the error page after a second, in case the request was refused wrongly. That
  // happens when the service worker re-sends a navigation, which then looks like a script's request. The
  // reload is a real navigation and succeeds.
  if (context.req.method === 'GET') response.headers.set('Refresh', '1')
  return response
}

/**
 * Serves an admin page only to a browser navigation, whose response no script can read, or to a request that
 * carries the page token (a secret embedded in admin pages, like a CSRF token). A request without
 * `Sec-Fetch-Mode` is allowed, because snippets don't run in clients that lack Fetch Metadata.
 */
async function guardAdmin(shop: AppContext, context: Context, respond: Page['respond']): Promise<Response> {
  const { req } = context
  const session = shop.auth.readStaffToken(context)
  if (session === '') return await respond(shop, context)
  const token = hash('sha256', `${tokenParameter} ${session}`, 'base64url')
  const mode = req.header('sec-fetch-mode')
  const isRead = req.method === 'GET'
  if (mode === undefined || (isRead && mode === 'navigate') || hasToken(context, token))
    return await withToken(shop, context, await respond(shop, context), token)
  if (isRead && filePath.test(req.path)) {
    const response = await respond(shop, context)
    if (response.status === 304 || fileType.test(response.headers.get('content-type') ?? '')) return response
    await response.body?.cancel()
  }
  return await refuse(shop, context)
}

/**
 * Hides a private page's URL, which may contain a secret, from snippets on the next page that the visitor
 * opens. They could otherwise read it from `document.referrer` or `navigation.entries()`.
 */
function hideUrl(shop: AppContext, response: Response): Response {
  const { headers } = response
  // Skip responses with an ETag. Those are public pages that are the same for all visitors, so their URLs
  // contain no secret.
  const isExposed = headers.get('referrer-policy') === 'same-origin' && !headers.has('etag')
  if (isExposed && listEnabled(shop).length > 0) headers.set('Referrer-Policy', 'origin')
  return response
}

/**
 * Wraps a page's handler to protect the page from snippets. The protection applies once the shop has ever had
 * a snippet, because a deleted snippet may still be running in an open tab.
 */
export function isolate({ path, permission, respond }: Page): Page['respond'] {
  const usesLogin = permission !== undefined || path === '/admin/logout'
  return (shop, context) => {
    if (shop.node.records.revision(snippetRecords) === 0) return respond(shop, context)
    const result = usesLogin ? guardAdmin(shop, context, respond) : respond(shop, context)
    return result instanceof Promise ? result.then((done) => hideUrl(shop, done)) : hideUrl(shop, result)
  }
}
