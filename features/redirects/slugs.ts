/**
 * Reproduces the slugs that WordPress derives from titles, which can differ from Souk's handles. It follows
 * WordPress's `remove_accents` and `sanitize_title_with_dashes`.
 */

import { getSlugSpellings } from '#http/core/ui/format.ts'
import { LruMap } from '#util/lru.ts'
import { normalizeUnicode, plainSpellings } from '#util/unicode.ts'

type Letters = typeof plainSpellings

/**
 * How WordPress transliterates letters such as `ü`: in most languages, in German, and in Danish. The last
 * table also covers the spelling `s` for `ß`.
 */
const languages: readonly Letters[] = [
  plainSpellings,
  getSlugSpellings('de'),
  { ...getSlugSpellings('da'), ß: 's' },
]
const digraph = /(?<=[aou])e|(?<=a)a/g
/**
 * The maximum number of digraphs (`ae`, `oe`, `ue`, `aa`) that are varied in one slug. Each doubles the
 * number of spellings to try.
 */
const digraphsMax = 4

function toSlug(title: string, letters: Letters): string {
  return normalizeUnicode(title.slice(0, 200), 'NFC')
    .toLowerCase()
    .replace(/[^\0-~]/gu, (letter) => letters[letter] ?? letter)
    .replaceAll('×', 'x')
    .normalize('NFD')
    .replace(/(?<=[a-z])\p{M}+/gu, '')
    .normalize('NFC')
    .replace(/[\s./–—]/g, '-')
    .replace(/[^\p{L}\p{M}\p{N}_-]/gu, '')
    .replace(/-+/g, '-')
    .replace(/^-|-$/g, '')
}

/** Returns the slugs that WordPress gives a title in its various languages. */
export function listWordPressSlugs(title: string): string[] {
  return [...new Set(languages.map((letters) => toSlug(title, letters)))].filter(Boolean)
}

/**
 * Returns a slug, plus its spellings with digraphs such as `ue` shortened to one letter. For example,
 * WordPress turns "Blaue Mütze" into `blaue-muetze`, while Souk's handle is `blaue-mutze`.
 */
export function listSpellings(slug: string): string[] {
  const positions = [...slug.matchAll(digraph).take(digraphsMax)].map(({ index }) => index)
  return positions.reduceRight(
    (spellings, at) => spellings.flatMap((one) => [one, one.slice(0, at) + one.slice(at + 1)]),
    [slug],
  )
}

function toSkeleton(name: string): string {
  return toSlug(name, plainSpellings).replace(/[-_]/g, '').replace(digraph, '')
}

/**
 * Caches the result of `toSkeleton` for each name, because every request for an old URL compares its slug
 * with the same names.
 */
const knownSkeletons = new LruMap<string, string>(10_000)

function getSkeleton(name: string): string {
  const known = knownSkeletons.get(name)
  if (known !== undefined) return known
  const skeleton = toSkeleton(name)
  if (name.length <= 255) knownSkeletons.set(name, skeleton)
  return skeleton
}

/**
 * Finds the item with a name that matches `slug`. An exact WordPress slug is preferred over a match that
 * differs in dashes or transliteration, such as `ue` for `u`.
 */
export function findBySlug<Item>(
  items: readonly Item[],
  slug: string,
  listNames: (item: Item) => readonly string[],
): Item | undefined {
  const skeleton = toSkeleton(slug)
  if (skeleton === '') return undefined
  const alike = items.filter((item) => listNames(item).some((name) => getSkeleton(name) === skeleton))
  return alike.find((item) => listNames(item).flatMap(listWordPressSlugs).includes(slug)) ?? alike[0]
}
