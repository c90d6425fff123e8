/** The words that the merchant says mean the same: "sofa = couch, settee". One line of text is one group. */
import { html } from 'hono/html'
import { z } from '@hono/zod-openapi'
import { isFault } from '../../node/kit/faults.ts'
import {
  synonymGroupsMax,
  synonymLengthMax,
  synonymsPerGroupMax,
  synonyms as preference,
} from '../../node/catalog/synonyms.ts'
import type { Synonyms } from '../../node/catalog/synonyms.ts'
import { administrator } from '../endpoint.ts'
import type { Endpoint } from '../endpoint.ts'
import { productFormSizeBytesMax, productSizeBytesMax } from '../kit/limits.ts'
import { office } from '../office/guard.ts'
import { refused } from '../office/parts.ts'
import type { View } from '../page/layout.ts'
import type { Page } from '../page/pages.ts'
import { readForm, seeOther } from '../page/pages.ts'
import { alert, area, hidden } from '../page/parts.ts'

const synonymsDocument = z
  .strictObject({
    groups: z
      .array(z.array(z.string().trim().min(1).max(synonymLengthMax)).min(2).max(synonymsPerGroupMax))
      .max(synonymGroupsMax)
      .openapi({
        description: 'In each group all texts mean the same',
        example: [['sofa', 'couch', 'settee']],
      }),
    revision: z
      .int()
      .min(0)
      .openapi({ description: 'The one that was read last; 0 when nobody has set any' }),
  })
  .openapi('Synonyms')

export const synonymRoutes: readonly Endpoint[] = [
  administrator.get('/api/admin/synonyms', {
    summary: 'Words that mean the same in searches',
    answers: { 200: synonymsDocument },
    handler: ({ shop }) => {
      const { value, revision } = shop.replica.preferences.read(preference)
      return shop.answers.json({ groups: value, revision })
    },
  }),
  administrator.put('/api/admin/synonyms', {
    summary: 'Replace them all',
    body: synonymsDocument,
    bodySizeBytesMax: productSizeBytesMax,
    answers: { 200: synonymsDocument },
    problems: ['precondition-failed', 'conflict', 'no-primary', 'outcome-unknown'],
    handler: async ({ shop, body: { groups, revision } }) =>
      shop.answers.json({
        groups,
        revision: await shop.replica.preferences.write(preference, groups, revision),
      }),
  }),
]

export function textOf(groups: Synonyms): string {
  return groups.map(([first, ...others]) => `${first} = ${others.join(', ')}`).join('\n')
}

/** The groups, or what is wrong with a line. */
export function groupsOf(text: string): string[][] | string {
  const groups: string[][] = []
  for (const [place, line] of text.split(/\r?\n/).entries()) {
    if (line.trim() === '') continue
    const words = [...new Set(line.split(/[=,]/).map((word) => word.trim()))].filter((word) => word !== '')
    const wrong =
      words.length < 2
        ? 'needs two words that mean the same, such as “sofa = couch”'
        : words.length > synonymsPerGroupMax
          ? `has more than ${synonymsPerGroupMax} words`
          : words.some((word) => word.length > synonymLengthMax)
            ? `has a word with more than ${synonymLengthMax} letters`
            : null
    if (wrong !== null) return `Line ${place + 1} ${wrong}.`
    groups.push(words)
  }
  return groups.length > synonymGroupsMax ? `There are more than ${synonymGroupsMax} lines.` : groups
}

function synonymsView(text: string, revision: number, message: string | null, isSaved = false): View {
  const body = html`<h1>Synonyms</h1>
    <p>
      Shoppers who search for one of these words find products with the others, too. Each line is a group of
      its own, such as <code>sofa = couch, settee</code>. Plurals and typing mistakes need no line.
    </p>
    ${alert(message)}
    ${isSaved ? html`<p class="notice" role="status">Saved. Searches know these words now.</p>` : ''}
    <form method="post" action="/admin/synonyms">
      ${hidden({ revision: String(revision) })} ${area('text', 'Words that mean the same', text, 'rows="12"')}
      <button>Save</button>
    </form>`
  return { title: 'Synonyms', body }
}

/** For people: a refusal that they can do something about. */
const refusals: { readonly [code: string]: string } = {
  'precondition-failed':
    'Somebody else has changed the synonyms meanwhile. Yours are below and not saved yet: compare them with those of a new tab, and save again.',
  conflict: 'Some servers run an earlier release. Upgrade them first.',
}

export const synonymPages: readonly Page[] = [
  office.get('/admin/synonyms', ({ shop, context }) => {
    const { value, revision } = shop.replica.preferences.read(preference)
    return synonymsView(textOf(value), revision, null, context.req.query('saved') !== undefined)
  }),
  office.post('/admin/synonyms', async ({ shop, context }) => {
    const { text = '', revision: seen = '' } = await readForm(context, productFormSizeBytesMax)
    const revision = /^\d{1,15}$/.test(seen) ? Number(seen) : 0
    const groups = groupsOf(text)
    if (typeof groups === 'string') return { ...synonymsView(text, revision, groups), status: 400 }
    const { preferences } = shop.replica
    try {
      await preferences.write(preference, groups, revision)
    } catch (error) {
      const code = isFault(error) ? error.code : ''
      // Only then the next attempt is made in knowledge of the other change.
      const next = code === 'precondition-failed' ? preferences.read(preference).revision : revision
      return refused(error, (reason) => synonymsView(text, next, refusals[code] ?? reason))
    }
    return seeOther(shop, '/admin/synonyms?saved=')
  }),
]
