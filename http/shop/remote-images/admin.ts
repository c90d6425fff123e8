/** The Images page, which copies product images from other hosts into the shop, and shows the progress. */

import { html, raw } from 'hono/html'
import type { CopyFailure, CopyStatus } from '../../../node/shop/remote-images/status.ts'
import { formatCount } from '../../../node/util/format-count.ts'
import { adminPage, type AdminVisit } from '../../core/routes/admin-page.ts'
import { readQuery } from '../../core/routes/input.ts'
import { seeOther, type PageResult } from '../../core/routes/page.ts'
import { pageHead } from '../../core/ui/admin-lists.ts'
import { table } from '../../core/ui/components.ts'
import { toQueryString } from '../../core/ui/format.ts'
import type { Content } from '../../core/ui/forms/fields.ts'
import { buttonForm } from '../../core/ui/forms/form-page.ts'
import { attempt } from '../../core/ui/forms/submission.ts'
import type { Html, View } from '../../core/ui/layouts/layout.ts'
import { productLink } from '../catalog/paths.ts'
import { failuresQuery } from './schemas.ts'

const path = '/admin/images'
const progressPath = `${path}/progress`

const loadsProgress = html`hx-get="${progressPath}" hx-target="this" hx-swap="outerHTML"`
const pageLink = html`<a href="${path}">Images from other hosts</a>`

/** A link to the Images page, which htmx replaces with the progress of copying. */
export const imageCopyProgress = html`<p ${loadsProgress} hx-trigger="load">${pageLink}</p>`

/** Renders the link that stands in for polling in a browser without JavaScript. */
export function refreshLink(href: string): Html {
  const link = html`<a href="${href}">Refresh</a>`
  return html`<noscript><p>${link}</p></noscript>`
}

function isRunning({ state }: CopyStatus): boolean {
  return state !== 'idle'
}

/** Returns the progress in a sentence or two, or an empty string if there is nothing to report. */
function describeProgress({ state, pauseReason, pending, copied, failed }: CopyStatus): string {
  if (state === 'scanning') return 'Looking for images at other hosts…'
  const counts = `${copied.toLocaleString('en')} of ${formatCount(pending + copied + failed, 'image')} copied`
  const summary = failed === 0 ? `${counts}.` : `${counts}, ${failed.toLocaleString('en')} failed.`
  if (state === 'paused') return `${summary} Copying is paused, and resumes automatically. ${pauseReason}`
  if (state === 'copying') return `${summary} Copying continues if you leave this page.`
  return copied + failed === 0 ? '' : summary
}

function progressBar(status: CopyStatus): Html | '' {
  const { state, pending, copied, failed } = status
  if (!isRunning(status)) return ''
  const amount = state === 'scanning' ? '' : `value="${copied + failed}" max="${pending + copied + failed}"`
  return html`<progress aria-label="Copying images" ${raw(amount)}></progress>`
}

function progressLine(status: CopyStatus): Html {
  const text = describeProgress(status)
  if (text === '') return html`<div hidden></div>`
  return html`<div ${isRunning(status) ? html`${loadsProgress} hx-trigger="every 2s"` : ''}>
    <p>${pageLink}: ${text}</p>
    ${progressBar(status)}
  </div>`
}

function failureRow({ url, products, reason, willRetry }: CopyFailure): Html[] {
  const links = products.map((handle, index) => html`${index === 0 ? '' : ', '}${productLink(handle)}`)
  const badge = willRetry
    ? html`<span class="badge">retrying</span>`
    : html`<span class="badge dead">failed</span>`
  return [html`${links} <small>${url}</small>`, html`${badge} ${reason}`]
}

function failuresHtml({ failures, next }: CopyStatus): Html | '' {
  if (failures.length === 0) return ''
  return html`<header class="page-head">
      <h2>Failures</h2>
      ${buttonForm(`${path}/retry`, 'Retry now', 'secondary outline')}
    </header>
    <p>These products still link to the other host.</p>
    ${table('list image-failures', ['Product and image', 'Problem'], failures.map(failureRow))}
    ${next === null ? '' : html`<p><a href="${path}${toQueryString({ cursor: next })}">More failures</a></p>`}`
}

function imagesView(status: CopyStatus, cursor?: string, message: Content = ''): View {
  const href = `${path}${toQueryString({ cursor })}`
  const polling = html`hx-get="${href}" hx-trigger="every 2s" hx-select="#copies" hx-target="#copies"
  hx-swap="outerHTML"`
  const body = html`${pageHead('Images', buttonForm(`${path}/copy`, 'Copy all images'))}
    <p>
      Images at another host, such as your former shop, disappear when that host closes. Souk copies them from
      products, variants and descriptions into this shop. An import does that automatically.
    </p>
    ${message}
    <section id="copies" data-state="${status.state}" ${isRunning(status) ? polling : ''}>
      <p class="counts">${describeProgress(status) || 'No images are waiting to be copied.'}</p>
      ${progressBar(status)} ${isRunning(status) ? refreshLink(href) : ''} ${failuresHtml(status)}
    </section>`
  return { title: 'Images', body }
}

function start({ shop }: AdminVisit, scope: 'catalog' | 'failures'): PageResult {
  return attempt(
    () => shop.node.remoteImages.copy(scope).then(() => seeOther(shop, path)),
    async (message) => imagesView(await shop.node.remoteImages.status(), undefined, message),
  )
}

/** The Images page, its actions, and the progress line for other pages. */
export const remoteImagePages = [
  adminPage('catalog:read').get(path, async ({ shop, context }) => {
    const { cursor } = readQuery(context, failuresQuery)
    return imagesView(await shop.node.remoteImages.status(cursor), cursor)
  }),
  adminPage('catalog:read').get(progressPath, async ({ shop }) => {
    const line = await progressLine(await shop.node.remoteImages.status())
    return shop.responses.html(line.toString(), 200)
  }),
  adminPage('catalog:write').post(`${path}/copy`, (visit) => start(visit, 'catalog')),
  adminPage('catalog:write').post(`${path}/retry`, (visit) => start(visit, 'failures')),
]
