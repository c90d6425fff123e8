/** The types of inputs. Each is required unless it is made `optional()`. */

import { randomUUID } from 'node:crypto'
import type { AppContext } from '#http/core/context.ts'
import { emailField } from '#http/core/routes/request-schemas.ts'
import { hidden } from '#http/core/ui/components.ts'
import { getAdminLanguage, t } from '#http/core/ui/i18n/admin.ts'
import { markdownToHtml, tooComplex } from '#http/core/ui/markdown.ts'
import { readDay } from '#http/core/values/dates.ts'
import { readWeight } from '#http/core/values/measures.ts'
import { isRefusal, refuseSign, type Refusal } from '#http/core/values/numbers.ts'
import { readQuantity } from '#http/core/values/quantities.ts'
import { readPercent } from '#http/core/values/rates.ts'
import { percentSchema } from '#util/money.ts'
import {
  checkbox,
  field,
  radios,
  type Choice,
  type Content,
  type Field,
  richTextHint,
  type FormState,
} from './fields.ts'
import {
  Input,
  Invalid,
  type Inputs,
  type InputFields,
  type InputValues,
  formatInputs,
  parseInputs,
  renderInputs,
} from './input.ts'
import {
  describeRefusal,
  formatAmount,
  formatDecimal,
  getAmountFormat,
  readTypedAmount,
  toWritten,
  type AmountFormat,
  type AmountRange,
} from './numbers.ts'

/** How an input looks, and what it says about invalid text. */
export type InputOptions = Partial<Omit<Field, 'label' | 'isOptional'>> & {
  /** The error for an empty input. */
  readonly missing?: string
  /** Replaces the default errors for any other text that can't be parsed. */
  readonly invalid?: string
  /** Keeps the white space around the text. */
  readonly isVerbatim?: boolean
  /** Matches the paths of additional server-side field errors to show at this input. */
  readonly errorPath?: RegExp
}

function control<Value>(
  label: string,
  options: InputOptions,
  parse: (text: string) => Value | Invalid,
  format: (value: Value) => string = String,
): Input<Value> {
  const { missing = t('Fill in this field.'), invalid, lengthMax = Infinity, isVerbatim = false } = options
  return new Input<Value>({
    ...options,
    format: (value, name) => ({ [name]: value === null ? '' : format(value) }),
    parse: (typed, name) => {
      const text = (isVerbatim ? typed[name] : typed[name]?.trim()) ?? ''
      // Treat text that is only white space as missing, except in a password.
      if ((options.type === 'password' ? text : text.trim()) === '') return new Invalid(missing)
      const value =
        text.length > lengthMax
          ? new Invalid(t('Enter at most {max} characters.', { max: lengthMax }))
          : parse(text)
      return value instanceof Invalid && invalid !== undefined ? new Invalid(invalid) : value
    },
    render: (form, name) => field(form, { ...options, name, label, isOptional: form.isOptional ?? false }),
  })
}

/**
 * The options of numeric fields. They use `type="text"`, because `type="number"` follows the browser's locale
 * instead of the shop's.
 */
const numeric = { lengthMax: 20, inputMode: 'decimal' } as const

/**
 * Creates the usual kinds of inputs. Numbers are shown and parsed in the shop's locale, and money in the
 * shop's currency.
 */
export class InputTypes {
  readonly #format: AmountFormat

  constructor(format: AmountFormat) {
    this.#format = format
  }

  /**
   * An input for trimmed text. With the option `choices` it is rendered as a select, but the caller must
   * check that the value is one of the choices.
   */
  text(label: string, options: InputOptions = {}): Input<string> {
    return control(label, options, String)
  }

  /**
   * HTML, which may be typed as Markdown, and may be empty. If the text is not edited, the `stored` HTML is
   * returned unchanged.
   */
  richText(label: string, stored: string | undefined, options: InputOptions = {}): Input<string> {
    const parse = (text: string) => markdownToHtml(text, stored) ?? new Invalid(t(tooComplex))
    const textarea = { rows: 5, hint: t(richTextHint), isRich: true, isVerbatim: true }
    return control(label, { ...textarea, ...options }, parse).default('')
  }

  /** An email address, in the form in which it is stored. */
  email(label: string, options: InputOptions = {}): Input<string> {
    const parse = (text: string) =>
      emailField.safeParse(text).data ?? new Invalid(t('Enter a valid email address.'))
    return control(label, { type: 'email', lengthMax: 254, ...options }, parse)
  }

  /** A day, such as `2027-01-31`. */
  day(label: string, options: InputOptions = {}): Input<string> {
    const parse = (text: string) => readDay(text) ?? new Invalid(t('Enter a date, such as 2027-01-31.'))
    return control(label, { type: 'date', ...options }, parse)
  }

  /** A weight of at most `max` grams. It is shown in kilograms, and may be typed with any unit. */
  weight(label: string, max: number, options: InputOptions = {}): Input<number> {
    const { locale } = this.#format
    const format = (grams: number): string => formatDecimal(String(grams / 1_000), locale)
    const parse = (text: string): number | Invalid => {
      const grams = readWeight(toWritten(text, locale), 'kg')
      if (isRefusal(grams))
        return new Invalid(describeRefusal(grams, text, locale, t('Enter a weight, such as 2 kg or 250 g.')))
      return grams > max ? new Invalid(t('Must be at most {max}.', { max: `${format(max)} kg` })) : grams
    }
    return this.#number(label, options, parse, format)
  }

  /** A whole number from `min` through `max`. */
  integer(label: string, min: number, max: number, options: InputOptions = {}): Input<number> {
    const { locale } = this.#format
    const parse = (text: string): number | Invalid => {
      const refuse = (refusal: Refusal): Invalid => {
        const isFraction = refusal.refused === 'decimals'
        const expected = isFraction
          ? t('Enter a whole number.')
          : t('Enter a number, without a unit or symbol.')
        return new Invalid(describeRefusal(refusal, text, locale, expected))
      }
      const read = readQuantity(toWritten(text, locale), false)
      if (isRefusal(read)) return refuse(read)
      const signRefusal = refuseSign(read)
      if (signRefusal !== undefined) return refuse(signRefusal)
      if (read.quantity > max)
        return new Invalid(t('Must be at most {max}.', { max: max.toLocaleString(getAdminLanguage()) }))
      return read.quantity < min
        ? new Invalid(t('Must be at least {min}.', { min: String(min) }))
        : read.quantity
    }
    return this.#number(label, { inputMode: 'numeric', ...options }, parse, String)
  }

  /** An amount of money, parsed to minor units. The currency code is appended to the label. */
  money(label: string, options: InputOptions & AmountRange = {}): Input<number> {
    const { code, locale, digits } = this.#format
    const parse = (text: string): number | Invalid => {
      const amount = readTypedAmount(text, this.#format, options)
      return typeof amount === 'number' ? amount : new Invalid(amount)
    }
    return this.#number(`${label} (${code})`, options, parse, (amount) =>
      formatAmount(amount, locale, digits),
    )
  }

  /** A percentage as decimal text, such as `8.875`. */
  percent(label: string, options: InputOptions = {}): Input<string> {
    const missing = t('Enter a percentage from 0 to 100, with at most four decimal places.')
    const parse = (text: string): string | Invalid => {
      const read = readPercent({ text })
      return isRefusal(read) || !percentSchema.safeParse(read.percent).success
        ? new Invalid(missing)
        : read.percent
    }
    return control<string>(`${label} (%)`, { ...numeric, missing, ...options }, parse, (percent) =>
      formatDecimal(percent, this.#format.locale),
    )
  }

  /** One of `choices`, as a select. */
  select<const Value extends string>(
    label: string,
    choices: readonly Choice<Value, Content>[],
    options: InputOptions = {},
  ) {
    const { missing = t('Choose an option.') } = options
    const parse = (text: string) => choices.find(([value]) => value === text)?.[0] ?? new Invalid(missing)
    return control<Value>(label, { ...options, missing, choices }, parse)
  }

  /** One of `choices`, as radio buttons. */
  radios<const Value extends string>(
    label: string,
    choices: readonly Choice<Value, Content>[],
    options: InputOptions = {},
  ) {
    return this.select(label, choices, options).with({
      render: (form, name) => radios(form, name, label, choices),
    })
  }

  /** Whether a box is checked. */
  checkbox(label: string, options: Pick<InputOptions, 'name' | 'hint'> = {}): Input<boolean> {
    return new Input<boolean>({
      name: options.name,
      format: (isChecked, name) => (isChecked ? { [name]: 'on' } : {}),
      parse: (typed, name) => Boolean(typed[name]),
      render: (form, name) => checkbox(form, name, label, options.hint),
    })
  }

  /** A hidden field. The caller must validate its text. */
  hidden(): Input<string> {
    return new Input<string>({
      parts: {},
      format: (value, name) => ({ [name]: value }),
      parse: (typed, name) => typed[name] ?? '',
      render: ({ typed }, name) => hidden({ [name]: typed[name] }),
    })
  }

  /**
   * A hidden idempotency key. It is random, and stays the same when the form is shown again with an error.
   * The caller must validate it.
   */
  idempotencyKey(): Input<string> {
    return this.hidden().with({
      render: ({ typed }, name) => hidden({ [name]: typed[name] ?? randomUUID() }),
    })
  }

  /** A value without a control, such as the name of a record that can't be renamed. */
  fixed<const Value>(value: Value): Input<Value> {
    return new Input<Value>({ parts: {}, format: () => ({}), parse: () => value, render: () => '' })
  }

  /** An object with one input per field. The names of controls must be unique in the whole form. */
  group<Of extends Inputs>(
    parts: Of,
    layout: (fields: InputFields<Of>, form: FormState) => Content = Object.values,
  ): Input<InputValues<Of>> {
    return new Input<InputValues<Of>>({
      parts,
      format: (values) => formatInputs(parts, values),
      parse: (typed) => parseInputs(parts, typed),
      render: (form) => layout(renderInputs(parts, form), form),
    })
  }

  #number(
    label: string,
    options: InputOptions,
    parse: (text: string) => number | Invalid,
    format: (value: number) => string,
  ): Input<number> {
    return control(label, { ...numeric, missing: t('Enter a number.'), ...options }, parse, format)
  }
}

/** Returns the input types for the shop's current locale and currency. */
export function createInputs(shop: Pick<AppContext, 'node' | 'i18n'>): InputTypes {
  return new InputTypes(getAmountFormat(shop))
}
