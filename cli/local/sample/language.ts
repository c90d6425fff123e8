/** The second language of the sample shop. */

import { readFileSync } from 'node:fs'
import { chunk } from 'es-toolkit/array'
import type { ClusterClient } from '#cli/client.ts'

/** A text of the shop, as the API lists it. */
type Text = { readonly source: string; readonly context?: string; readonly place: string }

/** The most translations that the API accepts in one request. */
const itemsMax = 500

/**
 * Returns a function that translates a text of the sample into French, or returns null for any other text.
 *
 * The sample's descriptions combine a small set of sentences. So `french.json` has each title, name
 * and sentence once, and a text is translated sentence by sentence, around its HTML tags.
 */
function readFrench(): (source: string) => string | null {
  const json = readFileSync(new URL('./french.json', import.meta.url), 'utf8')
  const french = new Map(Object.entries(JSON.parse(json) as { [english: string]: string }))
  return (source) => {
    // The parts at odd positions are the separators.
    const parts = source
      .split(/(<[^>]*>|\n|(?<=\.) )/)
      .map((part, at) => (at % 2 === 1 || part === '' ? part : french.get(part)))
    return parts.includes(undefined) ? null : parts.join('')
  }
}

/**
 * Adds French as a published language with the translations of the sample's texts, and marks it as sample
 * data. A shop whose own language is French gets English instead, in which the sample is written.
 *
 * If an earlier launch was interrupted, the merchant may have worked on the shop since. So a shop that has
 * another language is left alone, and the language stays a draft if the shop has pages, which may be legal
 * texts.
 * @throws CliError
 */
export async function addSampleLanguage(
  client: Pick<ClusterClient, 'getAdmin' | 'writeJson'>,
): Promise<void> {
  const [own] = (await client.getAdmin<{ items: { locale: string }[] }>('/api/languages')).items
  const locale = own?.locale.startsWith('fr') === true ? 'en' : 'fr'
  const { languages } = await client.getAdmin<{ languages: { locale: string }[] }>('/api/admin/languages')
  if (languages.some((language) => language.locale !== locale)) return
  const save = async (isPublished: boolean): Promise<void> => {
    const current = await client.getAdmin<object>('/api/admin/languages')
    await client.writeJson('PUT', '/api/admin/languages', {
      ...current,
      languages: [{ locale, isPublished }],
    })
  }
  if (languages.length === 0) await save(false)

  const path = `/api/admin/languages/${locale}/texts`
  const texts: Text[] = []
  for (let cursor: string | null = '0'; cursor !== null;) {
    const page: { items: Text[]; next: string | null } = await client.getAdmin(
      `${path}?state=missing&limit=200&cursor=${cursor}`,
    )
    texts.push(...page.items)
    cursor = page.next
  }
  const toFrench = readFrench()
  const items = texts.flatMap(({ source, context }) => {
    const french = toFrench(source)
    return french === null ? [] : { source, context, translation: locale === 'fr' ? french : source }
  })
  for (const some of chunk(items, itemsMax)) await client.writeJson('PATCH', path, { items: some })
  if (!texts.some(({ place }) => place.startsWith('pages/'))) await save(true)
  await client.writeJson('POST', '/api/admin/sample', { languages: [locale] })
}
