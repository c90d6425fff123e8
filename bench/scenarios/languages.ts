/** A shop with 10,000 products in three languages, compared with the same shop in one language. */

import type { Cluster } from '#bench/cluster.ts'
import { defineScenario } from '#bench/scenario.ts'
import { update } from '#bench/setup.ts'
import { callAdmin, cycle, generateCatalog, importCatalog } from '#bench/shop.ts'
import { sum } from '#bench/statistics.ts'
import { visitPages } from '#bench/visit/generated.ts'

const counts = { products: 10_000, warmUp: 400, round: 400 }
/** Each language's "translation" appends an ending to every word, so that no two languages share a term. */
const endings = { '': '', es: 'ado', it: 'etto' } as const
type Language = keyof typeof endings

type TextPage = { items: { source: string; context?: string }[]; next: string | null }

function translate(text: string, language: Language): string {
  return text.replaceAll(/(?<![<\w/])[A-Za-z]{3,}/g, (word) => word + endings[language])
}

/** Translates all of the merchant's texts into a language that the shop already has. */
async function translateShop(cluster: Cluster, language: Language): Promise<void> {
  const path = `languages/${language}/texts`
  const texts: TextPage['items'] = []
  for (let cursor: string | null = '0'; cursor !== null;) {
    const page: TextPage = await callAdmin(cluster, 'GET', `${path}?state=open&limit=200&cursor=${cursor}`)
    // Skip Souk's own messages, whose context is a key with a dot. They have placeholders.
    texts.push(...page.items.filter(({ context }) => !context?.includes('.')))
    cursor = page.next
  }
  while (texts.length > 0) {
    const items = texts
      .splice(0, 500)
      .map(({ source, context }) => ({ source, context, translation: translate(source, language) }))
    await callAdmin(cluster, 'PATCH', path, { items })
  }
}

function visit(cluster: Cluster, language: Language, products: number, first: number, count: number) {
  const visitor = {
    prefix: language && `/${language}`,
    translate: (text: string) => translate(text, language),
  }
  return visitPages(cluster, { products, first, count }, visitor)
}

/** One node for each shop. The base of the visits is the first language of the shop with three. */
export const languages = defineScenario({
  ownBase: 'one language',
  figures: {
    cpuMs: { name: 'CPU time of the pages of a visit', unit: 'ms', ratio: { max: 1.15 }, showsRatio: true },
    memoryMib: { name: 'memory of a node', unit: 'MiB', ratio: { max: 1.3 }, showsRatio: true },
  },
  async run({ openShops, alternate, scale }) {
    const [products, warmUp, count] = [scale(counts.products), scale(counts.warmUp), scale(counts.round)]
    const open = async (added: readonly Language[]): Promise<Cluster> => {
      const { cluster } = cycle(await openShops(1, { disablesBudgets: true }), 0)
      await importCatalog(cluster, generateCatalog(0, products), products)
      const setLanguages = (isPublished: boolean) =>
        update(cluster, 'languages', { languages: added.map((locale) => ({ locale, isPublished })) })
      await setLanguages(false)
      for (const language of added) await translateShop(cluster, language)
      await setLanguages(true)
      for (const language of ['', ...added] as const) await visit(cluster, language, products, 0, warmUp)
      return cluster
    }
    const single = await open([])
    const several = await open(['es', 'it'])
    const sides = [
      { language: '', resident: single },
      { language: 'it', resident: several },
    ] as const
    return await alternate(sides, 3, async ({ language, resident }, round) => {
      const first = warmUp + round * count
      // The shop with one language gets the same visits, so that its caches are as full.
      if (resident === single) await visit(single, '', products, first, count)
      const cpuMs = await visit(several, language, products, first, count)
      return { cpuMs, memoryMib: sum(resident.privateByNodeMib()) }
    })
  },
})
