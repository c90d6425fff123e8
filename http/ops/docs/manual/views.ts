/** Responds with the manual's pages, pictures and search. The manual is in English, and so is its frame. */

import { readFile } from 'node:fs/promises'
import { html, raw } from 'hono/html'
import type { AppRequest } from '#http/core/context.ts'
import { seeOther } from '#http/core/routes/page.ts'
import { itemList, paragraph, smallText, textLink, titledView } from '#http/core/ui/components.ts'
import { adminLayout } from '#http/core/ui/layouts/admin-layout.ts'
import { render, type Html, type View } from '#http/core/ui/layouts/layout.ts'
import { manualPath } from '#http/core/ui/manual-links.ts'
import { notFound } from '#util/errors.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { loadManual, toFileName, toHref, type Manual } from './manual.ts'
import type { ManualPage } from './markdown.ts'
import { queryLengthMax, searchManual, type Match } from './search.ts'
import { findBookTitle, sidebarHtml } from './sidebar.ts'

const matchesMax = 30

/** Renders a view beside the sidebar. That has the markup of the admin's menu, which is a drawer on a phone. */
function renderInFrame(request: AppRequest, sidebar: Html, view: View): Promise<Response> {
  const header = html`<header class="admin-bar row">
    <a class="brand" href="${manualPath}"
      ><img src="/assets/souk.svg" alt="" width="28" height="28" /><span class="truncated">Manual</span></a
    >
    <form role="search" action="${manualPath}">
      <input
        type="search"
        name="q"
        value="${view.q}"
        maxlength="${queryLengthMax}"
        placeholder="Search the manual"
        aria-label="Search the manual"
      />
    </form>
    <button class="secondary menu-button" popovertarget="admin-menu" aria-label="Contents">
      <svg viewBox="0 0 24 24" aria-hidden="true"><path d="M4 6h16M4 12h16M4 18h16" /></svg>
    </button>
    <nav id="admin-menu" aria-label="Contents" popover>
      ${sidebar}
      <div class="menu-foot">
        <div class="row">${textLink('/admin', 'Admin')} ${textLink('/docs', 'API reference')}</div>
      </div>
    </nav>
  </header>`
  const layout = {
    ...adminLayout(request.shop),
    name: 'Souk manual',
    header,
    footer: '' as const,
    scripts: [],
  }
  return render(request, view, layout)
}

function pageView({ title, html: content, sections }: ManualPage): View {
  const links = sections
    .filter(({ level }) => level === 2)
    .map(({ anchor, heading }) => textLink(`#${anchor}`, heading))
  const outline = html`<nav class="manual-outline" aria-label="On this page">
    ${smallText('On this page')} ${links}
  </nav>`
  const body = html`<div class="manual">
    <div class="manual-text">${raw(content)}</div>
    ${links.length > 1 && outline}
  </div>`
  return { title, body }
}

/**
 * Responds with a page or a picture, such as `operating/hosts.md`. A folder leads to its index.
 * @throws `not-found`
 */
export async function respondWithFile(request: AppRequest, name: string): Promise<Response> {
  const manual = await loadManual()
  const index = manual.paths.get(`${name.replace(/\/$/, '')}/README.md`)
  if (index !== undefined) return seeOther(request.shop, toHref(index))
  const path = manual.paths.get(name)
  if (path === undefined) throw notFound('the manual on this host has no such page')
  const page = manual.pages.get(path)
  if (page !== undefined) return await renderInFrame(request, sidebarHtml(manual, path), pageView(page))
  const headers = { 'Content-Type': 'image/png', 'Cache-Control': 'private, max-age=3600' }
  return request.shop.responses.raw(await readFile(toFileName(path)), 200, headers)
}

function matchHtml(manual: Manual, { path, title, section, excerpt }: Match): Html {
  const link =
    section.level === 1
      ? textLink(toHref(path), title)
      : textLink(toHref(path, section.anchor), `${title} › ${section.heading}`)
  return html`${link} ${smallText(findBookTitle(manual, path) ?? '', 'muted')}
  ${paragraph(excerpt.map((part, index) => (index % 2 === 0 ? part : html`<mark>${part}</mark>`)))}`
}

function describeCount(count: number, query: string): string {
  if (count === 0) return `No page matches “${query}”. The manual is in English. Try fewer or other words.`
  if (count === 1) return `One page matches “${query}”.`
  return `${count} pages match “${query}”.${count > matchesMax ? ` These are the best ${matchesMax}.` : ''}`
}

/**
 * Responds with the pages that match a query, or with the manual's first page if the query is empty.
 * @throws `invalid-request` if the query is too long
 */
export async function respondWithSearch(request: AppRequest, q: string): Promise<Response> {
  if (q.trim() === '') return await respondWithFile(request, 'README.md')
  if (q.length > queryLengthMax) throw invalidRequest('the search is too long')
  const manual = await loadManual()
  const matches = searchManual(manual, q)
  const items = matches.slice(0, matchesMax).map((match) => matchHtml(manual, match))
  const view = titledView(
    'Search',
    paragraph(describeCount(matches.length, q), 'breakable'),
    itemList(items, 'manual-matches plain-list'),
  )
  return await renderInFrame(request, sidebarHtml(manual, ''), { ...view, q })
}
