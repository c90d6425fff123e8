/** The endpoints of languages and their dictionaries. */

import { z } from '@hono/zod-openapi'
import { hasPermission, type Staff } from '#http/core/auth/roles.ts'
import type { AppContext } from '#http/core/context.ts'
import { listLanguages } from '#http/core/languages.ts'
import { largeJsonSizeBytesMax } from '#http/core/limits.ts'
import { administrator, tagged } from '#http/core/routes/endpoint.ts'
import { requestObject } from '#http/core/routes/request-schemas.ts'
import {
  createItemsSchema,
  createListSchema,
  pickFields,
  responseObject,
} from '#http/core/routes/response-schemas.ts'
import { settingEndpoints } from '#http/core/routes/setting-endpoints.ts'
import { sharedEndpoint } from '#http/core/routes/shared.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { descriptionLengthMax } from '#node/shop/catalog/product.ts'
import { forbidden } from '#util/errors.ts'
import { invalidField } from '#util/field-errors.ts'
import { text } from '#util/id-schemas.ts'
import { atField } from '#util/message.ts'
import { textContexts } from '#util/text-contexts.ts'
import {
  type Change,
  checkPermission,
  checkTranslation,
  requireLocale,
  saveChanges,
  saveLanguages,
  textsQuery,
} from './actions.ts'
import { type Progress, readPage, readProgress } from './progress.ts'
import { languagesMax, languagesSchema, languagesSetting } from './settings.ts'
import { getPermission, states } from './texts.ts'

const textsPath = '/api/admin/languages/{locale}/texts'

const original = {
  source: text().max(descriptionLengthMax).describe('The whole text in the shop’s own language'),
  context: text()
    .max(300)
    .regex(
      new RegExp(`^(|${textContexts.join('|')}|(option|product):.+|[\\w-]+\\.[\\w.-]+)$`),
      'unknown context',
    )
    .optional()
    .describe(
      'The kind of text, such as `product`, `page` or `payment`. The values of the option “Color” have ' +
        '`option:color`, the texts of only the product `mug` have `product:mug`, and one of Souk’s own messages has its key',
    ),
}
const textResponse = responseObject('TranslatedText', {
  ...original,
  place: z.string().describe('Where the text appears, such as `products/mug/title`'),
  isHtml: z.boolean().optional(),
  state: z.enum(states),
  translation: z.string().describe('What shoppers read. Empty if they read the original or `builtIn`'),
  builtIn: z.string().optional().describe('The message of Souk or an extension in this language'),
  earlier: z
    .object({ source: z.string(), translation: z.string() })
    .optional()
    .describe('For an outdated text: the wording that was translated, and its translation'),
})
const translation = z
  .string()
  .trim()
  .describe(
    'Up to five times as long as the original, or 500 characters if that is more, and never above 100,000. ' +
      'HTML has only the last limit. An empty translation deletes the entry',
  )
const changesBody = requestObject('Translations', {
  items: z.array(z.strictObject({ ...original, translation })).max(500),
})
const { languages, invoiceLanguage } = languagesSchema.shape
const languageResponse = responseObject('Language', { locale: z.string(), home: z.string() })

/**
 * Returns the changes that one item of a request stands for. An item without a context translates its
 * original in every context in which the shop has it and the staff member may translate it.
 */
async function toChanges(
  progress: Progress,
  staff: Staff,
  item: z.output<typeof changesBody>['items'][number],
) {
  const { source, translation } = item
  const context = item.context?.replace(/^option:.*/s, (whole) => whole.toLowerCase()) ?? ''
  const id = progress.toId(source, context)
  const all = context === '' ? await progress.findAll(id) : []
  const allowed = all.filter(({ permission }) => hasPermission(staff, permission))
  // A text that the shop does not have yet can be translated in advance.
  const texts = allowed.length > 0 ? allowed : [all[0] ?? (await progress.find(id))]
  const permission = getPermission(context)
  return texts.map((known): Change => ({ source, context, place: '', permission, ...known, translation }))
}

/** The public list of languages, and the staff's endpoints. */
export const languageRoutes = [
  ...tagged('catalog', [
    sharedEndpoint('/api/languages', {
      summary: 'List the published languages with the paths of their home pages. The shop’s own is the first',
      cost: costs.local,
      isTranslated: false,
      response: createItemsSchema(languageResponse),
      handler: ({ shop }) => ({
        items: listLanguages(shop as AppContext).map(({ i18n }) => ({
          locale: i18n.locale,
          home: i18n.toPath('/'),
        })),
      }),
    }),
  ]),
  ...settingEndpoints('/api/admin/languages', languagesSetting, {
    name: 'Languages',
    fields: { languages: z.array(languages.element.strict()).max(languagesMax), invoiceLanguage },
    get: { permission: 'settings:read', summary: 'Get the languages besides the shop’s own' },
    put: {
      permission: 'settings:write',
      summary: 'Add, publish or remove languages. A removed language keeps its dictionary',
    },
    write: saveLanguages,
  }),
  administrator('catalog:read').get(textsPath, {
    summary: 'List the shop’s texts with their translations',
    query: textsQuery,
    response: createListSchema(textResponse, { counts: z.record(z.enum(states), z.int()) }),
    handler: async (request) => {
      const page = await readPage(await readProgress(request.shop, requireLocale(request)), request.query)
      return { ...page, items: page.items.map((item) => pickFields(textResponse, item)) }
    },
  }),
  administrator('catalog:write').patch(textsPath, {
    summary: 'Write or delete translations. Each needs the permission that its original needs',
    body: changesBody,
    bodySizeBytesMax: largeJsonSizeBytesMax,
    response: z.object({ changed: z.int() }),
    handler: async (request) => {
      const locale = requireLocale(request)
      const progress = await readProgress(request.shop, locale)
      const changes: Change[] = []
      for (const [index, item] of request.body.items.entries())
        for (const change of await toChanges(progress, request.staff, item)) {
          const path = `items.${index}`
          const refusal = checkPermission(request.staff, change)
          if (refusal !== null) throw forbidden(atField(path, refusal))
          const reason = checkTranslation(change)
          if (reason !== null) throw invalidField(`${path}.translation`, reason)
          changes.push(change)
        }
      return { changed: await saveChanges(request, locale, changes) }
    },
  }),
]
