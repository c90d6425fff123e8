/**
 * The form for the collapsible rows below a product's description. Each row shows a content page, such as a
 * size guide.
 */

import type { AppContext } from '#http/core/context.ts'
import { paragraph } from '#http/core/ui/components.ts'
import { editPages } from '#http/core/ui/forms/editor.ts'
import { asPair, type Choice, section } from '#http/core/ui/forms/fields.ts'
import type { InputTypes } from '#http/core/ui/forms/inputs.ts'
import { msg, t, tLink } from '#http/core/ui/i18n/admin.ts'
import { productPath } from '#http/shop/catalog/paths.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import { lengthsMax } from '#node/shop/theme/schema/content-fields.ts'
import { type Theme, themeLimits } from '#node/shop/theme/schema/theme.ts'
import { draftFields, editorForm, pageLinks, productRowsPath as path } from './frame.ts'

const rowFields = ['productRows'] as const

function rowsInput(input: InputTypes, { node }: AppContext, stored: Theme['productRows']) {
  const missing = stored.filter(({ page }) => node.content.findPageOrDraft(page) === null)
  const choices: Choice[] = [
    ['', t('None')],
    ...node.content.pagesWithDrafts.map(({ name, title }): Choice => [name, title]),
    ...missing.map(({ page }): Choice => [page, page]),
  ]
  const row = (index: number) => {
    const page = input.select(t('Page'), choices, { name: `page.${index}`, marker: '' })
    const options = { name: `tag.${index}`, lengthMax: lengthsMax.name, marker: '' }
    const tag = input.text(t('Only with the tag'), { ...options, placeholder: t('All products') })
    return input.group({ page, tag: tag.default('') }, asPair).optional()
  }
  const rows = Array.from({ length: themeLimits.productRows }, (_, index) => [index, row(index)] as const)
  return input.group(Object.fromEntries(rows)).convert<Theme['productRows']>(
    (values) => Object.values(values).filter((value) => value !== null),
    (values) => Object.fromEntries(values.entries()),
  )
}

async function findExamplePath({ node }: AppContext): Promise<string> {
  await node.search.preparingLists('')
  const [json] = node.search.products({ status: 'active', sort: 'newest', limit: 1 }).items
  return json === undefined ? '/products' : productPath((JSON.parse(json) as Product).handle)
}

/** The admin page that edits the collapsible rows of product pages. */
export const productRowPages = editPages({
  route: { path, read: 'catalog:read', write: 'catalog:write' },
  noun: msg('folding rows'),
  ...draftFields(rowFields, '/admin/home', path),
  inputs: (input, { shop, stored }) => ({ productRows: rowsInput(input, shop, stored.value.productRows) }),
  layout: async ({ productRows }, visit) => {
    const intro = t('Each row unfolds a page below the description, such as a size guide or care advice.')
    const write = paragraph(tLink('Write them under <a>Pages</a>.', '/admin/pages'))
    return {
      ...editorForm(visit, '/admin/home', pageLinks(visit, path), await findExamplePath(visit.shop)),
      fields: section(t('Folding rows'), [productRows, write], intro),
    }
  },
})
