import { z } from '@hono/zod-openapi'
import type { AppRequest } from '#http/core/context.ts'
import { queryTextLengthMax } from '#http/core/limits.ts'
import { administrator, JsonResult, textResponse } from '#http/core/routes/endpoint.ts'
import { pathParameter } from '#http/core/routes/input.ts'
import { writeProblems } from '#http/core/routes/problems.ts'
import { pageQuery, readOnlyField, requestObject } from '#http/core/routes/request-schemas.ts'
import {
  createItemsSchema,
  createListSchema,
  pickFields,
  responseObject,
} from '#http/core/routes/response-schemas.ts'
import { type HeaderList, mapPage } from '#http/core/routes/responses.ts'
import { ifMatchHeader, readIfMatch, replaceSpec, toEtagHeader } from '#http/core/routes/versions.ts'
import { exportRedirects, listBrokenLinks, requireRedirect } from './actions.ts'
import { parseRedirect } from './input.ts'
import { urlLengthMax, type Redirect } from './node/redirect.ts'
import { redirectsOf } from './service.ts'

const listPath = '/api/admin/redirects'

/** The query of the list of redirects. */
export const redirectsQuery = pageQuery.extend({
  q: z.string().min(1).max(queryTextLengthMax).optional().describe('A part of the path or the target'),
})
const urlField = z
  .string()
  .min(1)
  .max(4 * urlLengthMax)
const redirectBody = requestObject('RedirectInput', {
  id: readOnlyField,
  path: urlField.openapi({
    description: 'The old path, with a query if only that is to match',
    example: '/old-page',
  }),
  target: urlField.openapi({
    description: 'A path of the shop. An owner or a manager may also give a URL',
    example: '/products',
  }),
})
const redirectResponse = responseObject('Redirect', {
  id: z.string().describe('It changes with the path'),
  path: z.string().describe('Decoded, in lower case, and without a final slash'),
  target: z.string(),
})
const brokenLinkResponse = responseObject('BrokenLink', {
  path: z.string(),
  visitors: z.int().describe('An estimate, by IP address'),
  requests: z.int(),
})

const serializeRedirect = (redirect: Redirect): object => pickFields(redirectResponse, redirect)

function toResult(redirect: Redirect, headers: HeaderList = {}): JsonResult {
  return new JsonResult(serializeRedirect(redirect), { ...headers, ...toEtagHeader(redirect.revision) })
}

function readStored({ context }: AppRequest) {
  const id = pathParameter(context, 'id')
    .replace(/[^\da-f]/g, '-')
    .slice(0, 100)
  return { id, revision: readIfMatch(context) ?? undefined }
}

/** The endpoints of redirects and broken links. `POST /api/admin/import` imports redirects. */
export const redirectRoutes = [
  administrator('catalog:read').get(listPath, {
    summary: 'List the redirects, by path',
    query: redirectsQuery,
    response: createListSchema(redirectResponse),
    handler: async ({ shop, query }) => mapPage(await redirectsOf(shop).list(query), serializeRedirect),
  }),
  administrator('catalog:write').post(listPath, {
    summary: 'Create a redirect. It applies while the shop has no page at its path',
    body: redirectBody,
    status: 201,
    response: redirectResponse,
    problems: ['conflict', ...writeProblems],
    handler: async ({ shop, staff, body }) => {
      const redirect = await redirectsOf(shop).put(parseRedirect(shop, staff, body))
      return toResult(redirect, { Location: `${listPath}/${redirect.id}` })
    },
  }),
  administrator('catalog:read').get(`${listPath}/export`, {
    summary: 'Export all redirects as Shopify’s CSV',
    response: textResponse('text/csv'),
    handler: exportRedirects,
  }),
  administrator('catalog:read').get(`${listPath}/{id}`, {
    summary: 'Get a redirect',
    response: redirectResponse,
    handler: (request) => toResult(requireRedirect(request)),
  }),
  administrator('catalog:write').put(`${listPath}/{id}`, {
    ...replaceSpec,
    summary: 'Replace a redirect',
    body: redirectBody,
    response: redirectResponse,
    problems: ['not-found', 'conflict', ...replaceSpec.problems],
    handler: async (request) => {
      const { shop, staff, body } = request
      return toResult(await redirectsOf(shop).put(parseRedirect(shop, staff, body), readStored(request)))
    },
  }),
  administrator('catalog:write').delete(`${listPath}/{id}`, {
    summary: 'Delete a redirect',
    headers: ifMatchHeader,
    response: 'Deleted',
    problems: ['not-found', 'precondition-failed', ...writeProblems],
    handler: (request) => redirectsOf(request.shop).delete(readStored(request)),
  }),
  administrator('catalog:read').get('/api/admin/broken-links', {
    summary: 'List the 100 most frequent 404s that still lead nowhere. Each node counts since its start',
    response: createItemsSchema(brokenLinkResponse),
    handler: async (request) => ({ items: await listBrokenLinks(request) }),
  }),
]
