/**
 * End-of-run checks of guarantee P7: catalog rows match their digest, and orders use the prices of their
 * version.
 */

import { decodeProduct } from '#node/shop/catalog/canonical.ts'
import type { CatalogVersionRecord } from '#node/shop/catalog/product.ts'
import type { Variant } from '#node/shop/catalog/variant.ts'
import { priceVariant } from '#node/shop/currency/prices.ts'
import { computeCatalogDigest } from '#test/fixtures/catalog-digest.ts'
import { listCartLines, wasPlaced } from '#test/sim/clients/order-book.ts'
import type { Cluster } from '#test/sim/machines/cluster.ts'
import type { SimIncarnation } from '#test/sim/machines/host.ts'
import type { CatalogVersion, VariantId } from '#util/ids.ts'
import { allOrders, voters } from './convergence.ts'

/** Larger than the whole version history of any simulated catalog. */
const historySizeBytesMax = 64 * 1024 * 1024

/**
 * Recomputes each node's catalog digest from its rows. Comparing only the replicated digests would miss
 * corrupt rows.
 */
export function checkCatalogRows(cluster: Cluster): void {
  for (const { host, incarnation } of cluster.incarnations()) {
    const { version, digest } = incarnation.stores.shop.versions.current()
    if (computeCatalogDigest(incarnation.stores.shop.products.texts()) !== digest)
      cluster.violation(`P7: the rows of ${host.name} are not those of version ${version}`)
  }
}

/** The variants for sale at each catalog version, rebuilt from the stored versions. */
class VariantHistory {
  readonly #changes = new Map<VariantId, { version: CatalogVersion; variant: Variant | null }[]>()

  constructor(incarnation: SimIncarnation) {
    const owned = new Map<string, Variant[]>()
    const versions = incarnation.stores.shop.versions.after<CatalogVersionRecord>(0, historySizeBytesMax)
    if (versions === null) throw new Error('the run has more catalog versions than a store retains')
    for (const { version, changes } of versions) {
      for (const { handle, product } of changes) {
        for (const { id } of owned.get(handle) ?? []) this.#record(id, version, null)
        const variants = product?.status === 'active' ? decodeProduct(product).variants : []
        for (const variant of variants) this.#record(variant.id, version, variant)
        owned.set(handle, variants)
      }
    }
  }

  #record(id: VariantId, version: CatalogVersion, variant: Variant | null): void {
    this.#changes.getOrInsert(id, []).push({ version, variant })
  }

  /** Returns the variant at `version`, or null if it was not for sale. */
  at(id: VariantId, version: CatalogVersion): Variant | null {
    return this.#changes.get(id)?.findLast((change) => change.version <= version)?.variant ?? null
  }
}

/**
 * Checks that every order that a shopper placed had the prices and SKUs of the catalog version that was
 * current at its log index, converted by the order's rule.
 */
export function checkOrderPrices(cluster: Cluster): void {
  const incarnation = voters(cluster.incarnations())[0]?.incarnation
  if (incarnation === undefined) return
  const history = new VariantHistory(incarnation)
  for (const order of allOrders(incarnation).values()) {
    if (!wasPlaced(order) || order.history[0]?.by === 'admin') continue
    for (const line of listCartLines(order)) {
      const variant = history.at(line.variant, order.catalogVersion)
      const price =
        variant &&
        priceVariant({ price: variant.price.amount, isGiftCard: false }, { currency: order.conversion })
      if (price === line.unitPrice && variant?.sku === line.sku) continue
      const sold = `${line.variant} at ${line.unitPrice} with the SKU ${line.sku}`
      const offered = variant === null ? 'not for sale' : `${price} with the SKU ${variant.sku}`
      cluster.violation(
        `P7: order ${order.id} takes ${sold}, in version ${order.catalogVersion} it is ${offered}`,
      )
    }
  }
}
