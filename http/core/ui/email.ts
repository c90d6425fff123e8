/** Email addresses on pages. */

export { toUnicodeEmail as formatEmail } from '#util/email.ts'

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
