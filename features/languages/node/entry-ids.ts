/** Where the entries of a dictionary are stored. */

import { hash } from 'node:crypto'

/** Returns the name of the kind of records that holds a language's dictionary. */
export function toKindName(locale: string): string {
  return `translations-${locale.toLowerCase()}`
}

/**
 * Returns the id of the entry that translates `source`. One of Souk's own messages is identified by its key
 * alone, so that its translation outlasts a release that rewords the message.
 */
export function toEntryId(source: string, context = ''): string {
  return context.includes('.') ? context : hash('sha256', `${context}\0${source}`, 'base64url').slice(0, 22)
}
