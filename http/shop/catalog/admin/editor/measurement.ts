/** A variant's measurement as two inputs of the product form, such as `250 g` and `1 kg`. */

import type { z } from 'zod'
import { toSentence } from '#http/core/ui/admin-components.ts'
import { describeRefusal, formatDecimal, toWritten } from '#http/core/ui/forms/numbers.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import { readMeasure } from '#http/core/values/measures.ts'
import { isRefusal } from '#http/core/values/numbers.ts'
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

/** Parses a number and a unit, or returns an error message with an `example`. */
function readInput(text: string, locale: string, example: string): Measure | string {
  const expected = t('Enter a number and a unit, such as {example}. Units: {units}.', {
    example,
    units: unitList,
  })
  const measure = readMeasure(toWritten(text, locale))
  if (isRefusal(measure)) return describeRefusal(measure, text, locale, expected)
  const unit = parseUnit(measure.unit)
  return unit === undefined ? expected : { value: measure.value, unit }
}

/** Parses the inputs. Without a quantity, the variant has no measurement. */
export function readMeasurement(inputs: Inputs, locale: string): Measurement | InputError | null {
  if (inputs.quantity === '') return null
  const quantity = readInput(inputs.quantity, locale, '250 g')
  if (typeof quantity === 'string') return { input: 'quantity', message: quantity }
  // A reference that is only a unit means one of that unit.
  const referenceText = parseUnit(inputs.reference) ? `1 ${inputs.reference}` : inputs.reference
  const reference = referenceText === '' ? undefined : readInput(referenceText, locale, '1 kg')
  if (typeof reference === 'string') return { input: 'reference', message: reference }
  const parsed = measurementSchema.safeParse(toMeasurement(quantity, reference))
  if (parsed.success) return parsed.data
  const issue = parsed.error.issues[0]!
  return {
    input: issue.path[0] === 'quantityValue' ? 'quantity' : 'reference',
    message: describeProblem(issue),
  }
}
