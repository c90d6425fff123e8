import type { CatalogState } from '#node/core/log/catalog-versions.ts'
import { RunningDigest } from '#util/digest.ts'
import { decodeProduct, encodeProduct, parseProduct, readPriceHistories } from './canonical.ts'
import type { CatalogVersionRecord } from './product.ts'
import type { CatalogRows } from './rows.ts'

/**
 * What to do with a broadcast or pulled catalog version. Raft terms are irrelevant, because a committed
 * version is immutable.
 *
 * - `apply`: it is the next version, and this node does not apply the log.
 * - `agrees`: it is the current version, with the same digest.
 * - `stale`: it is older than the current version.
 * - `gap`: it is ahead. The node pulls the missing versions, or waits for the log to deliver them.
 * - `diverged`: the digests conflict, so either this node's catalog or the version is corrupt.
 */
export type VersionAction = 'apply' | 'stale' | 'gap' | 'agrees' | 'diverged'

/**
 * Compares a received version with the local catalog and returns the action to take. `feed` says whether this
 * node gets its catalog versions from the replicated log or from broadcasts.
 */
export function classifyVersion(input: {
  readonly own: CatalogState
  readonly feed: 'log' | 'broadcast'
  readonly record: Pick<CatalogVersionRecord, 'version' | 'previousDigest' | 'digest'>
}): VersionAction {
  const { own, feed, record } = input
  if (record.version < own.version) return 'stale'
  if (record.version === own.version) return record.digest === own.digest ? 'agrees' : 'diverged'
  if (record.version > own.version + 1) return 'gap'
  if (record.previousDigest !== own.digest) return 'diverged'
  return feed === 'log' ? 'gap' : 'apply'
}

/** Thrown when a version does not follow the local catalog, or applying it does not produce its digest. */
export class CatalogDivergenceError extends Error {
  override readonly name = 'CatalogDivergenceError'
}

/**
 * Applies the next catalog version. Must run in a transaction.
 * @throws CatalogDivergenceError, which rolls the transaction back, if the version or a digest does not
 * match.
 */
export function applyVersion(
  { products, variants, versions }: CatalogRows,
  record: CatalogVersionRecord,
): void {
  const own = versions.current()
  if (record.version !== own.version + 1 || record.previousDigest !== own.digest)
    throw new CatalogDivergenceError(
      `version ${record.version} does not follow the local version ${own.version}`,
    )
  const digest = new RunningDigest(own.digest)
  for (const change of record.changes) {
    if (change.product !== null && change.product.handle !== change.handle)
      throw new CatalogDivergenceError(`version ${record.version} has a product with a mismatched handle`)
    const textBefore = products.text(change.handle)
    if (textBefore !== null) digest.remove(textBefore)
    const before = textBefore === null ? null : parseProduct(textBefore)
    const product = change.product && decodeProduct(change.product)
    variants.recordFormer(before, product)
    if (product === null) {
      products.delete(change.handle)
      continue
    }
    const histories = change.product === null ? undefined : readPriceHistories(change.product)
    const text = JSON.stringify(encodeProduct(product, change.product?.imageCopies, histories))
    digest.add(text)
    products.put(product, text, before)
  }
  const result = digest.toDigest()
  if (result !== record.digest)
    throw new CatalogDivergenceError(
      `version ${record.version} claims digest ${record.digest}, but its rows hash to ${result}`,
    )
  versions.setCurrent({ version: record.version, digest: result })
  versions.append(record)
  versions.dropOldest()
}
