/**
 * Normalizes and validates email addresses as people type them. The results depend on the runtime's Unicode
 * version. So call these functions where an address enters the shop, or is indexed or searched for, and never
 * in a command's `apply`, which must be deterministic. A command may call `normalizeEmail` on a stored
 * address.
 */

import { domainToUnicode } from 'node:url'
import { normalizeUnicode } from './unicode.ts'

/** The longest address (RFC 5321, section 4.5.3.1.3). */
const lengthMax = 254
const notAscii = /[^\0-\x7f]/
/** Characters without width, except the joiners with which Persian and Indian scripts are spelled. */
const invisible = /(?!(?<=[^\0-\x7f])[\u200c\u200d][^\0-\x7f])\p{Default_Ignorable_Code_Point}/gu

/**
 * RFC 5322's `atext`, and the letters that RFC 6531 adds. Unassigned characters have no stable normal form.
 */
const atom = String.raw`(?:[\p{L}\p{M}\p{N}!#$%&'*+/=?^_\x60{|}~\-]|\u200c|\u200d)+`
const localPart = new RegExp(String.raw`^(?:${atom}(?:\.${atom})*|"(?:[ !#-\[\]-~]|\\[ -~])+")$`, 'u')
const domainName = /^(?:[a-z\d][a-z\d-]*\.)+[a-z][a-z\d-]*[a-z\d]$/i
/**
 * Until 2009, two Japanese carriers issued addresses with dots in a row and before the `@`. They still
 * deliver to them.
 */
const dottedAddress = /^\w[\w.-]*@(?:docomo|ezweb)\.ne\.jp$/i

/** Returns the ASCII form of an internationalized domain (UTS 46), and any other text unchanged. */
function toAsciiDomain(domain: string): string {
  if (!notAscii.test(domain) || /[\s/\\?#@:%]/.test(domain)) return domain
  return URL.parse(`http://${domain}`)?.hostname ?? domain
}

/**
 * Converts a typed address to the form in which it is stored: trimmed, without invisible or full-width
 * characters, and with an ASCII domain.
 */
export function toStoredEmail(typed: string): string {
  if (!notAscii.test(typed)) return typed.trim()
  // Also turn a typographic apostrophe back into a plain one. Phone keyboards insert the typographic one in a
  // name such as O'Brien.
  const text = normalizeUnicode(typed.replace(invisible, ''), 'NFKC').replaceAll('’', "'").trim()
  const start = text.lastIndexOf('@') + 1
  return start === 0 ? text : `${text.slice(0, start)}${toAsciiDomain(text.slice(start))}`
}

/**
 * Returns a stored address as its owner writes it, such as `max@möbel.example` for
 * `max@xn--mbel-5qa.example`.
 */
export function toUnicodeEmail(email: string): string {
  return email.replace(/(?<=@)(?:[\w-]+\.)*xn--[\w.-]+$/i, (domain) => domainToUnicode(domain) || domain)
}

/** Returns whether the result of `toStoredEmail` is an address at a domain that mail can be sent to. */
export function isEmail(text: string): boolean {
  const at = text.lastIndexOf('@')
  if (at < 0 || text.length > lengthMax) return false
  return (
    (localPart.test(text.slice(0, at)) && domainName.test(text.slice(at + 1))) || dottedAddress.test(text)
  )
}

/** Returns a text that is equal for all spellings of an address. */
export function toComparableEmail(text: string): string {
  return normalizeEmail(toStoredEmail(text))
}

/** Normalizes the case and Unicode form of an email address for account lookup. */
export function normalizeEmail(email: string): string {
  return email.trim().normalize('NFKC').toLowerCase()
}

/**
 * Lowers only ASCII letters, like SQLite's `lower`. It does not depend on the runtime, so commands may call
 * it on any text.
 */
export function foldEmail(email: string): string {
  return email.replace(/[A-Z]/g, (letter) => letter.toLowerCase())
}
