/** The price endings from which staff choose. Each stands for the `step` and `less` of a price rule. */

import { uniqBy } from 'es-toolkit/array'
import { formatAmount } from '#http/core/ui/forms/numbers.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { PriceRule } from '#node/shop/currency/conversion.ts'
import { type Currency, getAmountStep } from '#util/currencies.ts'

/** The part of a price rule that decides how prices end, in minor units. */
export type Ending = Pick<PriceRule, 'step' | 'less'>
/** An ending in a list. Its `id` means the same in every currency. */
export type EndingChoice = Ending & { readonly id: string; readonly label: string }

/** The usual endings in hundredths of a unit, most usual first. Null is no rounding. */
const usualEndings = [
  [100, 1],
  [100, 5],
  [100, 10],
  null,
  [5, 0],
  [100, 0],
  [1_000, 100],
  [1_000, 0],
  [10_000, 1_000],
  [10_000, 0],
  [100_000, 1_000],
  [100_000, 0],
] as const

/** Returns whether two endings give the same prices. */
export function isSameEnding(one: Ending, other: Ending): boolean {
  return one.step === other.step && one.less === other.less
}

function describeEnding({ step, less }: Ending, currency: Currency, locale: string): string {
  const unit = 10 ** currency.digits
  const format = (amount: number): string =>
    amount % unit === 0
      ? formatAmount(amount / unit, locale, 0)
      : formatAmount(amount, locale, currency.digits)
  if (less === 0 && step === getAmountStep(currency)) return t('No rounding')
  if (less === 0) return step === unit ? t('Whole numbers') : t('Multiples of {step}', { step: format(step) })
  if (step === unit) return t('Ends in {ending}', { ending: format(step - less).slice(1) })
  return /^10+$/.test(String(step / unit)) && 10 * less <= step
    ? t('Ends in {ending}', { ending: format(step - less) })
    : t('{less} below a multiple of {step}', { less: format(less), step: format(step) })
}

/**
 * Returns the endings that can be paid in a currency. For example, a price in yen can't end in .99. The list has the
 * `stored` ending even if it is not a usual one, because the API can set any.
 */
export function listEndings(currency: Currency, locale: string, stored?: Ending): EndingChoice[] {
  const smallest = getAmountStep(currency)
  const toMinor = (hundredths: number): number => (hundredths * 10 ** currency.digits) / 100
  const usual = usualEndings.map((ending) =>
    ending === null
      ? { id: 'none', step: smallest, less: 0 }
      : { id: ending.join('-'), step: toMinor(ending[0]), less: toMinor(ending[1]) },
  )
  const payable = usual.filter(({ step, less }) => step % smallest === 0 && less % smallest === 0)
  const all = stored ? [...payable, { id: 'stored', step: stored.step, less: stored.less }] : payable
  return uniqBy(all, ({ step, less }) => `${step} ${less}`).map((ending) => ({
    ...ending,
    label: describeEnding(ending, currency, locale),
  }))
}
