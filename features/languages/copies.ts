import { productCopies } from '#http/shop/catalog/slots.ts'
import { toProductContext } from '#util/text-contexts.ts'
import { dictionariesOf } from './dictionary.ts'
import { listLocales } from './language.ts'
import { listProductTexts } from './node/product-texts.ts'
import { writeEntries } from './write.ts'

/** Gives a duplicate the translations that its original has for itself, for the texts that it has kept. */
export const translationCopies = productCopies.fill({
  async copy(shop, from, handle) {
    const product = shop.node.catalog.product(handle)
    const texts = product ? listProductTexts(product).filter(({ context }) => context === 'product') : []
    for (const locale of listLocales(shop)) {
      const table = dictionariesOf(shop)
      const changes = texts.flatMap((text) => {
        const context = toProductContext({ handle: from })
        if (!table.hasOwn(locale, table.toId(text.source, context))) return []
        const translation = table.find(locale, text.source, context) ?? ''
        return { ...text, context: toProductContext({ handle }), translation }
      })
      await writeEntries(shop, locale, changes)
    }
  },
})
