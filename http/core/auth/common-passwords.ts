import type { SoukError } from '../../../node/util/errors.ts'
import { getFieldErrors, invalidField } from '../../../node/util/field-errors.ts'

/** The digits and signs that people append to a word, such as a year. */
const suffix = /\P{L}{1,6}$/u
/** A repeated part must have this length, like the shortest password. */
const partLengthMin = 8
const refusal = 'this password is too easy to guess; choose another one'

/**
 * Checks a new password against zxcvbn's list of leaked passwords, and against `names`, such as that of the
 * shop. Case, a short suffix without letters, and repetition make no difference. The first call loads the
 * list.
 * @throws `invalid-request` for the field `password`
 */
export async function requireUncommon(password: string, names: readonly string[]): Promise<void> {
  const { dictionary } = await import('@zxcvbn-ts/language-common')
  const whole = password.toLowerCase()
  const part = whole.slice(0, (whole + whole).indexOf(whole, 1))
  const words = ['souk', ...names].map((name) => name.toLowerCase().replace(/@.*|\s/g, ''))
  const isKnown = (text: string): boolean =>
    dictionary['passwords-common'].includes(text) || words.includes(text.replace(/@.+\..+|\s/g, ''))
  if (part.length < partLengthMin || [whole, part, part.replace(suffix, '')].some(isKnown))
    throw invalidField('password', refusal)
}

/** Returns whether `requireUncommon` has thrown the error. */
export function isCommonPasswordError(error: SoukError): boolean {
  return getFieldErrors(error).some(({ message }) => message === refusal)
}
