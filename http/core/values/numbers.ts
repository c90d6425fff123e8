/** Reads a number in any locale's notation, with its sign and its unit. No step uses binary fractions. */

import { toPlainText } from './plain-text.ts'

/** A decimal mark. */
export type Mark = '.' | ','
/** What the last three digits of a number such as `1.299` are. */
type Reading = 'decimals' | 'thousands'
/** The reading that a kind of value usually has. With `isSure`, a file needs no other evidence for it. */
export type Usual = { readonly reading: Reading; readonly isSure?: boolean }

/** A text that a person wrote into a form or a file, with what its surroundings say about it. */
export type Written = {
  readonly text: string
  /** The unit or sign in the title of the text's column, as `findTitleUnit` returns it. */
  readonly titleUnit?: string | undefined
  /** Returns the reading of a number such as `1.299` or `1,299`, or undefined if Souk must ask. */
  readonly settle: (mark: Mark, usual: Usual | undefined) => Reading | undefined
}

/** A number as digits. For "-1.299,50 €", they are `1299` and `50`, and the unit is `€`. */
export type Decimal = {
  readonly sign: '' | '+' | '-'
  readonly whole: string
  readonly fraction: string
  /** The text before or after the digits, such as a currency or `%`. The caller must check it. */
  readonly unit: string
}

/** Why a text is no value of its kind. Forms and files each put it into their own words. */
export type Refusal =
  | { readonly refused: 'malformed' | 'negative' | 'plus' | 'decimals' | 'large' }
  | { readonly refused: 'unit' | 'title'; readonly unit: string }
  | { readonly refused: 'ambiguous'; readonly small: string; readonly large: string }

/** Returns whether a reader has refused its text. */
export function isRefusal(result: unknown): result is Refusal {
  return typeof result === 'object' && result !== null && 'refused' in result
}

type Numeral = Decimal & {
  /** The decimal mark that this number's notation implies, or null if it has neither a point nor a comma. */
  readonly mark: Mark | null
  /** True for 1,299 and 1.299, in which `mark` may also separate thousands. */
  readonly isAmbiguous: boolean
}

const textLengthMax = 40
const plainNumber = /^(\d+)(?:\.(\d\d?))?$/
/** Matches a sign, a unit, the digits, and a unit. Only a unit such as `m2` has a digit. */
const numberWithUnit =
  /^([-+]?)((?:[^\d.,]*\p{L}\.)?[^\d.,]*)([.,]?\d(?:[\d.,'’ ]*\d)?)(?:[.,]-{0,2})?(\D*|\D*\p{L}[23])$/u
/** Digits in groups of three, or of two and three as in India. */
const groupedDigits = /^(?:\d*|[1-9]\d{0,2}([.,'’ ])(?:\d{2,3}\1)*\d{3})$/

/** Splits a text into the parts of a number, or returns null. `1.299` is read with decimals. */
export function parseNumeral(written: string): Numeral | null {
  if (written.length > textLengthMax) return null
  const plain = plainNumber.exec(written)
  if (plain !== null) {
    const [, whole = '', fraction = ''] = plain
    return { sign: '', unit: '', whole, fraction, mark: fraction ? '.' : null, isAmbiguous: false }
  }
  const text = toPlainText(written).replace(/^'/, '').replaceAll('٫', '.').replaceAll('٬', ' ')
  const [, sign = '', before = '', body = '', after = ''] = numberWithUnit.exec(text) ?? []
  const at = Math.max(body.lastIndexOf('.'), body.lastIndexOf(','))
  const last = (body[at] ?? null) as Mark | null
  const hasFraction = last !== null && body.indexOf(last) === at
  const [whole, fraction] = hasFraction ? [body.slice(0, at), body.slice(at + 1)] : [body, '']
  if (body === '' || !groupedDigits.test(whole) || /\D/.test(fraction)) return null
  return {
    sign: sign as Decimal['sign'],
    unit: `${before.trim()} ${after.trim()}`.trim().replace(/\.$/, ''),
    whole: whole.replace(/\D/g, '') || '0',
    fraction,
    mark: hasFraction || last === null ? last : last === '.' ? ',' : '.',
    isAmbiguous: fraction.length === 3 && /^[1-9]\d{0,2}$/.test(whole),
  }
}

/** Writes a number with a point and without needless zeros, such as `-7.5`. */
export function toDecimalText({ sign, whole, fraction }: Decimal): string {
  const digits = `${whole.replace(/^0+(?=\d)/, '')}.${fraction}`.replace(/\.?0*$/, '')
  return sign === '-' && digits !== '0' ? `-${digits}` : digits
}

/** Returns the value of a number. */
export function toNumber(number: Decimal): number {
  return Number(toDecimalText(number))
}

/** Reads a number. The caller must honor or refuse its sign and its unit. */
export function readNumber({ text, settle }: Written, usual?: Usual): Decimal | Refusal {
  const numeral = parseNumeral(text)
  if (numeral === null) return { refused: 'malformed' }
  if (!numeral.isAmbiguous) return numeral
  const grouped = { ...numeral, whole: numeral.whole + numeral.fraction, fraction: '' }
  const reading = settle(numeral.mark!, usual)
  if (reading !== undefined) return reading === 'decimals' ? numeral : grouped
  return { refused: 'ambiguous', small: toDecimalText(numeral), large: toDecimalText(grouped) }
}

/** Refuses the sign of a value that has none. Even a plus is refused, because `+5` asks for five more. */
export function refuseSign({ sign }: Pick<Decimal, 'sign'>): Refusal | undefined {
  return sign === '' ? undefined : { refused: sign === '-' ? 'negative' : 'plus' }
}
