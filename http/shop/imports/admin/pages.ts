import { randomUUID } from 'node:crypto'
import { html, raw } from 'hono/html'
import { z } from 'zod'
import { formatCount } from '../../../../node/util/format-count.ts'
import type { AppContext } from '../../../core/context.ts'
import { adminPage } from '../../../core/routes/admin-page.ts'
import { check, readQuery } from '../../../core/routes/input.ts'
import { readMultipart, seeOther } from '../../../core/routes/page.ts'
import { exportQuery, keyField } from '../../../core/routes/request-schemas.ts'
import { relativeTime } from '../../../core/ui/admin-components.ts'
import { pageHead } from '../../../core/ui/admin-lists.ts'
import { defineAsset } from '../../../core/ui/assets/sources.ts'
import { alert, hidden } from '../../../core/ui/components.ts'
import type { Content } from '../../../core/ui/forms/fields.ts'
import { attempt } from '../../../core/ui/forms/submission.ts'
import type { Html, View } from '../../../core/ui/layouts/layout.ts'
import { imageCopyProgress, refreshLink } from '../../remote-images/admin.ts'
import { exportCatalog } from '../catalog-export.ts'
import { receiveImport } from '../import.ts'
import { getImportJobs } from '../jobs.ts'
import { importFormSizeBytesMax } from '../limits.ts'
import { type ImportJob, importQuery } from '../schemas.ts'
import { reportHtml, titledTable } from './report.ts'

/** The script of the import page. */
export const importScript = defineAsset('import.js', new URL('./import.js', import.meta.url))

const path = '/admin/import'

function importHref(id: string): string {
  return `/admin/imports/${id}`
}

function fileForm(): Html {
  return html`<form
    method="post"
    action="${path}"
    enctype="multipart/form-data"
    class="box file import-form needs-write"
  >
    ${hidden({ key: randomUUID(), dryRun: 'true' })}
    <label class="drop"
      >Product file
      <small>Choose your product export from Shopify, WooCommerce or Souk, or drop it on this page.</small>
      <input type="file" name="file" required
    /></label>
    <label
      ><input type="checkbox" name="deleteVariants" value="true" /> Delete variants that are not in the file
    </label>
    <small>This affects only products for which the file has at least one variant.</small>
    <label
      ><input type="checkbox" name="copyImages" value="false" /> Link to images instead of copying them</label
    >
    <small>Linked images disappear when their host closes.</small>
    <button>Preview import</button>
    <small>You can review the changes before importing.</small>
  </form>`
}

const importFields = importQuery.extend({ file: z.instanceof(File), key: keyField })
/** An upload may exceed the file size limit, by its multipart boundaries and its other fields. */
const uploadSizeBytesMax = importFormSizeBytesMax + 8_192

/** The page title for each job state, as a pair: for a real import, and for a preview. */
const headlines = {
  reading: ['Reading file', 'Reading file'],
  changing: ['Importing', 'Preparing preview'],
  done: ['Import complete', 'Import preview'],
  failed: ['Import failed', 'Preview failed'],
} as const satisfies { [state in ImportJob['state']]: readonly [string, string] }

function countsHtml({ created, updated, unchanged, rejectedLines, dryRun, answer }: ImportJob): Html {
  const parts = [
    `${formatCount(created, 'product')} ${dryRun ? 'to create' : 'created'}`,
    `${updated.toLocaleString('en')} ${dryRun ? 'to update' : 'updated'}`,
    `${unchanged.toLocaleString('en')} unchanged`,
  ]
  const { variantsKept, variantsDeleted, stockUpdated } = answer ?? {}
  if (stockUpdated !== undefined)
    parts.push(`stock of ${formatCount(stockUpdated, 'variant')} ${dryRun ? 'to set' : 'set'}`)
  if (variantsKept !== undefined) parts.push(`${formatCount(variantsKept, 'variant')} not in the file kept`)
  if (variantsDeleted !== undefined)
    parts.push(`${formatCount(variantsDeleted, 'variant')} ${dryRun ? 'to delete' : 'deleted'}`)
  if (rejectedLines > 0) parts.push(`${formatCount(rejectedLines, 'line')} skipped`)
  return html`<p class="counts">${parts.join(' · ')}</p>`
}

function nextStepHtml(job: ImportJob): Html | '' {
  const { id, dryRun, state, created, updated, rejectedLines, importedAs } = job
  if (state !== 'done') return ''
  if (!dryRun) return html`<p><a href="/" role="button">View shop</a></p>`
  if (importedAs !== undefined)
    return html`<p>This file has been <a href="${importHref(importedAs)}">imported</a>.</p>`
  const count = created + updated
  if (count === 0) return html`<p>There is nothing to import. <a href="${path}">Choose another file</a></p>`
  return html`<form method="post" action="${importHref(id)}" class="confirm-form row">
    <button>Import ${formatCount(count, 'product')}</button>
    ${rejectedLines === 0 ? '' : html`<small>Lines with errors will be skipped.</small>`}
    <a href="${path}">Choose another file</a>
  </form>`
}

/** Renders an import's status page. While the import runs, htmx polls it; without JavaScript, a link reloads it. */
function jobView(shop: AppContext, job: ImportJob, message: Content = ''): View {
  const { id, state, read, products, done, answer, problem, endedAt } = job
  const title = headlines[state][job.dryRun ? 1 : 0]
  const href = importHref(id)
  const polling = `hx-get="${href}" hx-trigger="every 1s" hx-select="#import" hx-target="#import" hx-swap="outerHTML"`
  const amount = products === 0 ? '' : html`value="${done}" max="${products}"`
  const progress = html`<progress aria-label="${title}" ${amount}></progress>
    <p>
      ${products === 0 ? `${formatCount(read, 'product')} read` : `${done} of ${formatCount(products, 'product')}`}
    </p>
    ${refreshLink(href)}`
  const body = html`<section id="import" data-state="${state}" ${endedAt === null ? raw(polling) : ''}>
    <h1>${title}</h1>
    ${message} ${endedAt === null ? progress : ''}
    ${alert(problem === null ? null : String(problem['detail']))} ${countsHtml(job)} ${nextStepHtml(job)}
    ${endedAt === null || job.dryRun ? '' : imageCopyProgress}
    ${answer === null ? '' : reportHtml(shop, answer, job.dryRun)}
    <p><a href="/admin/products">Products</a> · <a href="${path}">All imports</a></p>
  </section>`
  return { title, body }
}

async function importsView(shop: AppContext, message: Content = ''): Promise<View> {
  const jobs = await getImportJobs(shop).newestFirst()
  const rows = jobs.map((job) => [
    html`<a href="${importHref(job.id)}">${headlines[job.state][job.dryRun ? 1 : 0]}</a>
      <small>${job.by}, ${relativeTime(shop, job.startedAt)}</small>`,
    countsHtml(job),
  ])
  const body = html`${pageHead('Import products')} ${message} ${fileForm()}
  ${titledTable('Recent imports', 'list', [], rows)}`
  return { title: 'Import', body, scripts: [importScript] }
}

/** The admin pages for catalog import (upload, preview, confirm) and export. */
export const importPages = [
  adminPage('catalog:read').get(path, ({ shop }) => importsView(shop)),
  adminPage('catalog:write').post(path, { uploadSizeBytesMax }, async ({ shop, context, staff }) => {
    const { id } = await getImportJobs(shop).start(async () => {
      const { file, ...fields } = check(
        importFields,
        Object.fromEntries(await readMultipart(context)),
        'form',
      )
      const type = /\.(jsonl|ndjson)$/i.test(file.name) ? 'application/jsonl' : 'text/csv'
      const options = { ...fields, type, by: staff.name, retainsFile: true } as const
      return await receiveImport(shop, [await file.bytes()], options)
    })
    return seeOther(shop, importHref(id))
  }),
  adminPage('catalog:read').get('/admin/imports/:id', async ({ shop, context }) =>
    jobView(shop, await getImportJobs(shop).get(context.req.param('id') ?? '')),
  ),
  adminPage('catalog:write').post('/admin/imports/:id', async ({ shop, context, staff }) => {
    const preview = context.req.param('id') ?? ''
    const jobs = getImportJobs(shop)
    const start = async () => seeOther(shop, importHref(await jobs.importPreviewed(preview, staff.name)))
    const expired = alert('This preview has expired. No changes were made. Upload the file again.')
    return await attempt(start, async (message, { code }) => {
      if (code === 'not-found') return await importsView(shop, expired)
      if (code === 'outcome-unknown') return await importsView(shop, message)
      return jobView(shop, await jobs.get(preview), message)
    })
  }),
  adminPage('catalog:read').get('/admin/export', (visit) =>
    exportCatalog(visit, readQuery(visit.context, exportQuery).format),
  ),
]
