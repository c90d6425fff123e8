/** Stores the translations of imported products in the dictionaries of the shop's languages. */

import { crc32 } from 'node:zlib'
import { getDictionary } from '#features/languages/language.ts'
import { findProduct, toEntryId } from '#features/languages/node/entry-ids.ts'
import { languagesSetting } from '#features/languages/settings.ts'
import { writeEntries, type EntryChange } from '#features/languages/write.ts'
import { hasPermission } from '#http/core/auth/roles.ts'
import { quote } from '#http/core/csv/cells.ts'
import { isCleanText } from '#util/ids.ts'
import { withValues } from '#util/message.ts'
import { retryBatch, type ProductTranslation } from './batches.ts'
import { matchLanguage } from './formats/names.ts'
import type { Run } from './run.ts'
import type { Spool } from './spool.ts'

/** How many entries are collected before they are written. */
const batchLength = 500

/** The translations that a file has. Each line of the spool is a `ProductTranslation`. */
export type Translations = { readonly translations: Spool; readonly languages: Set<string> }

/**
 * Writes the translations once the catalog has accepted or rejected their products, and adds the languages
 * that the shop lacks as drafts. A dry run only counts.
 * @returns The number of new or changed translations for each language that has any
 * @throws `outcome-unknown`, because the products have been imported by now
 */
export async function writeTranslations(
  run: Run,
  { translations, languages: inFile }: Translations,
): Promise<{ locale: string; count: number }[]> {
  const { node, i18n } = run.shop
  const { warnings } = run.tally
  const known = node.settings.read(languagesSetting).value
  const existing = known.languages.map((language) => language.locale)
  let planned = known
  const counts = []
  const used = new Set([i18n.locale])
  for (const language of inFile) {
    // Of `pt-pt` and `pt-br`, only one can go to the shop's `pt`. The other becomes a language of its own.
    const others = [...inFile].filter((other) => other !== language)
    const free = [...existing, i18n.locale].filter(
      (one) => matchLanguage([language, ...others], one) === language,
    )
    const locale = matchLanguage(free, language) ?? toLocale(language)
    const isMissing = !existing.includes(locale)
    const withDraft = ({ languages, ...rest }: typeof known) => ({
      ...rest,
      languages: languages.some((one) => one.locale === locale)
        ? languages
        : [...languages, { locale, isPublished: false }],
    })
    const canAdd =
      hasPermission(run, 'settings:write') && languagesSetting.schema.safeParse(withDraft(planned)).success
    if (used.has(locale) || (isMissing && !canAdd)) {
      warnings.add(
        'unsupported',
        withValues(
          'The translations into {language} were left out. Add that language to the shop’s other languages, and import the file again.',
          { language: quote(language) },
        ),
      )
      continue
    }
    used.add(locale)
    const count = await writeLanguage(run, translations, language, locale)
    if (count > 0) counts.push({ locale, count })
    if (count === 0 || !isMissing) continue
    planned = withDraft(planned)
    if (!run.dryRun) await retryBatch(false, () => node.settings.update(languagesSetting, withDraft))
    warnings.add(
      'assumption',
      withValues('The language {locale} is added as a draft. Shoppers see it once you publish it.', {
        locale,
      }),
    )
  }
  return counts
}

/**
 * Writes the texts that the file has in `language` to the dictionary of `locale`, and counts them. Memory
 * holds only a checksum of each text.
 */
async function writeLanguage(
  { shop, tally, dryRun, preview }: Run,
  spool: Spool,
  language: string,
  locale: string,
): Promise<number> {
  const { table } = getDictionary(shop, locale)
  const seen = !dryRun && preview?.versions
  const checksums = new Map<string, number>()
  const batch: EntryChange[] = []
  let count = 0
  const flush = async (): Promise<void> => {
    const entries = batch.splice(0)
    count += dryRun ? entries.length : await retryBatch(false, () => writeEntries(shop, locale, entries))
  }
  for await (const text of spool.lines()) {
    const { handle, line, isNew, entries, ...product } = JSON.parse(text) as ProductTranslation
    if (product.language !== language || tally.rejectedHandles.has(handle)) continue
    const warn = (message: string): void => tally.warnings.add('unsupported', message, { handle, line })
    for (const entry of entries) {
      const { source, context, translation } = entry
      const id = toEntryId(source, context)
      const first = checksums.get(id)
      if (first !== undefined) {
        if (first !== crc32(translation))
          warn('The file has different translations of the same text. The first applies to all products.')
        continue
      }
      checksums.set(id, crc32(translation))
      const key = `${locale} ${id}`
      const version = dryRun && table.getVersion(locale, source, context)
      if (version) preview?.versions.set(key, version)
      const canReplace = (): boolean => {
        const isAsSeen = !seen || (seen.get(key) ?? '') === table.getVersion(locale, source, context)
        if (!isAsSeen) warn('Translations that have changed since the preview were left as they are.')
        return isAsSeen
      }
      // The file's translation also replaces the translation of an earlier wording.
      const match = table.match(locale, source, context)
      const before = match?.isOutdated === false ? match.translation : null
      if (before === translation || !canReplace()) continue
      if (!isCleanText(translation)) warn('Translations with invalid characters were left out.')
      else if (before !== null && isNew && findProduct(context) === undefined)
        warn('Texts that were already translated keep their translation.')
      else {
        if (before !== null && !isNew) warn('The file replaces existing translations.')
        if (batch.push({ ...entry, canReplace }) === batchLength) await flush()
      }
    }
  }
  await flush()
  return count
}

/** Converts a lowercase code such as `pt_br` or `zh-hans` to a tag such as `pt-BR` or `zh-Hans`. */
function toLocale(code: string): string {
  return code.replaceAll('_', '-').replace(/(?<=-)(?:\w\w$|\w)/g, (start) => start.toUpperCase())
}
