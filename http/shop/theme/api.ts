import { z } from '@hono/zod-openapi'
import type { AppContext } from '#http/core/context.ts'
import { largeJsonSizeBytesMax } from '#http/core/limits.ts'
import { administrator, JsonResult } from '#http/core/routes/endpoint.ts'
import { readUpload, requireBody, requireType } from '#http/core/routes/input.ts'
import { flagSchema } from '#http/core/routes/request-schemas.ts'
import { responseObject } from '#http/core/routes/response-schemas.ts'
import { singletonEndpoints } from '#http/core/routes/setting-endpoints.ts'
import { sharedEndpoint } from '#http/core/routes/shared.ts'
import { readIfMatch, replaceSpec, toEtagHeader } from '#http/core/routes/versions.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { checkHandles } from '#node/shop/collections/collection.ts'
import { requireRevision } from '#node/shop/records/revisions.ts'
import { themeBody } from '#node/shop/theme/schema/theme.ts'
import { SoukError, staleRevisionMessage } from '#util/errors.ts'
import { requireValid } from '#util/field-errors.ts'
import { archiveSizeBytesMax, exportTheme, importTheme } from './archive.ts'
import { discardDraft, editDraft, publishDraft, readDraft, withRevision } from './draft.ts'
import { listThemeProblems } from './problems.ts'
import { readWelcome, updateWelcome, welcomeSchema } from './welcome.ts'

const path = '/api/admin/theme'
const zipType = 'application/zip'
const binary = z.string().openapi({ format: 'binary' })

const homeResponse = welcomeSchema.required().openapi('HomePage')
const themeResponse = z.strictObject(themeBody.shape).openapi('Theme')
const report = {
  changes: z.array(z.string()).describe('The names of the fields that differ'),
  warnings: z
    .array(z.string())
    .describe('What shoppers won’t see as it is set, such as a color that fails contrast'),
}
const draftResponse = responseObject('ThemeDraft', { ...report, theme: themeResponse })

function toDraftResult(shop: AppContext): JsonResult {
  const { changes, theme, revision } = readDraft(shop)
  const body = { changes: Object.keys(changes), warnings: listThemeProblems(shop, theme), theme }
  return new JsonResult(body, toEtagHeader(revision))
}

/** The public endpoint for the home page. */
export const homeRoutes = [
  sharedEndpoint('/api/home', {
    summary: 'Get the home page: its welcome, and the handles of its published collections',
    cost: costs.local,
    isAlreadyTranslated: true,
    response: homeResponse,
    handler: ({ shop }) => {
      const welcome = readWelcome(shop)
      const isShown = (handle: string): boolean => shop.node.collections.find(handle)?.published === true
      return { ...welcome, collections: welcome.collections.filter(isShown) }
    },
  }),
]

/** The endpoints that read, change, publish, export and import the theme. */
export const themeRoutes = [
  administrator('catalog:read').get(path, {
    summary: 'Get the published theme: style, menus, sections, `theme.css` and fonts',
    response: themeResponse,
    handler: ({ shop }) => shop.branding.theme,
  }),
  administrator('catalog:read').get(`${path}/draft`, {
    summary: 'Get the theme with its unpublished changes',
    response: draftResponse,
    handler: ({ shop }) => toDraftResult(shop),
  }),
  administrator('catalog:write').patch(`${path}/draft`, {
    ...replaceSpec,
    summary: 'Replace the given fields in the draft. The role `catalog` may change only the style and `home`',
    body: themeBody,
    bodySizeBytesMax: largeJsonSizeBytesMax,
    response: draftResponse,
    handler: async ({ shop, staff, context, body }) => {
      const ifMatch = readIfMatch(context)
      await editDraft(shop, staff, () => {
        if (ifMatch !== null && ifMatch !== readDraft(shop).revision)
          throw new SoukError('precondition-failed', staleRevisionMessage)
        return body
      })
      return toDraftResult(shop)
    },
  }),
  administrator('catalog:write').delete(`${path}/draft`, {
    ...replaceSpec,
    summary: 'Discard the unpublished changes that your role may make',
    response: 'Discarded',
    handler: (request) => discardDraft(request, readIfMatch(request.context)),
  }),
  administrator('catalog:write').post(`${path}/publish`, {
    ...replaceSpec,
    summary: 'Publish the changes that your role may make. If-Match takes the ETag of the draft',
    response: draftResponse,
    handler: async (request) => {
      await publishDraft(request, readIfMatch(request.context))
      return toDraftResult(request.shop)
    },
  }),
  administrator('catalog:read').get(`${path}/export`, {
    summary: 'Download the published theme as a ZIP archive, with its fonts and images',
    response: { [zipType]: binary },
    handler: exportTheme,
  }),
  administrator('settings:write').post(`${path}/import`, {
    summary: 'Import an archive into the draft. Shoppers see nothing of it until you publish',
    query: z.object({
      dryRun: flagSchema.optional(),
      snippets: flagSchema.optional().describe('Also replace the snippets, at once. Only for owners'),
    }),
    uploadSizeBytesMax: archiveSizeBytesMax,
    body: binary,
    bodyTypes: [zipType],
    response: responseObject('ThemeImport', report),
    handler: async (request) => {
      await requireBody(request.context)
      requireType(request.context, [zipType])
      return await importTheme(request, await readUpload(request.context), request.query)
    },
  }),
  ...singletonEndpoints('/api/admin/home', {
    get: { permission: 'catalog:read', summary: 'Get the home page: its welcome and its collections' },
    put: {
      permission: 'catalog:write',
      summary: 'Replace the welcome and the collections of the published home page. Its other sections stay',
    },
    body: welcomeSchema,
    response: homeResponse,
    read: (shop) => withRevision(readWelcome(shop)),
    write: async ({ shop, body }, ifMatch) => {
      const exists = (handle: string): boolean => shop.node.collections.find(handle) !== null
      const saved = await updateWelcome(shop, (current) => {
        requireValid(checkHandles('collections', body.collections, exists, 'collection'))
        requireRevision(current, body, ifMatch)
        return body
      })
      return withRevision(saved)
    },
  }),
]
