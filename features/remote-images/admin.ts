/** The Images page, which copies product images from other hosts into the shop, and shows the progress. */

import { html, raw } from 'hono/html'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { readQuery } from '#http/core/routes/input.ts'
import { seeOther, type PageResult } from '#http/core/routes/page.ts'
import { headedView } from '#http/core/ui/admin-lists.ts'
import { badge, paragraph, table, textLink, withRemark } from '#http/core/ui/components.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import type { Content } from '#http/core/ui/forms/fields.ts'
import { buttonForm } from '#http/core/ui/forms/form-page.ts'
import { attempt } from '#http/core/ui/forms/submission.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import { translateMessage } from '#http/core/ui/i18n/errors.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { productLink } from '#http/shop/catalog/paths.ts'
import type { CopyFailure, CopyStatus } from './node/status.ts'
import { failuresQuery } from './schemas.ts'
import { remoteImagesOf } from './service.ts'

const path = '/admin/images'
const progressPath = `${path}/progress`

const loadsProgress = html`hx-get="${progressPath}" hx-target="this" hx-swap="outerHTML"`

function pageLink(): Html {
  return textLink(path, t('Images from other hosts'))
}

/** Renders a link to the Images page, which htmx replaces with the progress of copying. */
export function imageCopyProgress(): Html {
  return html`<p ${loadsProgress} hx-trigger="load">${pageLink()}</p>`
}

/** Renders a "Refresh" link for browsers without JavaScript, which can't poll. */
export function refreshLink(href: string): Html {
  return html`<noscript><p>${textLink(href, t('Refresh'))}</p></noscript>`
}

function isRunning({ state }: CopyStatus): boolean {
  return state !== 'idle'
}

/** Returns the progress in a sentence or two, or an empty string if there is nothing to report. */
function describeProgress({ state, pauseReason, pending, copied, failed }: CopyStatus): string {
  if (state === 'scanning') return t('Looking for images at other hosts…')
  const counts = { copied, failed, total: pending + copied + failed }
  const summary =
    failed === 0
      ? t('{copied, number} of {total, plural, one {# image} other {# images}} copied.', counts)
      : t(
          '{copied, number} of {total, plural, one {# image} other {# images}} copied, {failed, number} failed.',
          counts,
        )
  if (state === 'paused') {
    const reason = translateMessage(pauseReason ?? '')
    return `${summary} ${t('Copying is paused, and resumes automatically.')} ${reason}`
  }
  if (state === 'copying') return `${summary} ${t('Copying continues if you leave this page.')}`
  return copied + failed === 0 ? '' : summary
}

function progressBar(status: CopyStatus): Html | '' {
  const { state, pending, copied, failed } = status
  if (!isRunning(status)) return ''
  const amount = state === 'scanning' ? '' : `value="${copied + failed}" max="${pending + copied + failed}"`
  return html`<progress aria-label="${t('Copying images')}" ${raw(amount)}></progress>`
}

function progressLine(status: CopyStatus): Html {
  const text = describeProgress(status)
  if (text === '') return html`<div hidden></div>`
  return html`<div ${isRunning(status) && html`${loadsProgress} hx-trigger="every 2s"`}>
    <p>${pageLink()}: ${text}</p>
    ${progressBar(status)}
  </div>`
}

function failureRow({ url, products, reason, willRetry }: CopyFailure): Html[] {
  const links = products.map((handle, index) => html`${index !== 0 && ', '}${productLink(handle)}`)
  const statusBadge = willRetry ? badge(t('retrying')) : badge(t('failed'), 'dead')
  return [withRemark(links, url), html`${statusBadge} ${translateMessage(reason)}`]
}

function failuresHtml({ failures, next }: CopyStatus): Html | '' {
  if (failures.length === 0) return ''
  const more = next && paragraph(textLink(path + toQueryString({ cursor: next }), t('More failures')))
  return html`<header class="page-head">
      <h2>${t('Failures')}</h2>
      ${buttonForm(`${path}/retry`, t('Retry now'), 'secondary outline')}
    </header>
    <p>${t('These products still link to the other host.')}</p>
    ${table('list image-failures', [t('Product and image'), t('Problem')], failures.map(failureRow))} ${more}`
}

function imagesView(status: CopyStatus, cursor?: string, message: Content = ''): View {
  const href = path + toQueryString({ cursor })
  const polling = html`hx-get="${href}" hx-trigger="every 2s" hx-select="#copies" hx-target="#copies"
  hx-swap="outerHTML"`
  const intro = t(
    'Images at another host, such as your former shop, disappear when that host closes. Souk copies them from products, variants and descriptions into this shop. An import does that automatically.',
  )
  const box = html`<section
    class="box"
    id="copies"
    data-state="${status.state}"
    ${isRunning(status) && polling}
  >
    ${paragraph(describeProgress(status) || t('No images are waiting to be copied.'), 'counts')}
    ${progressBar(status)} ${isRunning(status) && refreshLink(href)} ${failuresHtml(status)}
  </section>`
  return headedView(
    t('Images'),
    [paragraph(intro), message, box],
    buttonForm(`${path}/copy`, t('Copy all images')),
  )
}

function start({ shop }: AdminVisit, scope: 'catalog' | 'failures'): PageResult {
  return attempt(
    () =>
      remoteImagesOf(shop)
        .copy(scope)
        .then(() => seeOther(shop, path)),
    async (message) => imagesView(await remoteImagesOf(shop).status(), undefined, message),
  )
}

/** The Images page, its actions, and the progress line for other pages. */
export const remoteImagePages = [
  adminPage('catalog:read').get(path, async ({ shop, context }) => {
    const { cursor } = readQuery(context, failuresQuery)
    return imagesView(await remoteImagesOf(shop).status(cursor), cursor)
  }),
  adminPage('catalog:read').get(progressPath, async ({ shop }) => {
    const line = await progressLine(await remoteImagesOf(shop).status())
    return shop.responses.html(line.toString(), 200)
  }),
  adminPage('catalog:write').post(`${path}/copy`, (visit) => start(visit, 'catalog')),
  adminPage('catalog:write').post(`${path}/retry`, (visit) => start(visit, 'failures')),
]
