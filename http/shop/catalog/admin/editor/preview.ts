import { html } from 'hono/html'
import type { Product } from '../../../../../node/shop/catalog/product.ts'
import type { Handle } from '../../../../../node/util/ids.ts'
import type { AppContext } from '../../../../core/context.ts'
import { adminPage, type AdminVisit } from '../../../../core/routes/admin-page.ts'
import { imageFormLimits } from '../../../images/uploads.ts'
import { pathHandle } from '../../schemas.ts'
import { catalogPages } from '../../storefront/pages.ts'
import { readEditing, validateEditing } from './editing.ts'
import { applyPatch } from './patch.ts'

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
  const editing = await readEditing(visit, handle === '-' ? null : handle)
  const read = validateEditing(shop, editing)
  if ('errors' in read) {
    const body = html`<h1>Preview unavailable</h1>
      <p>The form has errors:</p>
      <ul>
        ${[...new Set(Object.values(read.errors))].map((error) => html`<li>${error}</li>`)}
      </ul>
      <p>Close this tab and correct the form.</p>`
    return { title: 'Preview', body, status: 400 }
  }
  const fields = applyPatch(handle, read.fields, editing.source.base)
  const stamps = { catalogVersion: catalog.version(), updatedAt: new Date(shop.now()).toISOString() }
  const product: Product = { ...fields, status: 'active', handle, ...stamps }
  const page = catalogPages.find(({ path }) => path === '/products/:handle')
  if (page === undefined) throw new Error('the shop has no page for products')
  return await page.respond(withUnsavedProduct(shop, product), context)
}

/** The route that renders an unsaved product form as its storefront page. A new product uses the handle `-`. */
export const previewPages = [
  adminPage('catalog:write').post('/admin/products/:handle/preview', imageFormLimits, preview),
]
