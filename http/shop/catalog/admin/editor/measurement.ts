/** A variant's measurement as two inputs of the product form, such as `250 g` and `1 kg`. */

import type { z } from 'zod'
import { toSentence } from '#http/core/ui/admin-components.ts'
import { formatDecimal, readDecimal } from '#http/core/ui/forms/numbers.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import { formatUnit, parseUnit } from '#http/shop/catalog/unit-price.ts'
import {
  measurementSchema,
  toMeasurement,
  unitNames,
  type Measure,
  type Measurement,
  type Unit,
} from '#node/shop/catalog/unit-price.ts'
import { getIssueMessage } from '#util/message.ts'

type Inputs = { readonly quantity: string; readonly reference: string }
type InputError = { readonly input: keyof Inputs; readonly message: string }

/** Longer input is not parsed. */
const inputLengthMax = 40
const unitList = unitNames.map(formatUnit).join(', ')

/** The error messages of `measurementSchema`, as full sentences marked for translation. */
const problems: readonly string[] = [
  msg('This must be from 0.001 to 1,000,000, with at most three decimals.'),
  msg('This must be a whole number.'),
  msg('This must be at least 1.'),
  msg('This must be at most a million times the quantity.'),
  msg('This must be a unit of weight, like the quantity.'),
  msg('This must be a unit of volume, like the quantity.'),
  msg('This must be a unit of length, like the quantity.'),
  msg('This must be a unit of area, like the quantity.'),
  msg('This must be a unit of count, like the quantity.'),
]

function describeProblem(issue: z.core.$ZodIssue): string {
  if (issue.code === 'too_big') return t('This exceeds the maximum of 1,000,000.')
  const sentence = `This ${issue.message}.`
  return problems.includes(sentence) ? t(sentence) : toSentence(getIssueMessage(issue))
}

/** Returns the values of the inputs. */
export function formatMeasurement(measurement: Measurement | null, locale: string): Inputs {
  if (measurement === null) return { quantity: '', reference: '' }
  const format = (value: number, unit: Unit): string =>
    `${formatDecimal(String(value), locale)} ${formatUnit(unit)}`
  return {
    quantity: format(measurement.quantityValue, measurement.quantityUnit),
    reference: format(measurement.referenceValue, measurement.referenceUnit),
  }
}

/** Parses a number and a unit. `implied` is the number if there is only a unit. */
function readMeasure(typed: string, locale: string, implied = ''): Measure | null {
  const at = typed.length > inputLengthMax ? -1 : typed.search(/\p{L}/u)
  if (at === -1) return null
  const number = readDecimal(typed.slice(0, at), locale) || implied
  const unit = parseUnit(typed.slice(at))
  return unit !== undefined && /^\d+(\.\d+)?$/.test(number) ? { value: Number(number), unit } : null
}

/** Parses the inputs. Without a quantity, the variant has no measurement. */
export function readMeasurement(inputs: Inputs, locale: string): Measurement | InputError | null {
  if (inputs.quantity === '') return null
  const unreadable = (input: keyof Inputs, example: string): InputError => ({
    input,
    message: t('Enter a number and a unit, such as {example}. Units: {units}.', { example, units: unitList }),
  })
  const quantity = readMeasure(inputs.quantity, locale)
  if (quantity === null) return unreadable('quantity', '250 g')
  const reference = inputs.reference === '' ? undefined : readMeasure(inputs.reference, locale, '1')
  if (reference === null) return unreadable('reference', '1 kg')
  const parsed = measurementSchema.safeParse(toMeasurement(quantity, reference))
  if (parsed.success) return parsed.data
  const issue = parsed.error.issues[0]!
  return {
    input: issue.path[0] === 'quantityValue' ? 'quantity' : 'reference',
    message: describeProblem(issue),
  }
}
