/** E-mail addresses on pages. */

import { domainToUnicode } from 'node:url'

/**
 * Returns a stored address as its owner writes it, such as `max@möbel.example` for
 * `max@xn--mbel-5qa.example`.
 */
export function formatEmail(email: string): string {
  return email.replace(/(?<=@)(?:[\w-]+\.)*xn--[\w.-]+$/i, (domain) => domainToUnicode(domain) || domain)
}

/**
 * Returns the `mailto:` URL of an address. Unescaped, a `?` in the address would add headers to the mail (RFC
 * 6068).
 */
export function toMailtoUrl(email: string, draft?: { subject: string; body: string }): string {
  const url = `mailto:${encodeURIComponent(email).replace(/%40(?!.*%40)/, '@')}`
  if (draft === undefined) return url
  const body = draft.body.replaceAll(/\r?\n/g, '\r\n')
  return `${url}?subject=${encodeURIComponent(draft.subject)}&body=${encodeURIComponent(body)}`
}
