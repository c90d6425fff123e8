/** End-of-run checks of guarantee P7: catalog rows match their digest, and orders use the prices of their version. */

import type { CatalogVersionRecord } from '../../../node/shop/catalog/product.ts'
import type { CatalogVersion, Sku } from '../../../node/util/ids.ts'
import { computeCatalogDigest } from '../../fixtures/catalog-digest.ts'
import { wasPlaced } from '../clients/order-book.ts'
import type { Cluster } from '../machines/cluster.ts'
import type { SimIncarnation } from '../machines/host.ts'
import { allOrders, voters } from './convergence.ts'

/** Larger than the whole version history of any simulated catalog. */
const historySizeBytesMax = 64 * 1024 * 1024

/** Recomputes each node's catalog digest from its rows. Comparing only the replicated digests would miss corrupt rows. */
export function checkCatalogRows(cluster: Cluster): void {
  for (const { host, incarnation } of cluster.incarnations()) {
    const { version, digest } = incarnation.stores.shop.versions.current()
    if (computeCatalogDigest(incarnation.stores.shop.products.texts()) !== digest)
      cluster.violation(`P7: the rows of ${host.name} are not those of version ${version}`)
  }
}

/** The price of each SKU at each catalog version, rebuilt from the stored versions. */
class PriceHistory {
  readonly #changes = new Map<Sku, { version: CatalogVersion; price: number | null }[]>()

  constructor(incarnation: SimIncarnation) {
    const owned = new Map<string, Sku[]>()
    const versions = incarnation.stores.shop.versions.after<CatalogVersionRecord>(0, historySizeBytesMax)
    if (versions === null) throw new Error('the run has more catalog versions than a store retains')
    for (const { version, changes } of versions) {
      for (const { handle, product } of changes) {
        for (const sku of owned.get(handle) ?? []) this.#record(sku, version, null)
        const variants = product?.variants ?? []
        for (const { sku, price } of variants)
          this.#record(sku, version, product?.status === 'active' ? price.amount : null)
        owned.set(
          handle,
          variants.map(({ sku }) => sku),
        )
      }
    }
  }

  #record(sku: Sku, version: CatalogVersion, price: number | null): void {
    const known = this.#changes.get(sku) ?? []
    known.push({ version, price })
    this.#changes.set(sku, known)
  }

  /** Returns the price at `version`, or null if the SKU was not for sale. */
  at(sku: Sku, version: CatalogVersion): number | null {
    return this.#changes.get(sku)?.findLast((change) => change.version <= version)?.price ?? null
  }
}

/** Checks that every placed order was priced from the catalog version that was current at its log index. */
export function checkOrderPrices(cluster: Cluster): void {
  const incarnation = voters(cluster.incarnations())[0]?.incarnation
  if (incarnation === undefined) return
  const history = new PriceHistory(incarnation)
  for (const order of allOrders(incarnation).values()) {
    if (!wasPlaced(order)) continue
    for (const { sku, unitPrice } of order.lines) {
      const price = history.at(sku, order.catalogVersion)
      if (price !== unitPrice)
        cluster.violation(
          `P7: order ${order.id} takes ${sku} at ${unitPrice}, in version ${order.catalogVersion} it is ${price ?? 'not for sale'}`,
        )
    }
  }
}
