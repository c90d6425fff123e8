/** Metadata as one input of the product form, with a `key: value` on each line. */

import { t } from '#http/core/ui/i18n/admin.ts'
import { tryParseJson } from '#util/json.ts'
import {
  metadataKeyLengthMax,
  metadataKeysMax,
  metadataPatchSchema,
  metadataValueLengthMax,
  type Metadata,
  type MetadataPatch,
} from '#util/metadata.ts'

/**
 * Returns a key or value as it is, or as a JSON string if it would be misread without quotes, such as when it
 * has a line break or surrounding spaces.
 */
function quote(text: string, isKey: boolean): string {
  return /^["\s]|\s$|\p{Cc}/u.test(text) || (isKey && text.includes(':')) ? JSON.stringify(text) : text
}

function unquote(typed: string): string {
  const text = typed.trim()
  return text.startsWith('"') ? ((tryParseJson(text) as string | undefined) ?? text) : text
}

/** Returns the text of the input. */
export function formatMetadata(metadata: Metadata = {}): string {
  return Object.entries(metadata)
    .map(([key, value]) => `${quote(key, true)}: ${quote(value, false)}`)
    .join('\n')
}

/** Returns the patch that turns `before` into what was typed, or an error message. */
export function readMetadata(typed: string, before: Metadata = {}): MetadataPatch | string {
  const entries = new Map<string, string>()
  for (const [index, line] of typed.split('\n').entries()) {
    if (line.trim() === '') continue
    const [, key, value = ''] = /^("(?:[^"\\]|\\.)*"|[^:]*):(.*)$/s.exec(line.trim()) ?? []
    if (key === undefined) return t('Line {line} needs a colon, as in “erp_id: 4711”.', { line: index + 1 })
    if (entries.has(unquote(key))) return t('Line {line} repeats a key.', { line: index + 1 })
    if (entries.set(unquote(key), unquote(value)).size > metadataKeysMax) break
  }
  const { data } = metadataPatchSchema.safeParse(Object.fromEntries(entries))
  if (data !== undefined && entries.size <= metadataKeysMax)
    return { ...Object.fromEntries(Object.keys(before).map((key) => [key, null])), ...data }
  return t(
    'Use at most {keys} keys of up to {keyLength} characters without square brackets, and values of up to {valueLength} characters.',
    { keys: metadataKeysMax, keyLength: metadataKeyLengthMax, valueLength: metadataValueLengthMax },
  )
}
