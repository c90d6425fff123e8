/** The input with which staff choose products. */

import { expect, test } from 'vitest'
import type { AppContext } from '#http/core/context.ts'
import { Invalid } from '#http/core/ui/forms/input.ts'
import { productsInput } from '#http/shop/catalog/admin/products-input.ts'
import type { NodeApi } from '#node/api.ts'
import { stockedShop } from '#test/fixtures/shop.ts'

test('the products input accepts a title, link or handle on each line, and its error quotes a line that matches no product', async () => {
  const { app } = await stockedShop()
  const shop = { node: app.node as NodeApi, i18n: { locale: 'en' } } as AppContext
  const { definition } = productsInput(shop, { countMax: 30, kept: ['deleted'] })
  const parse = (...lines: string[]) => definition.parse({ products: lines.join('\r\n') }, 'products')
  const unknown = (length: number) => Array.from({ length }, (_, at) => `unknown ${at}`)
  const handles = ['lamp', 'shirt', 'secret', 'deleted']
  expect(parse('brass lamp', '', 'https://shop.test/products/shirt?a', 'secret', 'deleted', 'lamp')).toEqual(
    handles,
  )
  expect(definition.parse(definition.format(handles, 'products'), 'products')).toEqual(handles)
  expect(parse()).toEqual([])
  expect(parse('lamp', 'zzzzz')).toEqual(new Invalid('zzzzz: No product matches this.'))
  expect(parse(...unknown(21))).toEqual(new Invalid('Enter at most 20 new titles at a time, or use links.'))
  expect(parse(...unknown(31))).toEqual(new Invalid('Enter at most 30 products.'))
})
