import { isDeepStrictEqual } from 'node:util'
import { archivedSnippets } from '#http/shop/theme/slots.ts'
import { checkSnippets, readSnippets, writeSnippets } from './actions.ts'

/** Adds the snippets to the export and the import of a theme. */
export const snippetsInArchive = archivedSnippets.fill({
  read(shop) {
    const { value } = readSnippets(shop)
    return value.snippets.length > 0 ? value : null
  },
  prepare(visit, value, path) {
    const snippets = checkSnippets(value, path)
    if (isDeepStrictEqual(snippets, readSnippets(visit.shop).value)) return null
    return () => writeSnippets(visit, snippets, null)
  },
})
