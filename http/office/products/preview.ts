/** The shop's own page of a product, as the form has it. Nothing is saved. */
import { html } from 'hono/html'
import type { Product } from '../../../node/catalog/product.ts'
import type { Handle } from '../../../node/kit/ids.ts'
import { catalogPages } from '../../catalog/pages.ts'
import { pathHandle } from '../../kit/input.ts'
import type { Page } from '../../page/pages.ts'
import type { Shop } from '../../shop.ts'
import type { OfficeVisit } from '../guard.ts'
import { office } from '../guard.ts'
import { readProductForm } from '../pictures/pages.ts'
import { fieldsOf } from './documents.ts'
import { readDraft } from './draft.ts'

const productPath = '/products/:handle'

/** The shop, with this product in its catalog. */
function shopWith(shop: Shop, product: Product): Shop {
  const { replica } = shop
  const text = JSON.stringify(product)
  const catalog = new Proxy(replica.catalog, {
    get: (target, name) => {
      if (name === 'productJson')
        return (handle: Handle) => (handle === product.handle ? text : target.productJson(handle))
      const value: unknown = Reflect.get(target, name, target)
      return typeof value === 'function' ? (value.bind(target) as unknown) : value
    },
  })
  return { ...shop, replica: { ...replica, catalog } }
}

async function preview(visit: OfficeVisit, handle: Handle, before: Product | null) {
  const { shop, context } = visit
  const { catalog } = shop.replica
  const { draft } = await readProductForm(visit)
  const read = readDraft(draft, before, catalog.currency())
  if ('errors' in read) {
    const body = html`<h1>There is no preview yet</h1>
      <p>The form has something that can’t be saved:</p>
      <ul>
        ${Object.values(read.errors).map((error) => html`<li>${error}</li>`)}
      </ul>
      <p>Close this page, and look at the form again.</p>`
    return { title: 'Preview', body, status: 400 }
  }
  const fields = fieldsOf(read.body, catalog.currency())
  const stamps = { catalogVersion: catalog.version(), updatedAt: new Date(shop.now()).toISOString() }
  const product: Product = { ...fields, status: 'active', handle, ...stamps }
  const page = catalogPages.find(({ path }) => path === productPath)
  if (page === undefined) throw new Error('the shop has no page for products')
  return await page.answer(shopWith(shop, product), context)
}

export const previewPages: readonly Page[] = [
  // A new product is shown under a name that none has.
  office.post('/admin/products/:handle/preview', (visit) => {
    const handle = pathHandle(visit.context)
    const text = visit.shop.replica.catalog.productJson(handle)
    return preview(visit, handle, text === null ? null : (JSON.parse(text) as Product))
  }),
]
