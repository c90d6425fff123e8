import type { SoukError } from '#util/errors.ts'
import { getFieldErrors, invalidField } from '#util/field-errors.ts'
import { foldPassword, isAnyLeaked } from './leaked-passwords.ts'

/** Matches the digits and symbols that people append to a word, such as a year. */
const suffix = /\P{L}{1,6}$/u
/**
 * The minimum length of the repeated unit, if a password is a repetition such as `abcdabcd`. It equals the
 * minimum length of a password.
 */
const partLengthMin = 8
const refusal = 'this password is too easy to guess; choose another one'

/**
 * Checks a new password against leaked passwords (ASVS 6.2.4), and against `names`, such as that of the shop.
 * Case, a short suffix without letters, and repetition make no difference.
 * @throws `invalid-request` for the field `password`
 */
export async function requireUncommon(password: string, names: readonly string[]): Promise<void> {
  const whole = foldPassword(password)
  const part = whole.slice(0, (whole + whole).indexOf(whole, 1))
  const words = ['souk', ...names].map((name) => foldPassword(name).replace(/@.*|\s/g, ''))
  const isName = (text: string): boolean => words.includes(text.replace(/@.+\..+|\s/g, ''))
  const candidates = [whole, part, part.replace(suffix, '')]
  if (part.length < partLengthMin || candidates.some(isName) || (await isAnyLeaked(candidates)))
    throw invalidField('password', refusal)
}

/** Returns whether `requireUncommon` has thrown the error. */
export function isCommonPasswordError(error: SoukError): boolean {
  return getFieldErrors(error).some(({ message }) => message === refusal)
}
