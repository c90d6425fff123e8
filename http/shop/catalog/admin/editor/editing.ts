/** Reads a submitted product form for the routes that save and preview it. */

import { setImmediate } from 'node:timers/promises'
import type { Product, ProductFields, ProductPatch } from '../../../../../node/shop/catalog/product.ts'
import { SoukError } from '../../../../../node/util/errors.ts'
import { invalidRequest } from '../../../../../node/util/field-errors.ts'
import { parseHandle, type Handle } from '../../../../../node/util/ids.ts'
import type { AppContext } from '../../../../core/context.ts'
import type { AdminVisit } from '../../../../core/routes/admin-page.ts'
import { requireVersion } from '../../../../core/routes/versions.ts'
import type { Errors, FormValues } from '../../../../core/ui/forms/fields.ts'
import { getAmountFormat } from '../../../../core/ui/forms/numbers.ts'
import { readProductForm } from '../../../images/admin/pages.ts'
import { toDraft, type Draft } from './draft.ts'
import { toPatch } from './patch.ts'
import { applySteps, type StepResult } from './steps.ts'
import { readSubmission } from './submission.ts'

/** What a form was loaded from. */
export type Source = {
  /** The stored fields that the form's edits are relative to. Null for an empty form. */
  readonly base: ProductFields | null
  /** The unedited form of `base`. */
  readonly stored: Draft
  /** The catalog version of `base`, unless the form creates a product. */
  readonly version: number | null
  /** The product that a new one is a duplicate of. */
  readonly copyOf: Handle | null
}

/** Returns the product with this handle. @throws `not-found` */
export function requireProduct(shop: AppContext, handle: Handle): Product {
  const product = shop.node.catalog.product(handle)
  if (product === null) throw new SoukError('not-found', 'there is no such product')
  return product
}

/** Parses the catalog version that a form was loaded from. @throws `invalid-request` */
export function parseVersion(text = ''): number {
  if (!/^\d{1,15}$/.test(text)) throw invalidRequest('form: version: not a catalog version')
  return Number(text)
}

/** Returns the source of a form that edits `product`. */
export function toSource(shop: AppContext, product: Product, version = product.catalogVersion): Source {
  return { base: product, stored: toDraft(product, getAmountFormat(shop)), version, copyOf: null }
}

/** Returns the source of a form for a new product. A duplicate starts as a draft, without SKUs and barcodes. */
export function toNewSource(shop: AppContext, from: string | undefined): Source {
  const currency = getAmountFormat(shop)
  if (from === undefined) return { base: null, stored: toDraft(null, currency), version: null, copyOf: null }
  const product = requireProduct(shop, parseHandle(from))
  const variants = product.variants.map((variant) => ({ ...variant, sku: null, barcode: null }))
  const title = `Copy of ${product.title}`.slice(0, 500).toWellFormed().trim()
  const base = { ...product, title, status: 'draft', variants } as const
  return { base, stored: toDraft(base, currency), version: null, copyOf: product.handle }
}

/** Finds the version that a form was loaded from. If it is no longer retained, the current one stands in for it. */
async function findSource(shop: AppContext, handle: Handle | null, form: FormValues): Promise<Source> {
  if (handle === null) return toNewSource(shop, form['from'])
  const version = parseVersion(form['baseVersion'])
  await requireVersion(shop, version)
  const current = requireProduct(shop, handle)
  const loaded = current.catalogVersion === version ? current : shop.node.catalog.productAt(handle, version)
  return toSource(shop, loaded ?? current, version)
}

/** A submitted form after its edits. `remark` reports on its uploads. */
export type Editing = StepResult & {
  readonly form: FormValues
  readonly source: Source
  readonly remark: string | null
}

/** Reads the form of the product `handle`, or of a new product. @throws `not-found`, `behind`, `invalid-request` */
export async function readEditing(visit: AdminVisit, handle: Handle | null): Promise<Editing> {
  const { shop } = visit
  const { form, uploaded, remark } = await readProductForm(visit)
  const source = await findSource(shop, handle, form)
  const draft = readSubmission(form, source.stored, uploaded)
  const result = applySteps(draft, form, getAmountFormat(shop))
  // With 2,048 variants, reading a form takes tens of milliseconds, and so does each thing that follows.
  await setImmediate()
  return { ...result, form, source, remark }
}

/** Returns the patch that saves a form, or its errors by input name. */
export function validateEditing(
  shop: AppContext,
  { draft, errors, source: { base, stored } }: Editing,
): { readonly fields: ProductPatch } | { readonly errors: Errors } {
  if (Object.keys(errors).length > 0) return { errors }
  return toPatch(draft, base === null ? null : stored, getAmountFormat(shop))
}
