/** Reads a submitted form, and explains why it was not saved. */

import type { Context } from 'hono'
import type { AppRequest } from '#http/core/context.ts'
import { contentType } from '#http/core/routes/input.ts'
import { readForm, readMultipart, seeOther } from '#http/core/routes/page.ts'
import { problemKinds } from '#http/core/routes/problems.ts'
import { describeError, toSentence } from '#http/core/ui/admin-components.ts'
import { alert } from '#http/core/ui/components.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { SoukError, isSoukError, rethrowUnexpected } from '#util/errors.ts'
import { getFieldErrors, invalidRequest } from '#util/field-errors.ts'
import { isCleanText } from '#util/ids.ts'
import { type Errors, hasErrors } from './fields.ts'
import { type Inputs, listInputs, findControl } from './input.ts'

/** Lists the inputs that take a file, also those within groups. */
export function listUploads(inputs: Inputs): ReturnType<typeof listInputs> {
  return listInputs(inputs).flatMap((entry) => {
    const { definition } = entry.input
    return definition.upload === undefined ? listUploads(definition.parts ?? {}) : entry
  })
}

/** Reads the text and the attached files of a form in either encoding. Throws like `readForm`. */
export async function readFormWithFiles(context: Context) {
  const files: { name: string; file: File }[] = []
  if (contentType(context) !== 'multipart/form-data') return { typed: await readForm(context), files }
  const texts: [string, string][] = []
  for (const [name, value] of await readMultipart(context)) {
    if (typeof value === 'string') texts.push([name, value.replaceAll('\r\n', '\n')])
    // Skip a file input with no file chosen, which browsers submit as an empty file without a name.
    else if (value.size > 0 || value.name !== '') files.push({ name, file: value })
  }
  if (!texts.every(([, text]) => isCleanText(text)))
    throw invalidRequest('the form contains invalid characters')
  return { typed: Object.fromEntries(texts), files }
}

/**
 * Reads a form, and passes each attached file to its input. The returned `errors` and `status` describe the
 * files that were rejected.
 */
export async function readInputs(context: Context, inputs: Inputs) {
  const { typed, files } = await readFormWithFiles(context)
  const errors: { [name: string]: string } = {}
  let status: number | undefined
  for (const { input, name } of listUploads(inputs)) {
    const file = files.find((file) => file.name === name)?.file
    if (file === undefined) continue
    try {
      Object.assign(typed, await input.definition.upload?.(file))
    } catch (error) {
      rethrowUnexpected(error)
      errors[name] = describeError(error)
      status ??= problemKinds[error.code].status
    }
  }
  return { typed, errors, status }
}

/** The message above a form whose errors are all shown at their fields. */
export const correctFields = msg('Not saved. Correct the marked fields.')

/**
 * Assigns the field errors of a failed save to their controls. The message above the form shows the first
 * error that matches no control.
 */
export function assignErrors(inputs: Inputs, error: SoukError): { errors: Errors; message: Html | '' } {
  const errors: { [name: string]: string } = {}
  let reason: string | undefined
  for (const { path, message } of getFieldErrors(error)) {
    const name = findControl(inputs, path)
    if (name === undefined) reason ??= `${t('Not saved.')} ${toSentence(message)}`
    else errors[name] ??= toSentence(message)
  }
  return { errors, message: alert(reason ?? (hasErrors(errors) ? t(correctFields) : describeError(error))) }
}

/**
 * Runs an action. If it fails with a SoukError, it passes the error message to `show`, and returns that page
 * with the error's HTTP status.
 */
export async function attempt<Result>(
  action: () => Result | Promise<Result>,
  show: (message: Html | '', error: SoukError) => View | Promise<View>,
): Promise<Result | View> {
  try {
    return await action()
  } catch (error) {
    if (!isSoukError(error) || error.code === 'internal') throw error
    return { ...(await show(alert(describeError(error)), error)), status: problemKinds[error.code].status }
  }
}

/** The result of a form's action. A string is the path to which the browser is redirected. */
export type Outcome = string | View | Response

/** Like `attempt`, but `action` may return the path of the next page, and `show` gets the visit too. */
export async function runAction<Request extends AppRequest>(
  visit: Request,
  action: () => Promise<Outcome>,
  show: (visit: Request, message: Html | '', error: SoukError) => View | Promise<View>,
): Promise<View | Response> {
  const outcome = await attempt(action, (message, error) => show(visit, message, error))
  return typeof outcome === 'string' ? seeOther(visit.shop, outcome) : outcome
}

/** @throws `too-large` if the uploaded `file` exceeds `sizeBytesMax` */
export function requireSmall(file: File, sizeBytesMax: number): void {
  if (file.size > sizeBytesMax)
    throw new SoukError('too-large', t('the file is larger than {size} kB', { size: sizeBytesMax / 1024 }))
}
