import { html, raw } from 'hono/html'
import { z } from 'zod'
import { catalogExportQuery, exportCatalog } from '#features/imports/catalog-export.ts'
import { receiveImport } from '#features/imports/import.ts'
import { getImportJobs } from '#features/imports/jobs.ts'
import { importFormSizeBytesMax } from '#features/imports/limits.ts'
import { hasOpenQuestion } from '#features/imports/questions.ts'
import { toVisibleJob, columnChoiceSchema, type ImportJob, importQuery } from '#features/imports/schemas.ts'
import { keepNotice } from '#features/languages/admin/keeping.ts'
import { imageCopyProgress, refreshLink } from '#features/remote-images/admin.ts'
import { subscriberActions } from '#features/subscribers/slots.ts'
import type { AppContext } from '#http/core/context.ts'
import { adminPage } from '#http/core/routes/admin-page.ts'
import { check, pathParameter, readQuery } from '#http/core/routes/input.ts'
import { readForm, readMultipart, seeOther } from '#http/core/routes/page.ts'
import { keyField } from '#http/core/routes/request-schemas.ts'
import { fileTypes } from '#http/core/routes/responses.ts'
import { breadcrumb, relativeTime, toSentence } from '#http/core/ui/admin-components.ts'
import { pageHead, headedView } from '#http/core/ui/admin-lists.ts'
import { defineAsset } from '#http/core/ui/assets/sources.ts'
import {
  alert,
  buttonLink,
  hiddenWithKey,
  paragraph,
  smallText,
  textLink,
  postForm,
  outlineLink,
} from '#http/core/ui/components.ts'
import { readColumnSelects } from '#http/core/ui/forms/columns.ts'
import { listChecked, type Content } from '#http/core/ui/forms/fields.ts'
import { attempt } from '#http/core/ui/forms/submission.ts'
import { readTableChoice } from '#http/core/ui/forms/table-choices.ts'
import { msg, t, tLink } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { choiceForms, consentFields } from './choices.ts'
import { membersHtml, tagForm } from './members.ts'
import { questionsForm, readAnswers } from './questions.ts'
import { reportHtml, titledTable } from './report.ts'

/** The script of the import page. */
export const importScript = defineAsset('import.js', new URL('./import.js', import.meta.url))

const path = '/admin/import'
const templatePath = `${path}/template`
/** The header of a list that a merchant fills in. */
const template = 'Name,SKU,Size,Color,Price,Stock,Status,Description\r\n'

function importHref(id: string): string {
  return `/admin/imports/${id}`
}

function fileForm(): Html {
  const hint = t(
    'Choose an export of products, stock, customers or redirects from Shopify, WooCommerce or Souk, or your own list as CSV or .xlsx. You can also drop it on this page.',
  )
  const restoreHint = t(
    'For an export of this shop: also undo what has changed in the shop since, except for the stock. Otherwise only the cells that you have edited apply.',
  )
  return html`<form
    method="post"
    action="${path}"
    enctype="multipart/form-data"
    class="box file import-form needs-write"
    data-one-file="${t('Import one file at a time.')}"
  >
    ${hiddenWithKey({ dryRun: 'true' })}
    <label class="drop"
      >${t('File')}
      <small>${hint}</small>
      <input type="file" name="file" required
    /></label>
    ${paragraph(tLink('For a list of your own, <a>download the template</a>, and fill in a row for each variant.', templatePath))}
    <label
      ><input type="checkbox" name="deleteVariants" value="true" />
      ${t('Delete variants that are not in the file')}
    </label>
    <small>${t('This affects only products for which the file has at least one variant.')}</small>
    <label><input type="checkbox" name="restore" value="true" /> ${t('Go back to this export')}</label>
    <small>${restoreHint}</small>
    <label
      ><input type="checkbox" name="copyImages" value="false" />
      ${t('Link to images instead of copying them')}</label
    >
    <small>${t('Linked images disappear when their host closes.')}</small>
    <button>${t('Preview import')}</button>
    <small>${t('You can review the changes before importing.')}</small>
  </form>`
}

/**
 * Renders the page for uploading a file of mailing list subscribers. The upload leads to the same preview
 * page as any other import.
 */
function subscribersView(): View {
  const title = t('Import subscribers')
  const body = html`${breadcrumb('/admin/subscribers', t('Mailing list'))} ${pageHead(title)}
    <form method="post" action="${path}" enctype="multipart/form-data" class="box needs-write">
      ${hiddenWithKey({ dryRun: 'true', kind: 'subscribers' })}
      <p>${t('An import sends no email, and whoever has unsubscribed stays so. You see a preview first.')}</p>
      <label>${t('CSV file or Excel workbook')} <input type="file" name="file" required /></label>
      ${consentFields({})}
      <button>${t('Preview import')}</button>
    </form>`
  return { title, body }
}

const importFields = importQuery.extend({ file: z.instanceof(File), key: keyField })
/**
 * The size limit of the upload request: the file size limit, plus room for the multipart boundaries and the
 * other form fields.
 */
const uploadSizeBytesMax = importFormSizeBytesMax + 8_192

/** The page title for each job state, as a pair: for a real import, and for a preview. */
const headlines = {
  reading: [msg('Reading file'), msg('Reading file')],
  changing: [msg('Importing'), msg('Preparing preview')],
  done: [msg('Import complete'), msg('Import preview')],
  failed: [msg('Import failed'), msg('Preview failed')],
} as const satisfies { [state in ImportJob['state']]: readonly [string, string] }

/** Returns whether a preview has stopped only to ask which of a workbook's sheets to read. */
function asksForSheet({ dryRun, state, columns }: ImportJob): boolean {
  return dryRun && state === 'failed' && columns?.sheets !== undefined && columns.titles.length === 0
}

function getHeadline(job: ImportJob): string {
  return asksForSheet(job) ? t('Choose a sheet') : t(headlines[job.state][job.dryRun ? 1 : 0])
}

/** The texts of a count, as a pair: for a real import, and for a preview. */
const countTexts = {
  products: [
    msg('{count, plural, one {# product} other {# products}} created'),
    msg('{count, plural, one {# product} other {# products}} to create'),
  ],
  customers: [
    msg('{count, plural, one {# customer} other {# customers}} created'),
    msg('{count, plural, one {# customer} other {# customers}} to create'),
  ],
  redirects: [
    msg('{count, plural, one {# redirect} other {# redirects}} created'),
    msg('{count, plural, one {# redirect} other {# redirects}} to create'),
  ],
  subscribers: [msg('{count, number} subscribed'), msg('{count, number} to subscribe')],
  unsubscribed: [msg('{count, number} unsubscribed'), msg('{count, number} to unsubscribe')],
  updated: [msg('{count, number} updated'), msg('{count, number} to update')],
  stock: [
    msg('stock of {count, plural, one {# variant} other {# variants}} set'),
    msg('stock of {count, plural, one {# variant} other {# variants}} to set'),
  ],
  deleted: [
    msg('{count, plural, one {# variant} other {# variants}} deleted'),
    msg('{count, plural, one {# variant} other {# variants}} to delete'),
  ],
} as const

/** The page's texts for imports of customers, redirects and subscribers. */
const listTexts = {
  customers: {
    confirm: msg('Import {count, plural, one {# customer} other {# customers}}'),
    list: msg('Customers'),
    caution: msg('Nobody gets an email. An import can’t be undone, except by erasing each customer.'),
  },
  redirects: {
    confirm: msg('Import {count, plural, one {# redirect} other {# redirects}}'),
    list: msg('Redirects'),
  },
  subscribers: {
    confirm: msg('Import this file'),
    list: msg('Mailing list'),
    caution: msg('You can’t undo unsubscribing. Only the people themselves can subscribe again.'),
  },
}

function countsHtml({ kind, created, updated, unchanged, rejectedLines, dryRun, answer }: ImportJob): Html {
  const describe = (name: keyof typeof countTexts, count: number | undefined) =>
    count !== undefined && t(countTexts[name][dryRun ? 1 : 0], { count })
  const { variantsKept, variantsDeleted, stockUpdated, redirectsCreated, translations = [] } = answer ?? {}
  const parts = [
    describe(kind ?? 'products', created),
    describe(kind === 'subscribers' ? 'unsubscribed' : 'updated', updated),
    t('{count, number} unchanged', { count: unchanged }),
    describe('redirects', redirectsCreated),
    ...translations.map((one) =>
      t('{count, plural, one {# translation} other {# translations}} into {locale}', one),
    ),
    describe('stock', stockUpdated),
    variantsKept &&
      t('{count, plural, one {# variant} other {# variants}} not in the file kept', { count: variantsKept }),
    describe('deleted', variantsDeleted),
    rejectedLines > 0 && t('{count, plural, one {# line} other {# lines}} skipped', { count: rejectedLines }),
  ]
  return paragraph(parts.filter(Boolean).join(' · '), 'counts')
}

/** Returns whether staff have yet to say which stock a location is. Until then, the report adds all of them up. */
function asksForLocation({ dryRun, answer }: ImportJob): boolean {
  return (
    dryRun && (answer?.questions ?? []).some((one) => one.answer === null && one.id.startsWith('location.'))
  )
}

function nextStepHtml(shop: AppContext, job: ImportJob): Html | '' {
  const { id, kind, dryRun, state, created, updated, rejectedLines, importedAs, previewedAs } = job
  if (previewedAs !== undefined)
    return paragraph(tLink('This file has a <a>newer preview</a>.', importHref(previewedAs)))
  if (state !== 'done') return ''
  if (!dryRun && kind) return paragraph(buttonLink(`/admin/${kind}`, t(listTexts[kind].list)))
  if (!dryRun) return paragraph(buttonLink(shop.hosts.homeHref, t('View shop')))
  if (importedAs !== undefined)
    return paragraph(tLink('This file has been <a>imported</a>.', importHref(importedAs)))
  if (asksForLocation(job))
    return paragraph(t('Answer first. The preview then shows what changes in each stock.'))
  if (hasOpenQuestion(job.answer))
    return paragraph(t('Answer first. Until then, the preview shows what the file’s values would change.'))
  const count = created + updated
  if (count === 0 && (job.answer?.redirectsCreated ?? job.answer?.translations) === undefined)
    return html`<p>${t('There is nothing to import.')} ${textLink(path, t('Choose another file'))}</p>`
  const label = kind
    ? t(listTexts[kind].confirm, { count })
    : t('Import {count, plural, one {# product} other {# products}}', { count })
  const caution = kind && kind !== 'redirects' ? smallText(t(listTexts[kind].caution)) : ''
  return postForm(
    importHref(id),
    html`<button>${label}</button> ${caution}
      ${rejectedLines !== 0 && smallText(t('Lines with errors will be skipped.'))}
      ${textLink(path, t('Choose another file'))}`,
    'confirm-form row',
  )
}

function describeProgress({ kind, read, products, done }: ImportJob): string {
  if (kind) return t('{count, plural, one {# line} other {# lines}} read', { count: read })
  if (products === 0) return t('{count, plural, one {# product} other {# products}} read', { count: read })
  return t('{done} of {count, plural, one {# product} other {# products}}', { done, count: products })
}

/**
 * Renders an import's status page. While the import runs, htmx polls it; without JavaScript, a link reloads
 * it.
 */
function jobView(shop: AppContext, job: ImportJob, message: Content = ''): View {
  const { id, state, products, done, answer, problem, endedAt } = job
  const title = getHeadline(job)
  const href = importHref(id)
  const polling =
    `hx-get="${href}" hx-trigger="every 1s" ` + 'hx-select="#import" hx-target="#import" hx-swap="outerHTML"'
  const amount = products === 0 ? '' : html`value="${done}" max="${products}"`
  const progress = html`<progress aria-label="${title}" ${amount}></progress>
    <p>${describeProgress(job)}</p>
    ${refreshLink(href)}`
  const body = html`<section id="import" data-state="${state}" ${endedAt === null && raw(polling)}>
    <h1>${title}</h1>
    ${message} ${endedAt === null && progress}
    ${alert(problem === null || asksForSheet(job) ? null : toSentence(problem.message))}
    ${job.dryRun && state === 'failed' ? '' : countsHtml(job)} ${membersHtml(shop, job)}
    ${nextStepHtml(shop, job)} ${questionsForm(job, href)} ${tagForm(shop, job, href)}
    ${choiceForms(job, href)} ${endedAt === null || job.dryRun || job.kind ? '' : imageCopyProgress()}
    ${answer !== null && !asksForLocation(job) && reportHtml(shop, answer, job.dryRun)}
    <p>${textLink('/admin/products', t('Products'))} · ${textLink(path, t('All imports'))}</p>
  </section>`
  return { title, body }
}

async function importsView(shop: AppContext, message: Content = ''): Promise<View> {
  const jobs = await getImportJobs(shop).newestFirst()
  const rows = jobs.map((job) => [
    html`${textLink(importHref(job.id), getHeadline(job))}
      <small>${job.by}, ${relativeTime(shop, job.startedAt)}</small>`,
    countsHtml(job),
  ])
  const parts = [message, fileForm(), titledTable(t('Recent imports'), 'list', [], rows)]
  return { ...headedView(t('Import'), parts), scripts: [importScript] }
}

/**
 * Adds the "Import subscribers" button to the mailing list's page. It requires `catalog:write`, because the
 * upload route shared by all imports does.
 */
export const importSubscribersButton = subscriberActions.fill({
  permission: 'catalog:write',
  render: () => outlineLink('/admin/subscribers/import', t('Import subscribers')),
})

/** The admin pages for catalog import (upload, preview, confirm) and export. */
export const importPages = [
  adminPage('catalog:read').get(path, ({ shop }) => importsView(shop)),
  adminPage('catalog:read').get(templatePath, ({ shop, context }) =>
    shop.responses.download(context, 'products.csv', [Buffer.from(template)], {
      'Content-Type': fileTypes.csv,
    }),
  ),
  adminPage('customers:write').get('/admin/subscribers/import', subscribersView),
  adminPage('catalog:write').post(path, { uploadSizeBytesMax }, async ({ shop, context, staff }) => {
    const receive = async () => {
      const { file, ...fields } = check(
        importFields,
        Object.fromEntries(await readMultipart(context)),
        'form',
      )
      const type = /\.(jsonl|ndjson)$/i.test(file.name) ? 'application/jsonl' : 'text/csv'
      const options = { ...fields, type, by: staff.name, role: staff.role, retain: true } as const
      return await receiveImport(shop, [await file.bytes()], options)
    }
    const start = async () => seeOther(shop, importHref((await getImportJobs(shop).start(receive)).id))
    return await attempt(start, (message) => importsView(shop, message))
  }),
  adminPage('catalog:read').get('/admin/imports/:id', async (visit) => {
    const { shop, context, staff } = visit
    const job = toVisibleJob(await getImportJobs(shop).get(pathParameter(context, 'id')), staff)
    return jobView(shop, job, await keepNotice(visit, job.answer?.textEdits, job.by))
  }),
  adminPage('catalog:write').post('/admin/imports/:id', async ({ shop, context, staff }) => {
    const preview = pathParameter(context, 'id')
    const jobs = getImportJobs(shop)
    const form = await readForm(context)
    const metafields = 'metafields' in form ? listChecked(form, 'metafield.').join() : undefined
    const { kind, language, consent, wording, sheet, tag, group } = form
    const columns = kind === undefined ? undefined : readColumnSelects(form)
    const chosen = { kind, columns, language, metafields, consent, wording, ...readTableChoice(form) }
    const answers = readAnswers(form)
    const isConfirmed = (kind ?? sheet ?? answers ?? group) === undefined
    const choice = isConfirmed
      ? undefined
      : check(columnChoiceSchema, { ...chosen, answers, tag, group }, 'form')

    const start = async () => {
      if (isConfirmed && hasOpenQuestion((await jobs.get(preview)).answer))
        throw invalidRequest('answer the questions before you import the file')
      return seeOther(shop, importHref(await jobs.importPreviewed(preview, staff, choice)))
    }
    const expired = alert(t('This preview has expired. No changes were made. Upload the file again.'))
    return await attempt(start, async (message, { code }) => {
      if (code === 'not-found') return await importsView(shop, expired)
      if (code === 'outcome-unknown') return await importsView(shop, message)
      return jobView(shop, await jobs.get(preview), message)
    })
  }),
  adminPage('catalog:read').get('/admin/export', (visit) =>
    exportCatalog(visit, readQuery(visit.context, catalogExportQuery)),
  ),
]
