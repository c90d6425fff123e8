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
import { alert, hidden, table } from '../../../core/ui/components.ts'
import type { Content } from '../../../core/ui/forms/fields.ts'
import { attempt } from '../../../core/ui/forms/submission.ts'
import type { Html, View } from '../../../core/ui/layouts/layout.ts'
import { imageCopyProgress } from '../../remote-images/admin.ts'
import { exportCatalog } from '../catalog-export.ts'
import { receiveImport } from '../import.ts'
import { getImportJobs } from '../jobs.ts'
import { importFormSizeBytesMax } from '../limits.ts'
import type { ImportResponse, ImportJob } from '../schemas.ts'
import { lossesHtml, differenceTable, previewRowsMax } from './report.ts'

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

const importFields = z.object({
  file: z.instanceof(File),
  dryRun: z.literal('true').optional(),
  copyImages: z.literal('false').optional(),
  deleteVariants: z.literal('true').optional(),
  key: keyField,
})
/** The bytes that an upload may have beyond the file size limit, for multipart boundaries and other form fields. */
const multipartOverheadBytes = 8_192

function rejectedTable({ rejected }: ImportResponse): Html | '' {
  if (rejected.length === 0) return ''
  const rows = rejected.slice(0, previewRowsMax).map(({ line, reason }) => [`Line ${line}`, reason])
  return html`<h2>Errors</h2>
    ${table('list mistakes', [], rows)}`
}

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
  return html`<form method="post" action="${importHref(id)}" class="confirm-form">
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
  const progress = html`<progress
      aria-label="${title}"
      ${products === 0 ? '' : raw(`value="${done}" max="${products}"`)}
    ></progress>
    <p>
      ${products === 0 ? `${formatCount(read, 'product')} read` : `${done} of ${formatCount(products, 'product')}`}
    </p>
    <noscript
      ><p><a href="${href}">Refresh</a></p></noscript
    >`
  const body = html`<section id="import" data-state="${state}" ${endedAt === null ? raw(polling) : ''}>
    <h1>${title}</h1>
    ${message} ${endedAt === null ? progress : ''}
    ${alert(problem === null ? null : String(problem['detail']))} ${countsHtml(job)} ${nextStepHtml(job)}
    ${endedAt === null || job.dryRun ? '' : imageCopyProgress}
    ${answer === null ? '' : html`${rejectedTable(answer)} ${lossesHtml(answer, job.dryRun)} ${differenceTable(shop, answer)}`}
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
  ${
    rows.length === 0
      ? ''
      : html`<h2>Recent imports</h2>
          ${table('list', [], rows)}`
  }`
  return { title: 'Import', body, scripts: [importScript] }
}

/** The admin pages for catalog import (upload, preview, confirm) and export. */
export const importPages = [
  adminPage('catalog:read').get(path, ({ shop }) => importsView(shop)),
  adminPage('catalog:write').post(
    path,
    { uploadSizeBytesMax: importFormSizeBytesMax + multipartOverheadBytes },
    async ({ shop, context, staff }) => {
      const { id } = await getImportJobs(shop).start(async () => {
        const form = await readMultipart(context)
        const { file, dryRun, deleteVariants, copyImages, key } = check(
          importFields,
          Object.fromEntries(form),
          'form',
        )
        const type = /\.(jsonl|ndjson)$/i.test(file.name) ? 'application/jsonl' : 'text/csv'
        const isPreview = dryRun !== undefined
        const deletesVariants = deleteVariants !== undefined
        const options = {
          type,
          key,
          by: staff.name,
          deletesVariants,
          copiesImages: copyImages === undefined,
          dryRun: isPreview,
          retainsFile: isPreview,
        } as const
        return await receiveImport(shop, [await file.bytes()], options)
      })
      return seeOther(shop, importHref(id))
    },
  ),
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
  adminPage('catalog:read').get('/admin/export', ({ shop, context }) =>
    exportCatalog(shop, context, readQuery(context, exportQuery).format),
  ),
]
