/** The form in which staff answer the questions of a preview. It previews the file again. */

import { html } from 'hono/html'
import { formatAnswers } from '#features/imports/questions.ts'
import type { ImportJob } from '#features/imports/schemas.ts'
import { postForm } from '#http/core/ui/components.ts'
import { radios, type Choice } from '#http/core/ui/forms/fields.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import { translateMessage } from '#http/core/ui/i18n/errors.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { subjectsHtml } from './report.ts'

const prefix = 'answer.'

/** Renders the questions of a file's newest preview. No answer is preselected. */
export function questionsForm({ answer, importedAs, previewedAs }: ImportJob, action: string): Html | '' {
  if (answer?.questions === undefined || (importedAs ?? previewedAs) !== undefined) return ''
  const groups = answer.questions.map((question) => {
    const name = prefix + question.id
    const choices = question.choices.map(({ id, label }): Choice => [id, translateMessage(label)])
    const form = { typed: { [name]: question.answer ?? '' } }
    return html`${radios(form, name, translateMessage(question.text), choices)}
    ${subjectsHtml(question, true)}`
  })
  const form = postForm(action, html`${groups} <button>${t('Update preview')}</button>`, 'needs-write')
  return html`<div class="box questions">${form}</div>`
}

/** Returns the answers in a submitted form, or undefined if it has none. */
export function readAnswers(form: Readonly<Record<string, string>>): string | undefined {
  const given = Object.entries(form).filter(([name]) => name.startsWith(prefix))
  return formatAnswers(given.map(([name, answer]) => [name.slice(prefix.length), answer])) || undefined
}
