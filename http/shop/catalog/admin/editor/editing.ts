/** Reads a submitted product form and saves it. */

import { setImmediate } from 'node:timers/promises'
import type { AppContext } from '#http/core/context.ts'
import type { AdminVisit } from '#http/core/routes/admin-page.ts'
import { computeCommandId } from '#http/core/routes/input.ts'
import { requireVersion } from '#http/core/routes/versions.ts'
import { type FormValues, hasErrors } from '#http/core/ui/forms/fields.ts'
import { getAmountFormat } from '#http/core/ui/forms/numbers.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import { commitProductChange, requireProduct, skipImageCopies } from '#http/shop/catalog/actions.ts'
import { readProductForm } from '#http/shop/images/admin/pages.ts'
import { type Product, type ProductFields, type ProductChange } from '#node/shop/catalog/product.ts'
import type { ImportedProduct } from '#node/shop/stock/stock.ts'
import { hasErrorCode } from '#util/errors.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { parseHandle, type Handle } from '#util/ids.ts'
import { truncate } from '#util/unicode.ts'
import { toDraft, type Draft } from './draft.ts'
import { toPatch, type PatchResult } from './patch.ts'
import { applySteps, type StepResult } from './steps.ts'
import { readSubmission } from './submission.ts'

/** The stored product that a product form was loaded from, against which staff's edits are detected. */
export type Source = {
  /** The stored fields that the form's edits are relative to. Null for an empty form. */
  readonly base: ProductFields | null
  /** `base` converted to the form's state, before any edits. */
  readonly stored: Draft
  /** The catalog version of `base`, or null if the form creates a new product. */
  readonly version: number | null
  /** If the form duplicates a product, the handle of the original. */
  readonly copyOf: Handle | null
}

/**
 * Parses the catalog version that a form was loaded from.
 * @throws `invalid-request`
 */
export function parseVersion(text = ''): number {
  if (!/^\d{1,15}$/.test(text)) throw invalidRequest('form: version: not a catalog version')
  return Number(text)
}

/** Returns the source of a form that edits `product`. */
export function toSource(shop: AppContext, product: Product, version = product.catalogVersion): Source {
  return { base: product, stored: toDraft(shop, product, product.handle), version, copyOf: null }
}

/**
 * Returns the source of a form for a new product. A duplicate starts as a draft, without SKUs, barcodes and
 * metadata.
 */
export function toNewSource(shop: AppContext, from: string | undefined): Source {
  if (from === undefined) return { base: null, stored: toDraft(shop, null), version: null, copyOf: null }
  const product = requireProduct(shop, parseHandle(from))
  const variants = product.variants.map((variant) => ({
    ...variant,
    sku: null,
    barcode: null,
    priorPrice: undefined,
    metadata: undefined,
  }))
  const title = truncate(t('Copy of {title}', { title: product.title }), 500).trim()
  const base = { ...product, title, status: 'draft', variants, metadata: undefined } as const
  return { base, stored: toDraft(shop, base), version: null, copyOf: product.handle }
}

/**
 * Returns the first state of a form that duplicates a product. The copy of a tracked variant has a stock of
 * 0, so that it doesn't sell without a limit.
 * @throws `no-primary`
 */
export async function toCopyDraft({ node }: AppContext, { stored }: Source): Promise<Draft> {
  const levels = await node.stock.getLevels(stored.variants.flatMap(({ id }) => id ?? []))
  if (levels.every(({ level }) => level === null)) return stored
  const variants = stored.variants.map((variant, at) => ({ ...variant, stock: levels[at]?.level ? '0' : '' }))
  return { ...stored, variants }
}

/**
 * Loads the product version that a submitted form was based on. If that version is no longer retained, it
 * uses the current product's fields instead.
 */
async function findSource(shop: AppContext, handle: Handle | null, form: FormValues): Promise<Source> {
  if (handle === null) return toNewSource(shop, form['from'])
  const version = parseVersion(form['baseVersion'])
  await requireVersion(shop, version)
  const current = requireProduct(shop, handle)
  const loaded = current.catalogVersion === version ? current : shop.node.catalog.productAt(handle, version)
  return toSource(shop, loaded ?? current, version)
}

/**
 * A submitted form, after its edits were applied to the draft. `remark` is a message for staff about its
 * image uploads, if there is one.
 */
export type Editing = StepResult & {
  readonly form: FormValues
  readonly source: Source
  readonly remark: string | null
}

/**
 * Reads the form of the product `handle`, or of a new product.
 * @throws `not-found`, `behind`, `invalid-request`
 */
export async function readEditing(visit: AdminVisit, handle: Handle | null): Promise<Editing> {
  const { shop } = visit
  const { form, uploaded, remark } = await readProductForm(visit)
  const source = await findSource(shop, handle, form)
  // Yield to the event loop twice. With 2,048 variants, loading the product, reading the form, and validating
  // or rendering it afterward each take up to 100 ms.
  await setImmediate()
  const draft = readSubmission(form, source.stored, uploaded)
  const result = applySteps(draft, form, getAmountFormat(shop))
  await setImmediate()
  return { ...result, form, source, remark }
}

/** Validates a form, and converts it to a patch. */
export function validateEditing(shop: AppContext, { draft, errors, source }: Editing): PatchResult {
  return hasErrors(errors) ? { errors } : toPatch(shop, draft, source.base && source.stored, source.base)
}

/**
 * How often a save is retried after a conflict with the background job that copies remote images. That job
 * changes a product only every few seconds, so one retry is nearly always enough.
 */
const retriesMax = 3

/**
 * Commits a form's change. The command id is derived from the form and its idempotency key, so submitting the
 * form twice applies it once. `stock` has the first stock of the variants that the change creates.
 *
 * A background job copies remote images into the shop and rewrites their URLs in products. If only that job
 * changed the product while staff were editing, the save is retried against the newer version. The form's old
 * image URLs can't undo the job's work, because the catalog replaces them in every later change.
 */
export async function save(
  { shop, staff }: AdminVisit,
  form: FormValues,
  change: ProductChange,
  stock?: ImportedProduct['stock'],
): Promise<void> {
  const { op, handle } = change
  for (let { ifMatch } = change, retries = 0; ; retries += 1) {
    const id = computeCommandId('office', [op, handle, form, ...(retries === 0 ? [] : [ifMatch])])
    try {
      await commitProductChange(shop, { ...change, ifMatch }, staff.name, id, stock)
      return
    } catch (error) {
      const isConflict = hasErrorCode(error, 'precondition-failed')
      if (!isConflict || typeof ifMatch !== 'number' || retries === retriesMax) throw error
      const version = await skipImageCopies(shop, change, ifMatch)
      if (version === ifMatch) throw error
      ifMatch = version
    }
  }
}
