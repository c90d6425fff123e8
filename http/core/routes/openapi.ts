/** Generates the OpenAPI 3.1 document from the schemas that validate the requests. */

import { z, type RouteConfig } from '@hono/zod-openapi'
import { mapValues } from 'es-toolkit/object'
import { sessionCookie } from '#http/core/auth/auth.ts'
import { rolesByPermission } from '#http/core/auth/roles.ts'
import type { AppContext } from '#http/core/context.ts'
import { errorCodes, type ErrorCode } from '#util/errors.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import {
  tags,
  getStatus,
  textResponse,
  type EndpointSpec,
  type Endpoint,
  type Media,
  type TaggedEndpoint,
} from './endpoint.ts'
import { problemKinds } from './problems.ts'

const commonProblemFields = {
  type: z.enum(errorCodes.map((code) => `/problems/${code}` as const)),
  title: z.string(),
  status: z.int(),
  detail: z.string(),
  errors: z
    .array(z.object({ path: z.string(), message: z.string() }))
    .optional()
    .describe('invalid-request: the errors by field'),
}

const responseHeaders = z.object({
  'Souk-Node': z.string().describe('The node that responded'),
  'Souk-Catalog-Version': z.int().describe('The node’s catalog version'),
})

const shopperResponseHeaders = responseHeaders.extend({
  'Souk-Home': z.string().optional().openapi({
    description: 'The name and URL of the user’s home server',
    example: 'n2 http://10.0.0.2:8080',
  }),
})

const requestHeaders = z.object({
  'Souk-Catalog-Version': z
    .string()
    .regex(/^\d+$/)
    .optional()
    .describe('Wait for this catalog version, or respond with 503 `behind`'),
})

type EndpointMetadata = Omit<Endpoint, 'respond' | 'cost'>

const security = {
  anybody: [],
  shopper: ['session', 'cookie'],
  administrator: ['administrator'],
  'shopper or administrator': ['session', 'cookie', 'administrator'],
} as const satisfies { [caller in Endpoint['caller']]: readonly string[] }

/**
 * Returns an endpoint's OpenAPI security alternatives. Staff roles are listed as scopes, as OpenAPI 3.1
 * allows.
 */
function toSecurity({ caller, permission }: EndpointMetadata): { [scheme: string]: string[] }[] {
  const roles = permission === undefined ? [] : rolesByPermission[permission]
  return security[caller].flatMap((name): { [scheme: string]: string[] }[] =>
    name === 'administrator' ? roles.map((role) => ({ [name]: [role] })) : [{ [name]: [] }],
  )
}

/** Returns an id such as `getApiProductsHandle`, which client generators use as the function name. */
function toOperationId({ method, path }: EndpointMetadata): string {
  const words = path.match(/[A-Za-z]+/g) ?? []
  return method + words.map((word) => word.charAt(0).toUpperCase() + word.slice(1)).join('')
}

function pathParameters(path: string): { params?: z.ZodObject } {
  const names = [...path.matchAll(/\{(\w+)\}/g)].map(([, name = '']) => name)
  return names.length === 0
    ? {}
    : { params: z.object(Object.fromEntries(names.map((key) => [key, z.string()]))) }
}

function toContent(media: Media): { [type: string]: { schema: z.ZodType } } {
  return mapValues(media, (schema) => ({ schema }))
}

function requestBody({
  body,
  bodyTypes = ['application/json'],
  isBodyOptional = false,
}: EndpointMetadata): Pick<NonNullable<RouteConfig['request']>, 'body'> {
  if (body === undefined) return {}
  const media = Object.fromEntries(bodyTypes.map((key) => [key, body]))
  return { body: { required: !isBodyOptional, content: toContent(media) } }
}

function getResponseHeaders({ caller }: EndpointMetadata): z.ZodObject {
  return security[caller].includes('session' as never) ? shopperResponseHeaders : responseHeaders
}

function successes(shop: AppContext, endpoint: EndpointMetadata): RouteConfig['responses'] {
  const headers = getResponseHeaders(endpoint).extend(endpoint.responseHeaders?.shape ?? {})
  const response = (body: EndpointSpec['response']): RouteConfig['responses'][string] => {
    if (typeof body === 'string') return { description: body, headers }
    if (typeof body === 'function') return response(body(shop))
    const media = body instanceof z.ZodType ? { 'application/json': body } : body
    return { description: endpoint.summary, headers, content: toContent(media) }
  }
  return mapValues({ [getStatus(endpoint)]: endpoint.response, ...endpoint.otherResponses }, response)
}

/** The errors that any endpoint can return. */
const commonProblems = ['invalid-request', 'behind', 'internal', 'overloaded', 'too-many-requests'] as const

/** Returns the error responses by status. */
function failures(endpoint: EndpointMetadata, schema: z.ZodType): RouteConfig['responses'] {
  const codes = new Set<ErrorCode>([...commonProblems, ...(endpoint.problems ?? [])])
  if (endpoint.caller !== 'anybody') codes.add('unauthorized').add('forbidden')
  if (endpoint.body !== undefined) codes.add('unsupported-type').add('too-large').add('too-slow')
  const byStatus = Map.groupBy(codes, (code) => problemKinds[code].status)
  const response = (names: readonly ErrorCode[]): RouteConfig['responses'][string] => ({
    description: names.map((name) => `${name}: ${problemKinds[name].title}`).join('; '),
    headers: getResponseHeaders(endpoint),
    content: { 'application/problem+json': { schema } },
  })
  return Object.fromEntries([...byStatus].map(([status, names]) => [status, response(names)]))
}

function toRoute(shop: AppContext, tag: string, endpoint: EndpointMetadata, problem: z.ZodType): RouteConfig {
  const { method, path, summary, query, headers } = endpoint
  return {
    method,
    path,
    operationId: toOperationId(endpoint),
    summary,
    tags: [tag],
    security: toSecurity(endpoint),
    request: {
      ...pathParameters(path),
      ...omitUndefined({ query }),
      headers: requestHeaders.extend(headers?.shape ?? {}),
      ...requestBody(endpoint),
    },
    responses: { ...successes(shop, endpoint), ...failures(endpoint, problem) },
  }
}

const page = { method: 'get', caller: 'anybody', response: textResponse('text/html') } as const
const documentedPages: readonly EndpointMetadata[] = [
  { ...page, path: '/docs', summary: 'Show this document as a page' },
  { ...page, path: '/problems/{name}', summary: 'Explain a problem type', problems: ['not-found'] },
]

const description =
  'The API of a clustered shop. Any node serves any request, and names itself in `Souk-Node`. ' +
  'Every response has `Souk-Catalog-Version`; send it back for monotonic reads across nodes. ' +
  'Responses to a shopper name the home server in `Souk-Home`, ' +
  'which a client may call directly to save a hop. ' +
  'Retry a write at any node with the same `Idempotency-Key`: ' +
  '503 means that it did not happen, 504 that its outcome is unknown. ' +
  'Errors are RFC 9457 problem details.'

/**
 * Returns the OpenAPI document of `endpoints`. Call it at most once per app, because it fills the app's
 * registry.
 */
export function buildOpenApiDocument(
  shop: AppContext,
  endpoints: readonly TaggedEndpoint[],
  problemFields: z.ZodRawShape,
): object {
  const registry = shop.app.openAPIRegistry
  const problem = z.looseObject({ ...commonProblemFields, ...problemFields }).openapi('Problem')
  for (const tag of tags)
    for (const endpoint of endpoints)
      if (endpoint.tag === tag) registry.registerPath(toRoute(shop, tag, endpoint, problem))
  for (const one of documentedPages) registry.registerPath(toRoute(shop, 'system', one, problem))
  const bearer = { type: 'http', scheme: 'bearer' } as const
  registry.registerComponent('securitySchemes', 'session', { ...bearer, description: 'A session token' })
  registry.registerComponent('securitySchemes', 'administrator', {
    ...bearer,
    description: 'An API key with one of the listed roles, or the admin token',
  })
  registry.registerComponent('securitySchemes', 'cookie', {
    type: 'apiKey',
    in: 'cookie',
    name: shop.publicUrl?.startsWith('https:') ? `__Host-${sessionCookie}` : sessionCookie,
    description: 'Set with every new session. Writes accept it only from the same origin',
  })
  return shop.app.getOpenAPI31Document({
    openapi: '3.1.0',
    info: { title: 'Souk', version: shop.version, description },
    servers: [...(shop.publicUrl === null ? [] : [{ url: shop.publicUrl }]), { url: '/' }],
  })
}
