import { normalize } from './text/characters.ts'

/** Normalizes an option value, so that spellings that differ only in case or spacing get the same key. */
export function toValueKey(value: string): string {
  return normalize(value).replaceAll(/\s+/g, ' ').trim()
}

/**
 * Like `toValueKey`, for the name of an option. It ignores colons, because URLs use a colon to separate the
 * option's name from its value.
 */
export function toOptionKey(name: string): string {
  return toValueKey(normalize(name).replaceAll(':', ' '))
}
