/** Formats minor units, which may be negative, as a decimal number with `digits` places. */
export function formatPrice(amount: number, digits: number): string {
  if (amount < 0) return `-${formatPrice(-amount, digits)}`
  if (digits === 0) return String(amount)
  const text = String(amount).padStart(digits + 1, '0')
  return `${text.slice(0, -digits)}.${text.slice(-digits)}`
}

type Separators = { readonly decimal: '.' | ','; readonly group: string }
const separators = new Map<string, Separators>()

/**
 * Returns the characters with which a locale starts the decimals and groups the digits of an amount of money.
 */
export function getSeparators(locale: string): Separators {
  return separators.getOrInsertComputed(locale, () => {
    const options = { style: 'currency', currency: 'USD', numberingSystem: 'latn' } as const
    const parts = new Intl.NumberFormat([locale, 'en'], options).formatToParts(1_000_000)
    const find = (name: string): string => parts.find(({ type }) => type === name)?.value ?? ''
    return { decimal: find('decimal') === ',' ? ',' : '.', group: find('group') }
  })
}
