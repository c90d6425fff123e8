/** Where the entries of a dictionary are stored. */

import { hash } from 'node:crypto'
import { LruMap } from '#util/lru.ts'

/** The start of the name of each kind of records that holds a dictionary. */
export const kindPrefix = 'translations-'

/** Returns the name of the kind of records that holds a language's dictionary. */
export function toKindName(locale: string): string {
  return kindPrefix + locale.toLowerCase()
}

/** Returns 22 characters that identify a text. */
export function hashText(text: string): string {
  return hash('sha256', text, 'base64url').slice(0, 22)
}

/** The ends of the ids of option values, by context. One option can have thousands of values. */
const valueSuffixes = new LruMap<string, string>(100)

/** Returns whether a context is that of an option's values, such as `option:color`. */
export function isValueContext(context: string): boolean {
  return context.startsWith('option:')
}

/** Returns what follows `product:` in the context of one product's texts, or undefined for other contexts. */
export function findProduct(context: string): string | undefined {
  return context.startsWith('product:') ? context.slice('product:'.length) : undefined
}

/** Returns whether a context is the key of one of Souk's own messages, such as `cart.title`. */
export function isMessageContext(context: string): boolean {
  return context.includes('.') && !context.includes(':')
}

/**
 * Returns the id of the entry that translates `source`.
 *
 * - An entry without a context is a **general entry**, and its id is the hash of the original. Below feature
 *   level 3, all entries are general, except those of messages and of texts about payment.
 * - Most other ids append their context to that hash, as in `HASH:product`. Such an entry takes precedence
 *   over the general entry.
 * - The id of one product's own entry also appends a hash of its context, as in `HASH:product-HASH`. That
 *   context must be the stored one (`DictionaryTable.toStoredContext`).
 * - A text about payment has a hash of its own, so no general entry applies to it.
 * - One of Souk's own messages is identified by its key alone, so that its translation outlasts a release
 *   that rewords the message.
 */
export function toEntryId(source: string, context = ''): string {
  if (isMessageContext(context)) return context
  if (context === '' || context === 'payment') return hashText(`${context}\0${source}`)
  if (findProduct(context) !== undefined) return toEntryId(source, 'product') + toOwnSuffix(context)
  const suffix = isValueContext(context)
    ? valueSuffixes.getOrInsertComputed(context, () => `option-${hashText(context).slice(0, 8)}`)
    : context
  return `${toEntryId(source)}:${suffix}`
}

/** Returns the id of the general entry of the same original, or `id` itself if there can be no such entry. */
export function toGeneralId(id: string): string {
  const end = id.indexOf(':')
  return end < 0 ? id : id.slice(0, end)
}

/** Returns what the ids of one product's own entries append to the shared ids. */
export function toOwnSuffix(storedContext: string): string {
  return `-${hashText(storedContext).slice(0, 12)}`
}

/** Returns the id of the entry that all products share for the same original, or else `id` itself. */
export function toSharedId(id: string): string {
  const start = id.indexOf(':product-')
  return start < 0 ? id : id.slice(0, start + ':product'.length)
}

/** Returns the id of the general entry that applies in place of an entry. A product's own entry has none. */
export function toFallbackId(id: string): string {
  return toSharedId(id) === id ? toGeneralId(id) : id
}
