import { randomUUID } from 'node:crypto'
import { html } from 'hono/html'
import { mergeFields } from '../../../node/shop/catalog/merge.ts'
import type { Product } from '../../../node/shop/catalog/product.ts'
import type { Handle, VariantId } from '../../../node/util/ids.ts'
import { pathHandle, invalidRequest } from '../../common/input.ts'
import type { AppContext } from '../../context.ts'
import { toProductFields } from '../../import-export/product-input.ts'
import { catalogPages } from '../../storefront/catalog/pages.ts'
import { readProductForm } from '../images/pages.ts'
import { adminPage, type AdminVisit } from '../login.ts'
import { readDraft } from './draft.ts'

/** Returns a context whose catalog serves the unsaved product under its handle. */
function withUnsavedProduct(shop: AppContext, product: Product): AppContext {
  const { node } = shop
  const catalog = new Proxy(node.catalog, {
    get: (target, name) => {
      if (name === 'product')
        return (handle: Handle) => (handle === product.handle ? product : target.product(handle))
      const value: unknown = Reflect.get(target, name, target)
      return typeof value === 'function' ? (value.bind(target) as unknown) : value
    },
  })
  return { ...shop, node: { ...node, catalog } }
}

async function preview(visit: AdminVisit) {
  const { shop, context } = visit
  const { catalog } = shop.node
  const handle = pathHandle(context)
  const before = shop.node.catalog.product(handle)
  const { draft } = await readProductForm(visit)
  const read = readDraft(draft, before, catalog.currency())
  if ('errors' in read) {
    const body = html`<h1>Preview unavailable</h1>
      <p>The form has errors:</p>
      <ul>
        ${Object.values(read.errors).map((error) => html`<li>${error}</li>`)}
      </ul>
      <p>Close this tab and correct the form.</p>`
    return { title: 'Preview', body, status: 400 }
  }
  const fields = toProductFields(read.body, catalog.currency())
  const stamps = { catalogVersion: catalog.version(), updatedAt: new Date(shop.now()).toISOString() }
  const merged = mergeFields({ op: 'merge', handle, fields }, before, {
    createId: () => randomUUID() as VariantId,
    isLegacy: false,
  })
  if ('reason' in merged) throw invalidRequest(merged.reason)
  const product: Product = { ...merged.fields, status: 'active', handle, ...stamps }
  const page = catalogPages.find(({ path }) => path === '/products/:handle')
  if (page === undefined) throw new Error('the shop has no page for products')
  return await page.respond(withUnsavedProduct(shop, product), context)
}

/** The route that renders an unsaved product form as its storefront page. A new product uses the handle `-`. */
export const previewPages = [adminPage('catalog:write').post('/admin/products/:handle/preview', preview)]
