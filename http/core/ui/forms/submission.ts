/** Reads a submitted form, and explains why it was not saved. */

import type { Context } from 'hono'
import { SoukError, isSoukError } from '../../../../node/util/errors.ts'
import { invalidRequest, type FieldError } from '../../../../node/util/field-errors.ts'
import { isCleanText } from '../../../../node/util/ids.ts'
import { contentType } from '../../routes/input.ts'
import { readForm, readMultipart, type PageResult } from '../../routes/page.ts'
import { problemKinds } from '../../routes/problems.ts'
import { describeError, capitalize } from '../admin-components.ts'
import { alert } from '../components.ts'
import type { Html, View } from '../layouts/layout.ts'
import { type Content, type FormValues, type Errors, hasErrors } from './fields.ts'
import { type Inputs, listInputs, findControl } from './input.ts'

/** Returns whether a form with these inputs must be sent as `multipart/form-data`. */
export function hasUploads(inputs: Inputs): boolean {
  return Object.values(inputs).some(({ definition }) => definition.upload !== undefined)
}

/**
 * Reads a form's text, and passes each attached file to its input. The errors are those of rejected files.
 * @throws `unsupported-type`, `too-large` or `invalid-request`
 */
export async function readSubmission(
  context: Context,
  inputs: Inputs,
): Promise<{ typed: FormValues; errors: Errors }> {
  if (contentType(context) !== 'multipart/form-data') return { typed: await readForm(context), errors: {} }
  const form = await readMultipart(context)
  const texts = [...form].filter((entry): entry is [string, string] => typeof entry[1] === 'string')
  if (!texts.every(([, text]) => isCleanText(text)))
    throw invalidRequest('the form contains invalid characters')
  const typed = Object.fromEntries(texts.map(([name, text]) => [name, text.replaceAll('\r\n', '\n')]))
  const errors: { [name: string]: string } = {}
  for (const { input, name } of listInputs(inputs)) {
    const file = form.get(name)
    // An empty file input submits one nameless, empty file.
    if (!(file instanceof File) || (file.size === 0 && file.name === '')) continue
    try {
      Object.assign(typed, await input.definition.upload?.(file))
    } catch (error) {
      errors[name] = describeError(error)
    }
  }
  return { typed, errors }
}

/** The message above a form whose errors are all at its fields. */
export const correctFields = 'Not saved. Correct the marked fields.'

/** Assigns the field errors of a failed save to their controls. The message has the first that belongs to none. */
export function assignErrors(inputs: Inputs, error: SoukError): { errors: Errors; message: Content } {
  const errors: { [name: string]: string } = {}
  let reason: string | undefined
  for (const { path, message } of (error.data['errors'] ?? []) as FieldError[]) {
    const name = findControl(inputs, path)
    if (name === undefined) reason ??= `Not saved. ${capitalize(message)}.`
    else errors[name] ??= `${capitalize(message)}.`
  }
  return { errors, message: alert(reason ?? (hasErrors(errors) ? correctFields : describeError(error))) }
}

/** Tells staff that their form is older than its `subject`, such as "this product". */
export function describeConflict(subject: string, isGone = false): string {
  return `Someone else changed ${isGone ? 'or deleted ' : ''}${subject} while you were editing.`
}

/**
 * Runs an action. If it fails with a SoukError, returns the page that `show` renders around the reason, with the error's
 * HTTP status.
 */
export async function attempt(
  action: () => PageResult,
  show: (message: Html | '', error: SoukError) => View | Promise<View>,
): Promise<View | Response> {
  try {
    return await action()
  } catch (error) {
    if (!isSoukError(error) || error.code === 'internal') throw error
    return { ...(await show(alert(describeError(error)), error)), status: problemKinds[error.code].status }
  }
}
