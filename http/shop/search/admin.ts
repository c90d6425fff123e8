import { html } from 'hono/html'
import {
  synonymGroupsMax,
  synonymLengthMax,
  synonymsPerGroupMax,
  synonyms,
  type Synonyms,
} from '../../../node/shop/search/synonyms.ts'
import { isSoukError } from '../../../node/util/errors.ts'
import type { AppContext } from '../../core/context.ts'
import { productFormSizeBytesMax } from '../../core/limits.ts'
import { adminPage } from '../../core/routes/admin-page.ts'
import { readForm, seeOther } from '../../core/routes/page.ts'
import { notice, renderWithError } from '../../core/ui/admin-components.ts'
import { alert, textarea, hidden } from '../../core/ui/components.ts'
import type { View } from '../../core/ui/layouts/layout.ts'
import { settingsHead } from '../../core/ui/layouts/settings-head.ts'

/** Formats synonym groups as text, one group per line. */
export function formatSynonyms(groups: Synonyms): string {
  return groups.map(([first, ...others]) => `${first} = ${others.join(', ')}`).join('\n')
}

/** Parses one synonym group per line. Returns an error message for invalid input. */
export function parseSynonyms(text: string): string[][] | string {
  const groups: string[][] = []
  for (const [index, line] of text.split(/\r?\n/).entries()) {
    if (line.trim() === '') continue
    const words = [...new Set(line.split(/[=,]/).map((word) => word.trim()))].filter((word) => word !== '')
    const where = `Line ${index + 1}`
    if (words.length < 2) return `${where} needs at least two synonyms, such as “sofa = couch”.`
    if (words.length > synonymsPerGroupMax) return `${where} has more than ${synonymsPerGroupMax} words.`
    if (words.some((word) => word.length > synonymLengthMax))
      return `${where} has a word with more than ${synonymLengthMax} characters.`
    groups.push(words)
  }
  return groups.length > synonymGroupsMax ? `There are more than ${synonymGroupsMax} lines.` : groups
}

function synonymsView(
  shop: AppContext,
  text: string,
  revision: number,
  message: string | null,
  isSaved = false,
): View {
  const body = html`${settingsHead(shop, '/admin/synonyms')}
    <p>
      A search for one synonym also finds products that match the others. Enter one group per line, such as
      <code>sofa = couch, settee</code>. Plurals and typos are handled automatically.
    </p>
    ${alert(message)} ${isSaved ? notice('Synonyms saved.') : ''}
    <form method="post" action="/admin/synonyms">
      ${hidden({ revision: String(revision) })} ${textarea('text', 'Synonym groups', text, 'rows="12"')}
      <button>Save</button>
    </form>`
  return { title: 'Synonyms', body }
}

/** Messages by error code, for errors that the user can resolve. */
const errorMessages: { readonly [code: string]: string } = {
  'precondition-failed':
    'Not saved. Someone else changed the synonyms while you were editing. Review their changes in a new tab, or save again to overwrite them.',
}

/** The admin page that edits the search synonyms. */
export const synonymPages = [
  adminPage('catalog:read').get('/admin/synonyms', ({ shop, context }) => {
    const { value, revision } = shop.node.settings.read(synonyms)
    return synonymsView(shop, formatSynonyms(value), revision, null, context.req.query('saved') !== undefined)
  }),
  adminPage('catalog:write').post(
    '/admin/synonyms',
    { bodySizeBytesMax: productFormSizeBytesMax },
    async ({ shop, context }) => {
      const { text = '', revision: seen = '' } = await readForm(context)
      const revision = /^\d{1,15}$/.test(seen) ? Number(seen) : 0
      const groups = parseSynonyms(text)
      if (typeof groups === 'string') return { ...synonymsView(shop, text, revision, groups), status: 400 }
      const { settings } = shop.node
      try {
        await settings.write(synonyms, groups, revision)
      } catch (error) {
        const code = isSoukError(error) ? error.code : ''
        // If someone else saved the synonyms meanwhile, the form is shown again with the current revision, so that saving
        // again deliberately overwrites that person's edit.
        const next = code === 'precondition-failed' ? settings.read(synonyms).revision : revision
        return renderWithError(error, (reason) =>
          synonymsView(shop, text, next, errorMessages[code] ?? reason),
        )
      }
      return seeOther(shop, '/admin/synonyms?saved=')
    },
  ),
]
