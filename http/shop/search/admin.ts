import { html } from 'hono/html'
import { largeForm } from '#http/core/limits.ts'
import { paragraph } from '#http/core/ui/components.ts'
import { editPages } from '#http/core/ui/forms/editor.ts'
import { msg, t, tHtml } from '#http/core/ui/i18n/admin.ts'
import {
  synonymGroupsMax,
  synonymLengthMax,
  synonymsPerGroupMax,
  synonyms,
  type Synonyms,
} from '#node/shop/search/synonyms.ts'
import { invalidField } from '#util/field-errors.ts'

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
    const number = index + 1
    if (words.length < 2)
      return t('Line {number} needs at least two synonyms, such as “sofa = couch”.', { number })
    if (words.length > synonymsPerGroupMax)
      return t('Line {number} has more than {max} words.', { number, max: synonymsPerGroupMax })
    if (words.some((word) => word.length > synonymLengthMax))
      return t('Line {number} has a word with more than {max} characters.', { number, max: synonymLengthMax })
    if (groups.push(words) > synonymGroupsMax)
      return t('There are more than {max} lines.', { max: synonymGroupsMax })
  }
  return groups
}

const path = '/admin/synonyms'

/** The admin page that edits the search synonyms. */
export const synonymPages = editPages({
  route: {
    path,
    donePath: `${path}?saved=`,
    read: 'catalog:read',
    write: 'catalog:write',
    limits: largeForm,
  },
  noun: msg('synonyms'),
  load: ({ shop }) => {
    const { value, revision } = shop.node.settings.read(synonyms)
    return { value: { text: formatSynonyms(value) }, revision }
  },
  inputs: (input) => ({
    text: input.text(t('Synonym groups'), { rows: 12, marker: '', isVerbatim: true }).default(''),
  }),
  save: async ({ text }, { shop, revision }) => {
    const groups = parseSynonyms(text)
    if (typeof groups === 'string') throw invalidField('text', groups)
    await shop.node.settings.write(synonyms, groups, revision)
  },
  layout: ({ text }) => {
    const intro = tHtml(
      'A search for one synonym also finds products that match the others. Enter one group per line, such as <code>sofa = couch, settee</code>. Plurals and typos are handled automatically.',
    )
    return {
      intro: paragraph(intro),
      fields: html`<div class="box">${text}</div>`,
    }
  },
})
