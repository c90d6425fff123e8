/** Looks up the states, provinces and other regions of a country by code or name. */

import { normalizeUnicode } from '#util/unicode.ts'
import { getAddressRules, type Region } from './rules.ts'

/** Matches words such as "county" or "province" in a region's name, which people often omit. */
const kindWords = new RegExp(
  [
    /^(?:co\.?|county) /.source,
    / (?:province|prefecture|governorate|district|county|sheng|shi|oblast'?)$/.source,
    /-(?:ken|fu|to|do)$/.source,
  ].join('|'),
)

/**
 * Removes what differs between spellings of one name: case, accents, spaces, punctuation and abbreviations.
 */
function fold(text: string): string {
  return normalizeUnicode(text.toLowerCase(), 'NFKD')
    .replaceAll('&', 'and')
    .replace(/\bsaint\b/g, 'st')
    .replaceAll('ı', 'i')
    .replace(/[^\p{L}\p{N}]/gu, '')
}

function foldWithoutKind(text: string): string {
  return fold(text.trim().toLowerCase().replace(kindWords, ''))
}

const indexes = new WeakMap<readonly Region[], ReadonlyMap<string, Region | null>>()

/**
 * Maps each normalized spelling to its region, or to null if two regions share the spelling. A region's code
 * takes precedence over full names, and a full name over names with words such as "province" removed.
 */
function indexRegions(regions: readonly Region[]): Map<string, Region | null> {
  const index = (spell: (region: Region) => string[]): Map<string, Region | null> => {
    const found = new Map<string, Region | null>()
    for (const region of regions)
      for (const key of new Set(spell(region))) found.set(key, found.has(key) ? null : region)
    return found
  }
  return new Map([
    ...index(({ names }) => names.map(foldWithoutKind)),
    ...index(({ names }) => names.map(fold)),
    ...index(({ code }) => [fold(code)]),
  ])
}

/**
 * Returns the regions from which a country's addresses choose. Empty if the region is free text, or not a
 * field.
 */
export function listRegions(country: string): readonly Region[] {
  return getAddressRules(country).regions
}

/**
 * Finds a listed region by its code (`NY`, `US-NY`) or one of its names, ignoring case, accents and
 * punctuation.
 */
export function findRegion(country: string, text: string): Region | null {
  const regions = listRegions(country)
  const exact = regions.find((region) => region.code === text)
  if (exact !== undefined) return exact
  const index = indexes.getOrInsertComputed(regions, indexRegions)
  const local = text.trim().toUpperCase().startsWith(`${country}-`) ? text.trim().slice(3) : text
  return index.get(fold(text)) ?? index.get(fold(local)) ?? index.get(foldWithoutKind(text)) ?? null
}

/**
 * Returns a region as addresses store it: the code of a listed region, or the trimmed text where the country
 * has no list. Returns null if the region is not on the list, or if the country's addresses have no region.
 */
export function normalizeRegion(country: string, text: string): string | null {
  const { fields, regions } = getAddressRules(country)
  if (!fields.includes('region') || text.trim() === '') return null
  return regions.length === 0 ? text.trim() : (findRegion(country, text)?.code ?? null)
}
