/** What the search knows about each language. Stemmers other than the English one are loaded on demand. */

import { stemmer as stemEnglish } from '@orama/stemmers/english'
import { LruMap } from '#util/lru.ts'
import { fold } from './characters.ts'

/** Tells which words are forms of one another: those with the same stem, and those that `inflect` lists. */
export type Language = {
  /** The language subtag, such as `de`. */
  readonly code: string
  /** Returns the folded stem of a normalized word. Null if the language has no stemmer. */
  readonly stem: ((word: string) => string) | null
  /** Returns possible other forms of a folded word. */
  readonly inflect: (word: string) => readonly string[]
  /** Whether the language writes compounds as one word, as German does. */
  readonly hasCompounds: boolean
}

/** The minimum length of a word for which other forms, such as a plural, are looked up. */
const inflectedLengthMin = 3

type Endings = readonly (readonly [string, string])[]

/**
 * Returns the forms of a word that result from swapping its ending for the other ending of a pair, in either
 * direction: `y/ies` turns "baby" into "babies" and back. The shorter form must have at least `rootLengthMin`
 * letters, unless both endings have two or more letters.
 */
function swapEndings(word: string, endings: Endings, rootLengthMin: number): string[] {
  const swap = (from: string, to: string): string[] => {
    const rootLength = word.length - from.length
    const endingLength = Math.min(from.length, to.length)
    const isLongEnough = endingLength > 1 || rootLength + endingLength >= rootLengthMin
    return isLongEnough && word.endsWith(from) ? [word.slice(0, rootLength) + to] : []
  }
  return endings.flatMap(([one, other]) => [...swap(one, other), ...swap(other, one)])
}

/** Parses pairs such as `al/aux`. A side may be empty. */
function parseEndings(text: string): Endings {
  return text.split(' ').map((pair) => pair.split('/') as [string, string])
}

/** Abbreviations that are too short for the other rules. */
const abbreviations = parseEndings('tv/tvs cd/cds lp/lps bh/bhs')

const englishEndings = ['', 's', 'es', 'e', 'y', 'ies', 'ing', 'ed']
const englishIrregulars = parseEndings(
  'f/ves fe/ves ie/ies y/ies bus/buses tus/ti man/men child/children foot/feet tooth/teeth mouse/mice ' +
    'goose/geese person/people die/dice dex/dices quiz/quizzes gas/gases',
)

/**
 * Returns the other forms of an English word. It tries common endings, and keeps the candidates that the
 * stemmer confirms. Comparing stems alone would be too loose: it would make "organ" a form of "organizer".
 */
function inflectEnglish(word: string): string[] {
  if (word.length < inflectedLengthMin || !/^[a-z]+$/.test(word)) return swapEndings(word, abbreviations, 0)
  const stem = stemEnglish(word)
  const roots = englishEndings.flatMap((ending) =>
    word.endsWith(ending) ? [word.slice(0, word.length - ending.length)] : [],
  )
  // For a past tense with a doubled consonant, also use the stem as a root: "knitted" comes from "knit". This
  // is not done for "-ing", because "earring" and "bedding" are not forms of "ear" and "bed".
  if (/(.)\1ed$/.test(word)) roots.push(stem)
  const candidates = new Set(roots.flatMap((root) => englishEndings.map((ending) => root + ending)))
  // Keep the candidates that have the same stem, and also those that equal the stem or whose stem is the
  // word. The stemmer is not idempotent: "lenses" stems to "lens", but "lens" stems to "len".
  const forms = [...candidates].filter((form) => form === stem || [stem, word].includes(stemEnglish(form)))
  return [...forms, ...swapEndings(word, englishIrregulars, inflectedLengthMin)]
    .filter((form) => form !== word && form.length >= inflectedLengthMin)
    .concat(swapEndings(word, abbreviations, 0))
}

/**
 * Caches the forms of recently used words. Finding a word's forms stems up to 24 candidates, and a search
 * asks for each word several times.
 */
const englishForms = new LruMap<string, readonly string[]>(1_000)

/** The language of a shop that has set none. */
export const english: Language = {
  code: 'en',
  stem: null,
  inflect(word) {
    const forms = englishForms.get(word) ?? inflectEnglish(word)
    englishForms.set(word, forms)
    return forms
  },
  hasCompounds: false,
}

type StemmerModule = { readonly stemmer: (word: string) => string }
const norwegian = () => import('@orama/stemmers/norwegian')
const serbian = () => import('@orama/stemmers/serbian')
const stemmers = new Map<string, () => Promise<StemmerModule>>(
  Object.entries({
    ar: () => import('@orama/stemmers/arabic'),
    bg: () => import('@orama/stemmers/bulgarian'),
    bs: serbian,
    da: () => import('@orama/stemmers/danish'),
    de: () => import('@orama/stemmers/german'),
    el: () => import('@orama/stemmers/greek'),
    es: () => import('@orama/stemmers/spanish'),
    fi: () => import('@orama/stemmers/finnish'),
    fr: () => import('@orama/stemmers/french'),
    ga: () => import('@orama/stemmers/irish'),
    hi: () => import('@orama/stemmers/indian'),
    hr: serbian,
    hu: () => import('@orama/stemmers/hungarian'),
    hy: () => import('@orama/stemmers/armenian'),
    id: () => import('@orama/stemmers/indonesian'),
    it: () => import('@orama/stemmers/italian'),
    lt: () => import('@orama/stemmers/lithuanian'),
    nb: norwegian,
    ne: () => import('@orama/stemmers/nepali'),
    nl: () => import('@orama/stemmers/dutch'),
    nn: norwegian,
    no: norwegian,
    pt: () => import('@orama/stemmers/portuguese'),
    ro: () => import('@orama/stemmers/romanian'),
    ru: () => import('@orama/stemmers/russian'),
    sa: () => import('@orama/stemmers/sanskrit'),
    sr: serbian,
    sv: () => import('@orama/stemmers/swedish'),
    ta: () => import('@orama/stemmers/tamil'),
    tr: () => import('@orama/stemmers/turkish'),
    uk: () => import('@orama/stemmers/ukrainian'),
  }),
)

/** Dutch doubles the consonant after a short vowel ("bellen"), and writes a long vowel once ("boten"). */
const dutchSyllables: Endings = 'aeiou'.split('').flatMap((vowel) =>
  'bdfgklmnprst'.split('').flatMap((consonant): Endings => [
    [vowel + consonant, `${vowel}${consonant}${consonant}en`],
    [vowel + vowel + consonant, `${vowel}${consonant}en`],
  ]),
)

/**
 * By language, pairs of singular and plural noun endings, without accents. They supplement the stemmers,
 * which miss many plurals: stemmers leave short words alone ("uvas"), and mistake a noun's ending for a
 * verb's ("divano").
 */
const plurals = new Map<string, Endings>([
  [
    'de',
    parseEndings(
      '/s /n ee/ees ski/skis se/sen us/usse is/isse ei/eier um/en ol/ole ma/men za/zen lla/llen nto/nten ' +
        'al/alien il/ilien ius/ien lobus/loben ktus/kteen tlas/tlanten ikon/ika rin/rinnen din/dinnen',
    ),
  ],
  ['es', parseEndings('/s /es z/ces te/tes ey/eis')],
  ['fr', parseEndings('/s /x al/aux ail/aux')],
  [
    'it',
    parseEndings('o/i a/e e/i io/i co/chi go/ghi ca/che ga/ghe cia/ce gia/ge ma/mi uovo/uova uomo/uomini'),
  ],
  [
    'nl',
    [
      ...parseEndings('/s s/zen f/ven aas/azen ees/ezen oos/ozen aaf/aven eef/even oof/oven'),
      ...parseEndings('heid/heden um/a ie/ieen ei/eieren ui/uien kind/kinderen blad/bladeren schip/schepen'),
      ...parseEndings('rs/rsen ns/nsen ee/eeen oe/oeien stad/steden lid/leden lied/liederen rad/raderen'),
      ...parseEndings('lam/lammeren kalf/kalveren'),
      ...dutchSyllables,
    ],
  ],
  // Polish has no stemmer, so its pairs also join the genders of adjectives.
  ['pl', parseEndings('/y /i /e a/y a/i a/e o/a y/e i/ie a/ie ek/ki ec/ce iec/ce ien/nie el/le')],
  ['pt', parseEndings('/s r/res z/zes ao/oes ao/aes m/ns l/is il/is il/eis')],
  ['sv', parseEndings('/r /ar /er a/or e/ar el/lar bok/bocker fot/fotter')],
])
const compounding = new Set('af da de et fi hu is lb nb nl nn no sv'.split(' '))
const umlauts: Readonly<Record<string, string>> = { ae: 'ä', oe: 'ö', ue: 'ü' }

/**
 * The definite articles that are written as part of a noun, alone and after "and", "with" or "for": Arabic's
 * and Hebrew's.
 */
const attachedArticles = [
  { script: /^\p{sc=Arabic}/u, articles: ['ال', 'وال', 'بال', 'لل'], nounLengthMin: 2 },
  { script: /^\p{sc=Hebrew}/u, articles: ['ה'], nounLengthMin: 3 },
]

/**
 * Returns the forms of an Arabic or Hebrew word with each other attached article, and with none. The word's
 * script selects the rules, whatever the shop's language.
 */
export function swapArticles(word: string): string[] {
  const rules = attachedArticles.find(({ script }) => script.test(word))
  if (rules === undefined) return []
  const { articles, nounLengthMin } = rules
  // Also treat the whole word as a possible noun (the empty article), because letters that look like an
  // article may belong to the noun.
  const nouns = ['', ...articles].flatMap((article) =>
    word.startsWith(article) ? word.slice(article.length) : [],
  )
  return nouns
    .filter(({ length }) => length >= nounLengthMin)
    .flatMap((noun) => ['', ...articles].map((article) => article + noun))
    .filter((form) => form !== word)
}

/** Returns the language subtag of a locale: `de` for `de-AT`. */
export function toLanguageCode(locale: string): string {
  return locale.toLowerCase().replace(/-.*/, '')
}

/**
 * Loads the rules for a language code. In a language without a stemmer, other forms of a word match only as
 * prefixes.
 */
export async function loadLanguage(code: string): Promise<Language> {
  if (code === 'en') return english
  const { stemmer } = (await stemmers.get(code)?.()) ?? {}
  const respell = (word: string): string =>
    code === 'de' ? word.replaceAll(/ae|oe|(?<![aeq])ue/g, (letters) => umlauts[letters] ?? letters) : word
  const endings = [...(plurals.get(code) ?? []), ...abbreviations]
  return {
    code,
    stem:
      stemmer === undefined
        ? null
        : (word) => fold(word.length < inflectedLengthMin ? word : stemmer(respell(word))),
    // Require one more letter in German, where removing the last letter of a short word often gives an
    // unrelated word: "Eis" (ice) and "Ei" (egg).
    inflect: (word) =>
      swapEndings(word, endings, code === 'de' ? inflectedLengthMin + 1 : inflectedLengthMin),
    hasCompounds: compounding.has(code),
  }
}
