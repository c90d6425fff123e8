/** Visits to a shop whose catalog comes from `generateCatalog`. */

import type { Cluster } from '#bench/cluster.ts'
import { cycle, words } from '#bench/shop.ts'
import { seededRandom } from '#test/sim/machines/random.ts'

/** Who visits: the prefix of their language's paths, how they word a search, and their cookies. */
type Visitor = {
  readonly prefix?: string
  readonly translate?: (text: string) => string
  readonly cookie?: string
}

/**
 * Makes `count` visits from number `first` on, and returns the processor time of one. A visit asks only for
 * pages, because photos and scripts cost the same for every visitor. Popular products are chosen more often.
 */
export async function visitPages(
  cluster: Cluster,
  { products, first, count }: Record<'products' | 'first' | 'count', number>,
  { prefix = '', translate = (text) => text, cookie }: Visitor = {},
): Promise<number> {
  const headers = { accept: 'text/html', 'accept-encoding': 'br', ...(cookie && { cookie }) }
  const { cpuMs } = await cluster.measure({ count, connections: 8 }, async (offset) => {
    const random = seededRandom(first + offset)
    const q = translate(`${random.pick(words)}+${random.pick(words)}`)
    const pickProduct = (): string => `/products/product-${Math.floor(products ** random.next()) - 1}`
    const lists = [
      `/products?category=Category+${random.below(50)}`,
      `/suggestions?q=${q}`,
      `/products?q=${q}`,
    ]
    for (const path of ['/', ...lists, pickProduct(), pickProduct(), pickProduct(), '/cart'])
      await cluster.http.expect(200, cycle(cluster.urls, 0), prefix + path, { headers })
  })
  return cpuMs
}
