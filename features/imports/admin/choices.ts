/** The forms in which staff say how to read a file. Each previews the file again. */

import { html } from 'hono/html'
import { fileKinds } from '#features/imports/kinds.ts'
import type { ColumnChoice, ImportJob } from '#features/imports/schemas.ts'
import { wordingLengthMax } from '#features/subscribers/node/subscriber.ts'
import { asksForChoice } from '#http/core/csv/choices.ts'
import { toSentence } from '#http/core/ui/admin-components.ts'
import { hidden, paragraph, secondaryButton, smallText, postForm } from '#http/core/ui/components.ts'
import { columnSelects } from '#http/core/ui/forms/columns.ts'
import { disclosure, field, section, type Choice } from '#http/core/ui/forms/fields.ts'
import { tableChoiceSelects } from '#http/core/ui/forms/table-choices.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'

type Columns = NonNullable<ImportJob['columns']>

/**
 * Renders the fields that ask whether and how the people in a subscriber file consented to emails. No answer
 * is preselected.
 */
export function consentFields({ consent, wording = '' }: Pick<ColumnChoice, 'consent' | 'wording'>): Html {
  const choices: Choice[] = [
    ['', t('Choose…')],
    ['agreed', t('Only people who agreed')],
    ['left', t('Only people who left')],
    ['by-column', t('It depends on a column')],
  ]
  const form = { typed: { consent: consent ?? '', wording } }
  return html`${field(form, { name: 'consent', label: t('Who is in this file?'), choices })}
  ${field(form, {
    name: 'wording',
    label: t('How they agreed'),
    hint: t('Stored with each address, such as “Form in our old shop, confirmed by email”.'),
    lengthMax: wordingLengthMax,
    isOptional: true,
  })}`
}

/** Renders the field in which staff enter the main language of a multilingual export. */
function languageField({ language = '' }: Pick<ColumnChoice, 'language'>): Html {
  const hint = t(
    'If the file has several languages, but not your shop’s, enter the code of one, such as “en”.',
  )

  return field(
    { typed: { language } },
    { name: 'language', label: t('Language to import'), hint, isOptional: true },
  )
}

/**
 * Renders a checkbox for each metafield column of a file. The checkboxes belong to the form that chooses
 * columns.
 */
function metafieldSection({ metafields }: Columns): Html | '' {
  if (metafields === undefined) return ''
  const boxes = metafields.map(
    ({ id, name, isChosen }) =>
      html`<label class="check">
        <input type="checkbox" form="columns" name="metafield.${id}" ${isChosen && 'checked'} />
        <span>${name} ${smallText(id, 'subline')}</span></label
      >`,
  )
  const content = html`<div class="metafields">${boxes}</div>
    <input type="hidden" form="columns" name="metafields" />
    <button form="columns" class="secondary outline needs-write">${t('Update preview')}</button>`
  return section(
    t('Attributes'),
    content,
    t('The checked columns become attributes, which shoppers see. Leave internal data unchecked.'),
  )
}

/** Renders the choice of a sheet. It has its own form, because another sheet has other columns. */
function sheetForm({ sheets, sheet = '', kind, consent, wording }: Columns, action: string): Html | '' {
  if (sheets === undefined) return ''
  const choices = sheets.map((name): Choice => [name, name])
  const form = postForm(
    action,
    html`${kind === 'subscribers' && hidden({ kind, consent, wording })}
    ${field({ typed: { sheet } }, { name: 'sheet', label: t('Sheet'), choices })}
    ${secondaryButton(t('Preview this sheet'))}`,
    'kind-form needs-write',
  )
  return html`<div class="box">${form}</div>`
}

/** Renders the forms that preview a file again: another sheet, another kind, or other columns and formats. */
export function choiceForms(job: ImportJob, action: string): Html | '' {
  const { state, dryRun, endedAt, columns, importedAs, previewedAs, answer } = job
  if (!dryRun || endedAt === null || columns === undefined || (importedAs ?? previewedAs)) return ''
  if (columns.titles.length === 0) return sheetForm(columns, action)
  const { kind, sheet, encoding, decimalMark, dateOrder } = columns
  const choices = Object.entries(fileKinds).map(([name, { label }]) => [name, t(label)] as const)
  const messages = [
    ...(answer?.rejected ?? []).map(({ reason }) => reason),
    ...(answer?.warnings ?? []).map((warning) => warning.message),
  ]
  const question = messages.find(asksForChoice)
  const kindForm = postForm(
    action,
    html`${hidden({ sheet, encoding, decimalMark, dateOrder })}
    ${field({ typed: { kind } }, { name: 'kind', label: t('The file has'), choices })}
    ${secondaryButton(t('Change kind'))}`,
    'kind-form needs-write',
  )
  const update = secondaryButton(t('Update preview'))
  const forms = html`${kindForm}
    <form method="post" action="${action}" id="columns" class="columns-form needs-write">
      ${hidden({ kind, sheet })} ${kind === 'subscribers' && consentFields(columns)}
      ${kind === 'woocommerce' && [languageField(columns), update]}
      ${question && paragraph(toSentence(question))} ${tableChoiceSelects(columns)}
      ${question && paragraph(update)} ${columnSelects(fileKinds[kind].fields, columns)} ${update}
    </form>`
  return html`${sheetForm(columns, action)} ${metafieldSection(columns)}
    <div class="box">
      ${disclosure(t('Choose columns'), forms, state === 'failed' || question !== undefined)}
    </div>`
}
