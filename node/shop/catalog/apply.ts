import { formatInstant, type ApplyOutcome } from '../../core/log/outcome.ts'
import { effect, failed, succeeded } from '../../core/module.ts'
import { RunningDigest } from '../../util/digest.ts'
import type { CatalogVersion, Handle, NodeName } from '../../util/ids.ts'
import { canonicalProduct, haveSameContent } from './canonical.ts'
import { diffProducts } from './diff.ts'
import type {
  CatalogChangeResult,
  CatalogHistoryEntry,
  CatalogVersionRecord,
  Product,
  ProductChange,
  ProductFields,
  ProductOutcome,
} from './product.ts'
import type { CatalogRows } from './rows.ts'
import { validateFields, mergeFields, type Rejection } from './validation.ts'

/** Maximum JSON size of one version. Versions carry whole products, so a small command can produce a large version. */
export const catalogVersionSizeBytesMax = 2 * 1024 * 1024

type CatalogChange = {
  readonly changes: readonly ProductChange[]
  readonly by: string
  readonly node?: NodeName | undefined
}

/** Reports the catalog version that a command created, with its diff for each product. */
export const versionCreated = effect<{
  record: CatalogVersionRecord
  history: readonly CatalogHistoryEntry[]
}>()

/** A product and its canonical JSON. */
type StoredProduct = { readonly product: Product; readonly text: string }

/** The state of a `catalog.change` command being applied. Later changes see the results of earlier changes. */
type Batch = {
  readonly tables: CatalogRows
  readonly currency: string
  readonly version: CatalogVersion
  readonly updatedAt: string
  readonly digest: RunningDigest
  /** Each changed product before the batch and now, in the order in which the products were first changed. */
  readonly touched: Map<
    Handle,
    { readonly before: Product | null; readonly after: Product | null; readonly sizeBytes: number }
  >
  sizeBytes: number
}

function rejected(handle: Handle, rejection: Rejection): ProductOutcome {
  return { handle, outcome: 'rejected', code: rejection.code, reason: rejection.reason }
}

function checkIfMatch(change: ProductChange, before: Product | null): Rejection | null {
  const wanted = change.ifMatch
  if (wanted === undefined) return null
  const unmet = (reason: string): Rejection => ({ code: 'precondition-failed', reason })
  if (wanted === 'none') return before === null ? null : unmet('the product exists already')
  if (before === null) return unmet('the product does not exist')
  if (wanted === '*' || wanted === before.catalogVersion) return null
  return unmet(`the product was changed in catalog version ${before.catalogVersion}`)
}

/** Records a change in the batch and its digest. Returns false if the version would exceed its size limit. */
function recordChange(
  batch: Batch,
  handle: Handle,
  before: StoredProduct | null,
  after: StoredProduct | null,
): boolean {
  const earlier = batch.touched.get(handle)
  const sizeBytes = after === null ? handle.length : Buffer.byteLength(after.text)
  const total = batch.sizeBytes - (earlier?.sizeBytes ?? 0) + sizeBytes
  if (total > catalogVersionSizeBytesMax) return false
  batch.sizeBytes = total
  if (before !== null) batch.digest.remove(before.text)
  if (after !== null) batch.digest.add(after.text)
  const first = earlier === undefined ? (before?.product ?? null) : earlier.before
  batch.touched.set(handle, { before: first, after: after?.product ?? null, sizeBytes })
  return true
}

const tooLarge: Rejection = {
  code: 'too-large',
  reason: `one catalog version holds at most ${catalogVersionSizeBytesMax} bytes of products; send it in a batch of its own`,
}

function remove(batch: Batch, handle: Handle, before: StoredProduct | null): ProductOutcome {
  if (before === null) return { handle, outcome: 'absent' }
  if (!recordChange(batch, handle, before, null)) return rejected(handle, tooLarge)
  batch.tables.products.delete(handle)
  return { handle, outcome: 'deleted' }
}

function put(
  batch: Batch,
  handle: Handle,
  before: StoredProduct | null,
  given: ProductFields | Rejection,
): ProductOutcome {
  if ('reason' in given) return rejected(handle, given)
  const fields = { ...given, tags: [...new Set(given.tags)] }
  const rejection = validateFields(handle, fields, batch.currency, (sku) =>
    batch.tables.products.skuOwner(sku),
  )
  if (rejection !== null) return rejected(handle, rejection)
  const stamps = { catalogVersion: batch.version, updatedAt: batch.updatedAt }
  const product = canonicalProduct({ ...fields, handle, ...stamps })
  const after = { product, text: JSON.stringify(product) }
  if (before !== null && haveSameContent(before.text, after.text)) return { handle, outcome: 'unchanged' }
  if (!recordChange(batch, handle, before, after)) return rejected(handle, tooLarge)
  batch.tables.products.put(product, after.text, before?.product ?? null)
  return { handle, outcome: before === null ? 'created' : 'updated' }
}

function applyChange(batch: Batch, change: ProductChange): ProductOutcome {
  const text = batch.tables.products.text(change.handle)
  const before = text === null ? null : { product: JSON.parse(text) as Product, text }
  const productBefore = before?.product ?? null
  const unmet = checkIfMatch(change, productBefore)
  if (unmet !== null) return rejected(change.handle, unmet)
  switch (change.op) {
    case 'delete':
      return remove(batch, change.handle, before)
    case 'replace':
      return put(batch, change.handle, before, change.fields)
    case 'merge':
      return put(batch, change.handle, before, mergeFields(change.fields, productBefore))
  }
}

/** Builds the history entries, in the order in which the products were first changed. */
function buildHistory(batch: Batch, body: CatalogChange): CatalogHistoryEntry[] {
  const stamps = { version: batch.version, at: batch.updatedAt, by: body.by, node: body.node ?? null }
  return [...batch.touched].flatMap(([handle, { before, after }]): CatalogHistoryEntry[] => {
    if (after === null) return before === null ? [] : [{ ...stamps, handle, change: 'deleted', fields: [] }]
    if (before === null) return [{ ...stamps, handle, change: 'created', fields: [] }]
    return [{ ...stamps, handle, change: 'updated', fields: diffProducts(before, after) }]
  })
}

/**
 * Applies product changes in order, as one new catalog version (none if nothing changed). A rejected change does not affect
 * the others. Fails with `conflict` before the cluster is bootstrapped.
 */
export function applyCatalogChange(
  tables: CatalogRows,
  body: CatalogChange,
  atMs: number,
): ApplyOutcome<CatalogChangeResult> {
  const currency = tables.currency.code()
  if (currency === null) return failed('conflict', 'the cluster does not exist yet')
  const own = tables.versions.current()
  const batch: Batch = {
    tables,
    currency,
    version: own.version + 1,
    updatedAt: formatInstant(atMs),
    digest: new RunningDigest(own.digest),
    touched: new Map(),
    sizeBytes: 0,
  }
  const outcomes = body.changes.map((change) => applyChange(batch, change))
  const changes = [...batch.touched]
    .filter(([, { before, after }]) => before !== null || after !== null)
    .map(([handle, { after }]) => ({ handle, product: after }))
  if (changes.length === 0) return succeeded({ version: own.version, outcomes })
  const digest = batch.digest.toDigest()
  const record = { version: batch.version, previousDigest: own.digest, digest, changes }
  const history = buildHistory(batch, body)
  tables.versions.setCurrent({ version: record.version, digest })
  tables.versions.append(record)
  tables.history.append(history)
  return succeeded({ version: record.version, outcomes }, versionCreated({ record, history }))
}
