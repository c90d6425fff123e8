import { getTrustedMs } from '#node/core/log/calendar.ts'
import type { CatalogState } from '#node/core/log/catalog-versions.ts'
import { formatInstant, type ApplyOutcome } from '#node/core/log/outcome.ts'
import { effect, failed, succeeded } from '#node/core/module.ts'
import { fieldChangesMax } from '#util/audit.ts'
import { RunningDigest } from '#util/digest.ts'
import type { CatalogVersion, Handle, LogIndex, NodeName, VariantId } from '#util/ids.ts'
import { findMissingField } from '#util/json.ts'
import { withValues, type Message } from '#util/message.ts'
import { describeUnknownField } from '#util/stored.ts'
import {
  decodeProduct,
  encodeFields,
  encodeProduct,
  haveSameContent,
  readPriceHistories,
  parseStoredProduct,
} from './canonical.ts'
import { diffProducts, compareProducts } from './diff.ts'
import { checkGiftCard } from './gift-cards.ts'
import { applyImageCopies, hasRemoteImages } from './image-urls.ts'
import { keepsOtherVariants, mergeFields } from './merge.ts'
import type {
  CatalogChangeResult,
  CatalogHistoryEntry,
  ImageCopy,
  Product,
  ProductChange,
  ProductOutcome,
  StoredProduct,
} from './product.ts'
import type { CatalogRows } from './rows.ts'
import { applySaleRules } from './sales.ts'
import { checkShippingClasses } from './shipping-class.ts'
import { validateFields, type Rejection } from './validation.ts'
import { exceedsPriorPrice, formatVariantId, type Variant } from './variant.ts'

/**
 * Maximum JSON size of one version. Versions carry whole products, so a small command can produce a large
 * version.
 */
export const catalogVersionSizeBytesMax = 2 * 1024 * 1024

/**
 * The most products that one command may rename. Each rename creates a redirect, and the redirects of one log
 * entry must fit into one page when they are replicated.
 */
const renamesMax = 100

type CatalogChange = {
  readonly changes: readonly ProductChange[]
  readonly by: string
  readonly node?: NodeName | undefined
  /** If set, the remote images of the changed products are queued to be copied into the cluster. */
  readonly copiesImages?: true | undefined
  /** New image copies, by the product that uses them. */
  readonly imageCopies?: ReadonlyMap<Handle, readonly ImageCopy[]>
  /**
   * Called for each accepted upsert, with the ids of the variants that the upsert lists. Its result is added
   * to the outcome.
   */
  readonly onAccepted?: (position: number, variants: readonly VariantId[]) => Partial<ProductOutcome>
}

/** Reports the catalog version that a command created. */
export const versionCreated = effect<CatalogState>('catalog.version')

/** A product, its stored form and its canonical JSON. */
type Row = { readonly product: Product; readonly stored: StoredProduct; readonly text: string }

/** The state of a `catalog.write` command being applied. Later changes see the results of earlier changes. */
type Batch = {
  readonly tables: CatalogRows
  readonly currency: string
  readonly version: CatalogVersion
  readonly atMs: number
  readonly index: LogIndex
  /**
   * The current time, for deciding whether sales have ended and how old past prices are. If the clock has
   * jumped forward, this time excludes the jump until an operator confirms it.
   */
  readonly trustedMs: number
  readonly updatedAt: string
  readonly body: CatalogChange
  readonly digest: RunningDigest
  /** Each changed product before the batch and now, in the order in which the products were first changed. */
  readonly touched: Map<
    Handle,
    { readonly before: Product | null; readonly after: Row | null; readonly sizeBytes: number }
  >
  /** The products whose remote images are to be copied. */
  readonly toCopy: Set<Handle>
  /** The variants that each accepted upsert lists. */
  readonly accepted: Map<ProductChange, readonly Variant[]>
  sizeBytes: number
  /** The number of variant ids generated so far. */
  idsCount: number
  renamesCount: number
}

function rejected(handle: Handle, rejection: Rejection): ProductOutcome {
  return { handle, outcome: 'rejected', code: rejection.code, reason: rejection.reason }
}

function checkIfMatch(change: ProductChange, before: Product | null): Rejection | null {
  const wanted = change.ifMatch
  if (wanted === undefined) return null
  const unmet = (reason: Message): Rejection => ({ code: 'precondition-failed', reason })
  if (wanted === 'none') return before && unmet('the product exists already')
  if (before === null) return unmet('the product does not exist')
  if (wanted === '*' || wanted === before.catalogVersion) return null
  return unmet(
    withValues('the product was changed in catalog version {version}', { version: before.catalogVersion }),
  )
}

/**
 * Refuses to change a product that has a field written by a newer release, because `encodeProduct` would drop
 * that field.
 */
function checkKnownFields({ stored }: Row): Rejection | null {
  const field = findMissingField(stored, encodeFields(stored))
  return field === null ? null : { code: 'conflict', reason: describeUnknownField(field) }
}

/** Records a change in the batch and its digest. Returns false if the version would exceed its size limit. */
function recordChange(batch: Batch, handle: Handle, before: Row | null, after: Row | null): boolean {
  const earlier = batch.touched.get(handle)
  const sizeBytes = after === null ? handle.length : Buffer.byteLength(after.text)
  const total = batch.sizeBytes - (earlier?.sizeBytes ?? 0) + sizeBytes
  if (total > catalogVersionSizeBytesMax) return false
  batch.sizeBytes = total
  if (before !== null) batch.digest.remove(before.text)
  if (after !== null) batch.digest.add(after.text)
  const first = earlier === undefined ? (before?.product ?? null) : earlier.before
  batch.touched.set(handle, { before: first, after, sizeBytes })
  return true
}

const tooLarge: Rejection = {
  code: 'too-large',
  reason: withValues(
    'one catalog version holds at most {count} bytes of products; send it in a batch of its own',
    { count: catalogVersionSizeBytesMax },
  ),
}

function remove(batch: Batch, handle: Handle, before: Row | null): ProductOutcome {
  if (before === null) return { handle, outcome: 'absent' }
  if (!recordChange(batch, handle, before, null)) return rejected(handle, tooLarge)
  batch.tables.products.delete(handle, before.product)
  return { handle, outcome: 'deleted' }
}

/**
 * Deletes a renamed product's row under its old handle, and leaves the rows of its variants for `put` to
 * replace. Returns false, and does nothing, if the renamed product would exceed the version's size limit or
 * its limit on renames.
 */
function removeRenamed(batch: Batch, before: Row, after: Row): boolean {
  const { handle } = before.product
  const sizeBytes = batch.sizeBytes + handle.length + Buffer.byteLength(after.text)
  if (sizeBytes > catalogVersionSizeBytesMax || batch.renamesCount === renamesMax) return false
  batch.renamesCount += 1
  recordChange(batch, handle, before, null)
  batch.tables.products.delete(handle, null)
  return true
}

/**
 * Returns an unused variant id, and adds it to `owned`. Generated ids never collide with each other, so the
 * loop only skips ids that a client has chosen itself.
 */
function createVariantId(batch: Batch, owned: Set<VariantId>): VariantId {
  for (;;) {
    batch.idsCount += 1
    const id = formatVariantId(batch.atMs, batch.version, batch.idsCount)
    if (batch.tables.variants.findOwner(id) !== null) continue
    owned.add(id)
    return id
  }
}

/**
 * Returns the warnings for a change's outcome: variants that became tax-exempt, and reductions whose
 * compare-at price exceeds the lowest price of the last 30 days.
 */
function describeSurprises(before: Product | null, { variants }: Product): Partial<ProductOutcome> {
  const notable = variants.filter((variant) => !variant.taxable || exceedsPriorPrice(variant))
  if (notable.length === 0) return {}
  const earlier = new Map((before?.variants ?? []).map((variant) => [variant.id, variant]))
  const isRepriced = ({ id, price, compareAtPrice }: Variant): boolean =>
    price.amount !== earlier.get(id)?.price.amount ||
    compareAtPrice?.amount !== earlier.get(id)?.compareAtPrice?.amount
  const untaxed = notable.filter(({ id, taxable }) => !taxable && earlier.get(id)?.taxable !== false)
  return {
    ...(untaxed.length > 0 && { variantsUntaxed: untaxed.length }),
    ...(notable.filter(exceedsPriorPrice).some(isRepriced) && { exceedsPriorPrice: true }),
  }
}

function reportAddedVariants({ tables, index }: Batch, before: Product | undefined, after: Product): void {
  const earlier = new Set((before?.variants ?? []).map((variant) => variant.id))
  const added = after.variants.map((variant) => variant.id).filter((id) => !earlier.has(id))
  if (added.length > 0) tables.variants.addedByCommand.emit(added, [...earlier], index)
}

function recordImport(
  { tables }: Batch,
  change: ProductChange,
  from: Handle,
  named: readonly Variant[],
): void {
  if (from !== change.handle) tables.lastImports.copy(from, change.handle)
  if (change.op !== 'merge' || change.stamps === undefined || !tables.supports({ level: 5 })) return
  const ids = named.map(({ id }) => id)
  tables.lastImports.record(change.handle, change.stamps, ids)
}

function put(
  batch: Batch,
  change: Exclude<ProductChange, { op: 'delete' }>,
  before: Row | null,
): ProductOutcome {
  const { handle } = change
  const unknown = before && checkKnownFields(before)
  if (unknown !== null) return rejected(handle, unknown)
  const { products, variants } = batch.tables
  // The product's earlier ids and the generated ids can't belong to another product, so they need no lookup.
  const owned = new Set(before?.product.variants.map(({ id }) => id))
  const merged = mergeFields(change, before?.product ?? null, () => createVariantId(batch, owned))
  if ('reason' in merged) return rejected(handle, merged)
  const { othersCount } = merged
  const added = batch.body.imageCopies?.get(handle)
  const { fields, copies } = applyImageCopies(merged.fields, before?.stored.imageCopies, added)
  const previousHandle = before?.product.handle ?? handle
  const rejection = validateFields(handle, fields, batch.currency, (id) =>
    owned.has(id) ? null : variants.findOwner(id),
  )
  const refusal =
    rejection ??
    checkGiftCard(batch.tables, before?.product, fields) ??
    checkShippingClasses(batch.tables, before?.product, fields)
  if (refusal !== null) return rejected(handle, refusal)
  const earlier = before && { product: before.product, histories: readPriceHistories(before.stored) }
  const trustsCompareAtPrices = change.op === 'merge' && change.trustsCompareAtPrices === true
  const sales = applySaleRules(fields, earlier, {
    nowMs: batch.trustedMs,
    trustsCompareAtPrices,
    hasFurtherCurrencies: batch.tables.currency.listFurther().length > 0,
  })
  if ('reason' in sales) return rejected(handle, sales)
  if (batch.body.copiesImages && hasRemoteImages(fields)) batch.toCopy.add(handle)
  const stored = encodeProduct(
    {
      ...fields,
      variants: sales.variants,
      handle,
      catalogVersion: batch.version,
      updatedAt: batch.updatedAt,
    },
    copies,
    sales.histories,
  )
  const after = { product: decodeProduct(stored), stored, text: JSON.stringify(stored) }
  const counts =
    othersCount === 0
      ? {}
      : { [keepsOtherVariants(change) ? 'variantsKept' : 'variantsDeleted']: othersCount }
  const isUnchanged = before !== null && haveSameContent(before.text, after.text)
  const isRenamed = previousHandle !== handle
  if (isRenamed && !removeRenamed(batch, before!, after)) return rejected(handle, tooLarge)
  const replaced = isRenamed ? null : before
  if (!isUnchanged && !recordChange(batch, handle, replaced, after)) return rejected(handle, tooLarge)
  batch.accepted.set(change, merged.named)
  recordImport(batch, change, previousHandle, merged.named)
  if (isUnchanged) return { handle, outcome: 'unchanged', ...counts }
  products.put(after.product, after.text, before?.product ?? null)
  reportAddedVariants(batch, before?.product, after.product)
  const surprises = describeSurprises(before?.product ?? null, after.product)
  const outcome = before === null ? 'created' : 'updated'
  return { handle, outcome, ...(isRenamed && { previousHandle }), ...counts, ...surprises }
}

function applyChange(batch: Batch, change: ProductChange): ProductOutcome {
  const read = (handle: Handle): Row | null => {
    const text = batch.tables.products.text(handle)
    if (text === null) return null
    const stored = parseStoredProduct(text)
    return { product: decodeProduct(stored), stored, text }
  }
  const { handle } = change
  const previousHandle = (change.op === 'merge' && change.previousHandle) || handle
  const current = read(handle)
  const before = previousHandle === handle ? current : read(previousHandle)
  const unmet = checkIfMatch(change, before?.product ?? null)
  if (unmet !== null) return rejected(handle, unmet)
  if (current !== null && before !== null && current !== before)
    return rejected(handle, {
      code: 'conflict',
      reason: withValues('another product has the handle {handle}', { handle }),
    })
  if (change.op !== 'delete') return put(batch, change, before ?? current)
  return remove(batch, handle, before)
}

/**
 * Notifies other modules of the changed products, and returns the outcomes with the additions of
 * `onAccepted`. It runs after all changes are applied, because a variant may move between products within one
 * batch.
 */
function notify(
  { tables, touched, accepted, body }: Batch,
  outcomes: readonly ProductOutcome[],
): ProductOutcome[] {
  for (const { before, after } of touched.values())
    tables.variants.changedByCommand.emit(before, after?.product ?? null)
  return outcomes.map((outcome, position) => {
    const named = body.onAccepted && accepted.get(body.changes[position]!)
    if (named === undefined) return outcome
    const ids = named.map(({ id }) => id)
    return { ...outcome, ...body.onAccepted?.(position, ids) }
  })
}

/** Builds the history entries, in the order in which the products were first changed. */
function buildHistory(batch: Batch, diff = diffProducts): CatalogHistoryEntry[] {
  const { body } = batch
  const stamps = { version: batch.version, at: batch.updatedAt, by: body.by, node: body.node ?? null }
  return [...batch.touched].map(([handle, { before, after }]) =>
    before && after
      ? { ...stamps, handle, change: 'updated', fields: diff(before, after.product) }
      : { ...stamps, handle, change: after ? 'created' : 'deleted', fields: [] },
  )
}

/**
 * Applies product changes in order, as one new catalog version (none if nothing changed). A rejected change
 * does not affect the others. Fails with `conflict` before the cluster is bootstrapped.
 */
export function applyCatalogChange(
  tables: CatalogRows,
  body: CatalogChange,
  { atMs, index }: { readonly atMs: number; readonly index: LogIndex },
): ApplyOutcome<CatalogChangeResult> {
  const currency = tables.currency.code()
  if (currency === null) return failed('conflict', 'the cluster does not exist yet')
  const own = tables.versions.current()
  const batch: Batch = {
    tables,
    currency,
    version: own.version + 1,
    atMs,
    index,
    trustedMs: getTrustedMs(tables),
    updatedAt: formatInstant(atMs),
    body,
    digest: new RunningDigest(own.digest),
    touched: new Map(),
    toCopy: new Set(),
    accepted: new Map(),
    sizeBytes: 0,
    idsCount: 0,
    renamesCount: 0,
  }
  const outcomes = notify(
    batch,
    body.changes.map((change) => applyChange(batch, change)),
  )
  if (batch.toCopy.size > 0) tables.copyRequests.append([...batch.toCopy], tables.clusterTimeMs())
  // A product that the batch has both created and deleted is no change.
  for (const [handle, { before, after }] of batch.touched) if (!before && !after) batch.touched.delete(handle)
  const changes = [...batch.touched].map(([handle, { after }]) => ({
    handle,
    product: after?.stored ?? null,
  }))
  if (changes.length === 0) return succeeded({ version: own.version, outcomes })
  const digest = batch.digest.toDigest()
  const record = { version: batch.version, previousDigest: own.digest, digest, changes }
  const history = buildHistory(batch)
  tables.versions.setCurrent({ version: record.version, digest })
  tables.versions.append(record)
  const isCut = history.some(({ fields }) => fields.length === fieldChangesMax)
  tables.history.append(history, () =>
    isCut ? buildHistory(batch, (before, after) => [...compareProducts(before, after)]) : history,
  )
  for (const { before, after } of batch.touched.values())
    tables.variants.recordFormer(before, after?.product ?? null)
  return succeeded({ version: record.version, outcomes }, versionCreated({ version: record.version, digest }))
}
