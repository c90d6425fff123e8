/**
 * WordPress's slugs, where they differ from handles. They follow its `remove_accents` and
 * `sanitize_title_with_dashes`.
 */

import { getSlugSpellings } from '#http/core/ui/format.ts'
import { LruMap } from '#util/lru.ts'
import { normalizeUnicode, plainSpellings } from '#util/unicode.ts'

type Letters = typeof plainSpellings

/** How WordPress spells letters in most languages, in German, and in Danish. It may also have `s` for `ß`. */
const languages: readonly Letters[] = [
  plainSpellings,
  getSlugSpellings('de'),
  { ...getSlugSpellings('da'), ß: 's' },
]
const digraph = /(?<=[aou])e|(?<=a)a/g
/** Each digraph doubles the spellings of a slug. */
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

/** Returns a slug, and the handles that it may stand for: `blaue-muetze` may be `blaue-mutze`. */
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

/** Anonymous requests compare their slugs with the same names again and again. */
const knownSkeletons = new LruMap<string, string>(10_000)

function getSkeleton(name: string): string {
  const known = knownSkeletons.get(name)
  if (known !== undefined) return known
  const skeleton = toSkeleton(name)
  if (name.length <= 255) knownSkeletons.set(name, skeleton)
  return skeleton
}

/** Finds the item that has a slug as one of its names, or else in another spelling. */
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
