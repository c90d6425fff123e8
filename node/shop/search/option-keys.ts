import { normalize } from './text/characters.ts'

/** Returns what the spellings of an option's value have in common. */
export function toValueKey(value: string): string {
  return normalize(value).replaceAll(/\s+/g, ' ').trim()
}

/** Like `toValueKey`, for the name of an option. It ignores colons, because one ends the name in a URL. */
export function toOptionKey(name: string): string {
  return toValueKey(normalize(name).replaceAll(':', ' '))
}
