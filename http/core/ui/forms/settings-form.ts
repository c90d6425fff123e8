/** Reads, renders and submits the forms of checkout settings and discounts, with each error at its field. */

import { html, raw } from 'hono/html'
import { isSoukError } from '../../../../node/util/errors.ts'
import type { FieldError } from '../../../../node/util/field-errors.ts'
import { normalizePercent, percentSchema, priceAmountMax } from '../../../../node/util/money.ts'
import type { AppContext } from '../../context.ts'
import { problemKinds } from '../../routes/problems.ts'
import { capitalize, describeError } from '../admin-components.ts'
import { alert } from '../components.ts'
import { parsePrice } from '../i18n/price.ts'
import type { Html, View } from '../layouts/layout.ts'
import {
  field,
  hasErrors,
  type Errors,
  type Field,
  type FormState,
  type FormValues,
  type Choice,
} from './fields.ts'
import { formatAmount, readDecimal } from './numbers.ts'

/** A form's values and errors, and the message above it. */
export type SettingsForm = FormState & { readonly message: Html | '' }

/** Returns a form that has not been submitted. */
export function createForm(typed: FormValues, message: Html | '' = ''): SettingsForm {
  return { typed, optional: '(optional)', message }
}

/** Converts a typed percentage to decimal text. Either mark is the decimal mark, because no percentage has thousands. */
export function readPercent(typed: string): string {
  return normalizePercent(typed.replace(/\s?%$/, '').replace(',', '.').replace(/^\./, '0.'))
}

/** Reads the inputs of a submitted form, and collects their errors. An empty or invalid input is null. */
export class FormReader {
  readonly typed: FormValues
  readonly errors: { [name: string]: string } = {}
  readonly #shop: AppContext

  constructor(shop: AppContext, typed: FormValues) {
    this.#shop = shop
    this.typed = typed
  }

  /** Records the first error of an input. */
  fail(name: string, message: string): null {
    this.errors[name] ??= message
    return null
  }

  isChecked(name: string): boolean {
    return this.typed[name] !== undefined
  }

  /** Returns the trimmed text. With `ifEmpty`, the input is required, and that is its error. */
  text(name: string, ifEmpty?: string): string | null {
    const text = this.typed[name]?.trim() ?? ''
    if (text !== '') return text
    return ifEmpty === undefined ? null : this.fail(name, ifEmpty)
  }

  /** Returns a decimal number in units of 10^-`digits`. */
  decimal(name: string, digits: number, max: number, ifEmpty?: string): number | null {
    const text = this.text(name, ifEmpty)
    if (text === null) return null
    const decimal = readDecimal(text, this.#shop.i18n.locale)
    if (/^[-−]/.test(decimal)) return this.fail(name, 'Must not be negative.')
    if (!/^\d+(?:\.\d*)?$/.test(decimal)) return this.fail(name, 'Enter a number, without a unit or symbol.')
    if (Number(decimal) * 10 ** digits > max) return this.fail(name, `Must be at most ${max / 10 ** digits}.`)
    const value = parsePrice(decimal, digits)
    if (typeof value === 'number') return value
    return this.fail(name, digits === 0 ? 'Enter a whole number.' : `Enter at most ${digits} decimal places.`)
  }

  /** Returns an amount of money in minor units. */
  amount(name: string, ifEmpty?: string): number | null {
    return this.decimal(name, this.#shop.node.catalog.currency().digits, priceAmountMax, ifEmpty)
  }

  integer(name: string, min: number, max: number, ifEmpty?: string): number | null {
    const value = this.decimal(name, 0, max, ifEmpty)
    return value !== null && value < min ? this.fail(name, `Must be at least ${min}.`) : value
  }

  percent(name: string): string | null {
    const percent = readPercent(this.text(name) ?? '')
    if (percentSchema.safeParse(percent).success) return percent
    return this.fail(name, 'Enter a percentage from 0 to 100, with at most four decimal places.')
  }
}

/** Formats minor units for the value of an input. Null is empty. */
export function toAmountInput({ i18n, node }: AppContext, amount: number | null): string {
  return amount === null ? '' : formatAmount(amount, i18n.locale, node.catalog.currency().digits)
}

/** Formats minor units for a list. */
export function formatMoney({ i18n, node }: AppContext, amount: number): string {
  return i18n.money(amount, node.catalog.currency().code)
}

/** Renders an input for a number. It is a text input, because a number input follows the browser's locale. */
export function numberField(form: FormState, spec: Omit<Field, 'lengthMax'>): Html {
  return field(form, { lengthMax: 20, inputMode: 'decimal', ...spec })
}

/** Renders a select. */
export function selectField(
  form: FormState,
  spec: Omit<Field, 'lengthMax'>,
  choices: readonly Choice[],
): Html {
  const chosen = form.typed[spec.name]
  const options = choices.map(
    ([value, label]) =>
      html`<option value="${value}" ${raw(value === chosen ? 'selected' : '')}>${label}</option>`,
  )
  return field(form, { lengthMax: 100, options: html`${options}`, ...spec })
}

/** Renders a "Delete" button that asks for confirmation. */
export function deleteButton(action: string, what: string, consequence: string, fields: Html[] = []): Html {
  return html`<div class="toolbar">
    <details class="confirm">
      <summary role="button" class="secondary outline">Delete</summary>
      <form method="post" action="${action}">
        ${fields}
        <p>${consequence}</p>
        <button class="secondary">Yes, delete ${what}</button>
      </form>
    </details>
  </div>`
}

type Submission = {
  /** Runs only if every input could be read. */
  readonly save: () => Promise<Response>
  /** Returns the input that the path of a field error belongs to, if any. */
  readonly toInput: (path: string) => string | undefined
  readonly view: (form: SettingsForm) => View
  /** Renders the form after somebody else has changed what it edits. */
  readonly staleView?: (form: SettingsForm) => View
}

/** Saves a form, or renders it again with what was typed and why nothing was saved. */
export async function submit(
  reader: FormReader,
  { save, toInput, view, staleView }: Submission,
): Promise<View | Response> {
  const form = createForm(reader.typed)
  const reject = (errors: Errors, reason: string, status: number): View => ({
    ...view({ ...form, errors, message: alert(reason) }),
    status,
  })
  const correct = 'Not saved. Correct the marked fields.'
  if (hasErrors(reader.errors)) return reject(reader.errors, correct, 400)
  try {
    return await save()
  } catch (error) {
    if (!isSoukError(error) || error.code === 'internal') throw error
    const { status } = problemKinds[error.code]
    if (error.code === 'precondition-failed' && staleView !== undefined) return { ...staleView(form), status }
    let reason: string | undefined
    for (const { path, message } of (error.data['errors'] ?? []) as FieldError[]) {
      const name = toInput(path)
      if (name === undefined) reason ??= `Not saved. ${capitalize(message)}.`
      else reader.fail(name, `${capitalize(message)}.`)
    }
    return reject(
      reader.errors,
      reason ?? (hasErrors(reader.errors) ? correct : describeError(error)),
      status,
    )
  }
}
