/** The lists of redirects and of broken links, and the form of a redirect. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { queryTextLengthMax } from '#http/core/limits.ts'
import { type AdminVisit, adminPage, nonEmptyQuery } from '#http/core/routes/admin-page.ts'
import { checkQuery, pathParameter } from '#http/core/routes/input.ts'
import { tabs } from '#http/core/ui/admin-components.ts'
import { listTable, pageHead, searchForm, searchInput } from '#http/core/ui/admin-lists.ts'
import {
  buttonLink,
  mutedText,
  nextPageLink,
  notice,
  smallText,
  textLink,
  toolbar,
  outlineLink,
} from '#http/core/ui/components.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import { editPages, toRecordPaths } from '#http/core/ui/forms/editor.ts'
import { doneNotice } from '#http/core/ui/forms/form-page.ts'
import { getAdminLanguage, msg, t } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { exportRedirects, isShadowed, listBrokenLinks, requireRedirect } from './actions.ts'
import { redirectsQuery } from './api.ts'
import { parseRedirect } from './input.ts'
import { isReserved } from './live-pages.ts'
import { toRedirectId, urlLengthMax, type RedirectFields } from './node/redirect.ts'
import { leadsToPage } from './resolve.ts'
import { redirectsOf } from './service.ts'

const listPath = '/admin/redirects'
const brokenPath = `${listPath}/broken-links`

function head(current: string): Html {
  const actions = toolbar(
    outlineLink(`${listPath}/export`, t('Export redirects')),
    buttonLink('/admin/import', t('Import redirects'), 'secondary outline needs-write'),
    buttonLink(`${listPath}/new`, t('Create redirect'), 'needs-write'),
  )
  const links = [
    { href: listPath, text: t('Redirects') },
    { href: brokenPath, text: t('Broken links') },
  ].map((link) => ({ ...link, isCurrent: link.href === current }))
  return html`${pageHead(t('Redirects'), actions)} ${tabs(t('Redirects'), links)}`
}

/** Returns why a redirect takes no shopper to a page, or '' if it does. */
async function findProblem(shop: AppContext, { path, target }: RedirectFields): Promise<string> {
  if (isShadowed(shop, path)) return t('Not in use: the shop has a page at this URL.')
  if (!target.startsWith('/') || isReserved(target) || (await leadsToPage(shop, target))) return ''
  return t('Shoppers get “Page not found”: the target is not published, or does not exist.')
}

async function listView(visit: AdminVisit): Promise<View> {
  const { shop, context } = visit
  const query = checkQuery(nonEmptyQuery(context), redirectsQuery)
  const { q } = query
  const { items, next } = await redirectsOf(shop).list(query)
  const rows = await Array.fromAsync(items, async ({ id, path, target }) => {
    const problem = await findProblem(shop, { path, target })
    return [html`${textLink(`${listPath}/${id}`, path)} ${problem && smallText(problem)}`, target]
  })
  const search = searchInput(q, { placeholder: t('Part of a URL'), lengthMax: queryTextLengthMax })
  const empty =
    q === undefined
      ? t('No redirects yet. The standard URLs of Shopify and WooCommerce work without one.')
      : t('No redirects found.')
  const body = html`${head(listPath)} ${doneNotice(visit, msg('Redirect'))}
  ${searchForm(listPath, t('Find a redirect'), search)}
  ${listTable('list breakable', [t('Redirect from'), t('Redirect to')], rows, empty)}
  ${nextPageLink(listPath, { q }, next)}`
  return { title: t('Redirects'), body }
}

async function brokenLinksView(visit: AdminVisit): Promise<View> {
  const rows = (await listBrokenLinks(visit)).map(({ path, visitors, requests }) => {
    const id = toRedirectId(path)
    const [href, label] =
      redirectsOf(visit.shop).get(id) === null
        ? [`${listPath}/new${toQueryString({ path })}`, t('Create redirect')]
        : [`${listPath}/${id}`, t('Edit redirect')]
    const counts = [visitors, requests].map((count) => count.toLocaleString(getAdminLanguage()))
    return [
      html`<span class="breakable">${path}</span>`,
      ...counts,
      html`<a class="needs-write" href="${href}">${label}</a>`,
    ]
  })
  const intro = t(
    'The URLs that visitors most often did not find, since each server last started. Files, scanners’ probes and URLs with personal data are left out.',
  )
  const body = html`${head(brokenPath)} ${mutedText(intro)}
  ${listTable('list', ['URL', t('Visitors'), t('Requests'), ''], rows, t('No broken links so far.'))}`
  return { title: t('Broken links'), body }
}

const formPages = editPages({
  route: { ...toRecordPaths(listPath, 'id'), read: 'catalog:read', write: 'catalog:write' },
  noun: msg('redirect'),
  load: ({ shop, context }) => {
    const value = redirectsOf(shop).get(pathParameter(context, 'id'))
    return value && { value, revision: value.revision }
  },
  initial: ({ context }) => ({ value: { path: context.req.query('path') } }),
  inputs: (input) => ({
    path: input.text(t('Redirect from'), {
      lengthMax: urlLengthMax,
      hint: t('The old URL, such as /blogs/news. Case and a final slash do not matter.'),
    }),
    target: input.text(t('Redirect to'), {
      lengthMax: urlLengthMax,
      hint: t('A path in your shop, such as /pages/about, or the URL of another site.'),
    }),
  }),
  save: async (fields, { shop, staff, stored, revision }) => {
    const previous = stored ? { id: stored.value.id, revision } : undefined
    const saved = await redirectsOf(shop).put(parseRedirect(shop, staff, fields), previous)
    // Go to the list. But if the redirect does not work, stay on the form, which says why.
    return `${listPath}${(await findProblem(shop, saved)) && `/${saved.id}`}?done=saved`
  },
  next: (href) => href,
  remove: (visit, revision) => redirectsOf(visit.shop).delete({ id: requireRedirect(visit).id, revision }),
  layout: async (fields, { shop, stored }) => {
    const problem = stored ? await findProblem(shop, stored.value) : ''
    return {
      title: stored ? t('Edit redirect') : t('Create redirect'),
      listLabel: t('Redirects'),
      deleteWarning: msg('Links to the old URL will stop working.'),
      intro: problem && notice(problem),
      fields: html`<div class="box">${fields.path} ${fields.target}</div>`,
    }
  },
})

/** The admin pages of redirects and broken links. */
export const redirectPages = [
  adminPage('catalog:read').get(listPath, listView),
  adminPage('catalog:read').get(brokenPath, brokenLinksView),
  adminPage('catalog:read').get(`${listPath}/export`, exportRedirects),
  ...formPages,
]
