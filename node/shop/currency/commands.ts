import { z } from 'zod'
import { formatInstant } from '#node/core/log/outcome.ts'
import { command, failed, staleRevision, succeeded } from '#node/core/module.ts'
import { watch, type Describe } from '#util/audit.ts'
import { findIsoCurrency, getAmountStep, initialCurrency } from '#util/currencies.ts'
import { toFieldErrors, type FieldError } from '#util/field-errors.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { atField, withValues } from '#util/message.ts'
import { currencySchema } from '#util/money.ts'
import { bankAccountSchema } from './bank-account.ts'
import { parseRate, priceRuleSchema, type PriceRule } from './conversion.ts'
import type { CurrencyRows } from './currency-table.ts'
import {
  currencyFieldsSchema,
  furtherCurrenciesMax,
  pastRulesMax,
  type CurrencyFields,
  type FurtherCurrency,
} from './further.ts'

/** A change of a further currency. Omitted fields stay as they are, and a null `account` is removed. */
export const currencyChangeSchema = currencyFieldsSchema
  .partial()
  .extend({ code: currencySchema, account: bankAccountSchema.nullish() })
/** A change of a further currency, or a new one. */
export type CurrencyChange = z.infer<typeof currencyChangeSchema>

/** Precondition: the currency's current revision, or 0 if the currency must be new. */
const revision = z.int().min(0).optional()

/** Returns whether a rate differs from the `last` one by more than a fifth. */
function isJump(rate: string, last: string): boolean {
  const [now, before] = [parseRate(rate), parseRate(last)]
  return 5n * now > 6n * before || 5n * now < 4n * before
}

/**
 * Returns the rates that are probably typing errors. A new currency has no last rates, so its two rates are
 * compared with each other.
 */
function findJumps(fields: CurrencyFields, before: CurrencyFields | null): FieldError[] {
  const lastRates = before ?? { rate: fields.rate, bookRate: fields.rate }
  return (['rate', 'bookRate'] as const)
    .filter((path) => isJump(fields[path], lastRates[path]))
    .map((path) => ({
      path,
      message: withValues('differs from {last} by more than a fifth; correct it, or confirm it', {
        last: lastRates[path],
      }),
    }))
}

function* findErrors({ currency }: CurrencyRows, changed: FurtherCurrency): Generator<FieldError> {
  const { code, step, less, isEnabled } = changed
  const before = currency.findFurther(code)
  if (code === currency.code() || (before === null && findIsoCurrency(code) === null))
    yield { path: 'code', message: 'must be a current ISO 4217 currency other than the shop’s own' }
  if (before === null && currency.listFurther().length >= furtherCurrenciesMax)
    yield {
      path: 'code',
      message: withValues('a shop can have at most {count} further currencies', {
        count: furtherCurrenciesMax,
      }),
    }
  if (less >= step) yield { path: 'less', message: 'must be less than the step' }
  for (const path of ['step', 'less'] as const)
    if (changed[path] % getAmountStep(changed) !== 0)
      yield { path, message: 'must end in 0, because cards can’t pay the last digit of this currency' }
  const obstacle = isEnabled || !before?.isEnabled ? null : currency.findObstacle(code)
  if (obstacle !== null) yield { path: 'isEnabled', message: obstacle }
}

/**
 * Returns the earlier rules of a currency whose rule becomes `next` at the instant `at`.
 *
 * A prior price is the lowest result of the rules from some instant until now. So a rule is dropped once a
 * later rule has the same ending and no higher rate. If too many remain, the oldest two are merged, and
 * no prior price that depends on them is known any more.
 */
function addPastRule(before: FurtherCurrency, next: PriceRule, at: string): FurtherCurrency['pastRules'] {
  const rules: FurtherCurrency['pastRules'] = [
    ...before.pastRules,
    { ...priceRuleSchema.parse(before), until: at },
  ]
  const kept = rules.filter(
    ({ rate, step, less }) =>
      step !== next.step || less !== next.less || parseRate(rate) < parseRate(next.rate),
  )
  return kept.length > pastRulesMax
    ? kept.toSpliced(0, 2, { ...kept[0]!, until: kept[1]!.until, isMerged: true })
    : kept
}

function refuse(errors: readonly FieldError[]) {
  return failed('invalid-request', atField(errors[0]!.path, errors[0]!.message), { errors })
}

function watchCurrency({ currency }: CurrencyRows, code: string): Describe {
  return watch('currency', code, () => currencyFieldsSchema.nullable().parse(currency.findFurther(code)))
}

/**
 * Adds or changes a further currency. Without `isConfirmed`, it refuses a rate that differs from the last one
 * by more than a fifth. The languages that it names cease to be those of other currencies.
 */
export const putCurrency = command('currency.put', {
  level: 4,
  body: z.object({ change: currencyChangeSchema, revision, isConfirmed: z.literal(true).optional() }),
  apply(rows: CurrencyRows, { change, revision, isConfirmed }, { index }) {
    const { code } = change
    const before = rows.currency.findFurther(code)
    const current = before?.revision ?? 0
    if (revision === 0 && before !== null)
      return refuse([{ path: 'code', message: 'the shop has this currency already' }])
    if ((revision ?? current) !== current) return staleRevision(current)
    const { account, ...merged } = { isEnabled: true, languages: [], ...before, ...omitUndefined(change) }
    const { data: fields, error } = currencyFieldsSchema.safeParse({
      ...merged,
      account: account ?? undefined,
    })
    if (fields === undefined) return refuse(toFieldErrors(error))
    const at = formatInstant(rows.calendarMs())
    const getSetAt = (name: 'rate' | 'bookRate'): string =>
      name in omitUndefined(change) ? at : before!.setAt[name]
    const changed = {
      ...(before ?? initialCurrency(code)),
      ...fields,
      setAt: { rate: getSetAt('rate'), bookRate: getSetAt('bookRate') },
      pastRules: before ? addPastRule(before, fields, at) : [],
      isOwed: change.isEnabled === undefined ? before?.isOwed : undefined,
      revision: index,
    }
    const errors = [...findErrors(rows, changed), ...(isConfirmed ? [] : findJumps(fields, before))]
    if (errors.length > 0) return refuse(errors)
    const list = rows.currency.listFurther().map((other) => {
      const languages = other.languages.filter((locale) => !fields.languages.includes(locale))
      if (other === before) return changed
      return languages.length === other.languages.length ? other : { ...other, languages, revision: index }
    })
    rows.currency.setFurther(before ? list : [...list, changed], index)
    return succeeded(index)
  },
  audit: (rows, { change }) => watchCurrency(rows, change.code),
})

/** Deletes a further currency that has never been used. */
export const deleteCurrency = command('currency.delete', {
  level: 4,
  body: z.object({ code: currencySchema, revision }),
  apply({ currency }: CurrencyRows, { code, revision }, { index }) {
    const before = currency.findFurther(code)
    if (before === null) return failed('not-found', 'the shop has no such currency')
    if ((revision ?? before.revision) !== before.revision) return staleRevision(before.revision)
    if (before.isUsed) return failed('conflict', 'a currency that has been used can only be switched off')
    const obstacle = currency.findDeletionObstacle(code)
    if (obstacle !== null) return failed('conflict', obstacle)
    currency.setFurther(
      currency.listFurther().filter((other) => other !== before),
      index,
    )
    return succeeded(index)
  },
  audit: (rows, { code }) => watchCurrency(rows, code),
})
