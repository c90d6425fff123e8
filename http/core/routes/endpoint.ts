/** Declares each API endpoint once, for both request validation and the OpenAPI document. */

import { z } from '@hono/zod-openapi'
import type { Context } from 'hono'
import { withCookies } from '#http/core/auth/cookies.ts'
import { rolesByPermission, type Permission, type Staff } from '#http/core/auth/roles.ts'
import type { AppContext, AppRequest } from '#http/core/context.ts'
import type { Currency } from '#util/currencies.ts'
import type { ErrorCode } from '#util/errors.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { compiled } from '#util/id-schemas.ts'
import type { UserId } from '#util/ids.ts'
import { runAudited } from './audited.ts'
import { toErrorResponse } from './error-responses.ts'
import { homeHeader, withHomeHeader } from './home-header.ts'
import {
  readHeader,
  readJson,
  readQuery,
  requireKnownParameters,
  requireKnownPreconditions,
  requireNoBody,
  check,
} from './input.ts'
import { inCurrency } from './money.ts'
import type { PublicRouteOptions, RouteOptions } from './options.ts'
import { writeProblems } from './problems.ts'
import type { HeaderList } from './responses.ts'
import type { Route } from './serve.ts'

/**
 * A handler's JSON result with extra headers, and optionally a status. On shoppers' endpoints, prefer it to
 * returning a Response. Those endpoints add the Souk-Home header afterward, which is slow on a finished
 * Response, because all its headers are converted to a Headers object and back.
 */
export class JsonResult {
  readonly value: unknown
  readonly headers: HeaderList
  readonly status: number | undefined
  readonly cookies: readonly string[]

  constructor(value: unknown, headers: HeaderList, status?: number, cookies: readonly string[] = []) {
    this.value = value
    this.headers = headers
    this.status = status
    this.cookies = cookies
  }
}

type HandlerResult<Result = Response> = Result | Promise<Result>
/** Response schemas by media type. */
export type Media = { readonly [type: string]: z.ZodType }

/** The part of an endpoint that the OpenAPI document shows. */
export type EndpointSpec = {
  readonly summary: string
  readonly headers?: z.ZodObject
  /** The accepted media types of the request body. Defaults to `application/json`. */
  readonly bodyTypes?: readonly string[]
  readonly isBodyOptional?: boolean
  /** The handler reads the body itself, as it does in a route with `uploadSizeBytesMax`. */
  readonly isBodyRaw?: boolean
  /**
   * Returns the currency that the amounts in the body must have, if that may be a further currency. It is
   * called only in a shop that has one, with the unchecked body.
   */
  readonly findCurrency?: (request: AppRequest, json: unknown) => HandlerResult<Currency>
  /**
   * The usual response. A string is the description of a response without a body. A function returns schemas
   * that depend on which features are installed.
   */
  readonly response: z.ZodType | Media | string | ((shop: AppContext) => Media)
  /** The status of `response`. The default is 200, or 204 without a body. */
  readonly status?: 201 | 202
  /** The other successful responses, by status. */
  readonly otherResponses?: Readonly<Record<string, z.ZodType | string>>
  readonly responseHeaders?: z.ZodObject
  /**
   * The error codes to document, besides those common to all endpoints. The default is `not-found` if the
   * path has a parameter, plus `writeProblems` unless the method is GET.
   */
  readonly problems?: readonly ErrorCode[]
}

/** Returns the status of an endpoint's usual response. */
export function getStatus({ status, response }: EndpointSpec): number {
  return status ?? (typeof response === 'string' ? 204 : 200)
}

/** Describes a response that is text of one of the media `types`. */
export function textResponse(...types: string[]): Media {
  return Object.fromEntries(types.map((key) => [key, z.string()]))
}

/** An API endpoint: its OpenAPI description and its handler. */
export type Endpoint = Route &
  EndpointSpec & {
    readonly caller: 'anybody' | 'shopper' | 'administrator' | 'shopper or administrator'
    readonly query?: z.ZodObject
    readonly body?: z.ZodType
  }

/** The sections of the API reference, in order. */
export const tags = [
  'catalog',
  'users',
  'cart',
  'orders',
  'events',
  'administration',
  'cluster',
  'system',
] as const
/** An endpoint with its section of the API reference. */
export type TaggedEndpoint = Endpoint & { readonly tag: (typeof tags)[number] }

/**
 * Assigns endpoints to a section of the API reference. Staff endpoints don't need this, because they are in
 * `administration` by default.
 */
export function tagged(tag: TaggedEndpoint['tag'], ...lists: (readonly Endpoint[])[]): TaggedEndpoint[] {
  return lists.flat().map((endpoint) => ({ ...endpoint, tag }))
}

type Caller = { readonly user: UserId | null }
/** A handler's argument: the authenticated caller, and the validated query and body. */
type Request<Identity, Query extends z.ZodType = z.ZodType, Body extends z.ZodType = z.ZodType> = Identity & {
  readonly shop: AppContext
  readonly context: Context
  readonly query: z.output<Query>
  readonly body: z.output<Body>
}

function createBodyReader(
  endpoint: Omit<Endpoint, 'respond'>,
): (context: Context, shop: AppContext) => Promise<unknown> {
  const { body, bodyTypes: types = ['application/json'], isBodyOptional: isOptional = false } = endpoint
  if (endpoint.isBodyRaw || endpoint.uploadSizeBytesMax !== undefined) return () => Promise.resolve()
  if (body === undefined) return requireNoBody
  const parse = (json: unknown, currency: Currency) =>
    check(compiled(inCurrency(body, currency)), json, 'body')
  const { findCurrency } = endpoint
  return (context, shop) =>
    readJson(context, { types, isOptional }, (json) =>
      findCurrency === undefined || shop.node.currency.listFurther().length === 0
        ? parse(json, shop.node.catalog.currency())
        : Promise.resolve(findCurrency({ shop, context }, json)).then((currency) => parse(json, currency)),
    )
}

type EndpointDefinition<Identity, Query extends z.ZodType, Body extends z.ZodType, Result> = EndpointSpec & {
  readonly query?: Query
  readonly body?: Body
  readonly response: Result
  /** Returns the JSON body of `response`, nothing for 204, a `JsonResult`, or a whole Response. */
  readonly handler: (
    request: Request<Identity, Query, Body>,
  ) => HandlerResult<
    Result extends string ? Response | void | null : (object & { then?: never }) | { [name: string]: unknown }
  >
}

/** Documents the parameters of an endpoint with the option `isTranslated`. `serve.ts` reads and checks them. */
const languageQuery = z.object({
  language: z.string().optional().describe('A published language, such as `fr`. By default the shop’s own'),
  currency: z
    .string()
    .optional()
    .describe('One of `GET /api/currencies`. By default the shop’s own, in every language'),
})

function listDefaultProblems(method: Endpoint['method'], path: string): ErrorCode[] {
  return [...(path.includes('{') ? (['not-found'] as const) : []), ...(method === 'get' ? [] : writeProblems)]
}

function toResponse(
  { responses }: AppContext,
  result: unknown,
  status: number,
  headers: HeaderList,
): Response {
  if (result instanceof JsonResult)
    return withCookies(
      responses.json(result.value, result.status ?? status, Object.assign(headers, result.headers)),
      result.cookies,
    )
  if (result instanceof Response) return result
  return status === 204 ? responses.empty(status, headers) : responses.json(result, status, headers)
}

/**
 * Returns `get`, `post`, `put`, `patch` and `delete` functions that define endpoints. All of these endpoints
 * get the `shared` fields, and call `authenticate` first. Unless `shared` has a rate limit `cost`, each
 * endpoint must declare one.
 */
function createEndpointBuilder<Identity extends Caller, const Shared extends Pick<Endpoint, 'caller'>>(
  shared: Shared,
  authenticate: (shop: AppContext, context: Context) => Identity,
) {
  type Options = Shared extends PublicRouteOptions ? RouteOptions : PublicRouteOptions
  const method =
    (name: Endpoint['method']) =>
    <Result, Query extends z.ZodObject = z.ZodObject<{}>, Body extends z.ZodType = z.ZodUndefined>(
      path: string,
      definition: EndpointDefinition<Identity, Query, Body, Result> & Options,
    ): Endpoint & Shared => {
      const { handler, ...spec } = definition as EndpointDefinition<Identity, Query, Body, Result> &
        PublicRouteOptions
      const status = getStatus(spec)
      const problems = listDefaultProblems(name, path)
      const { query: ownQuery, isTranslated = false } = spec
      const documented = isTranslated && { query: ownQuery?.extend(languageQuery.shape) ?? languageQuery }
      const endpoint = { problems, ...spec, ...documented, ...shared, method: name, path }
      const parameters = Object.keys(endpoint.query?.shape ?? {})
      const lists = parameters.filter(
        (parameter) => ownQuery?.shape[parameter]?.def.innerType?.type === 'array',
      )
      const headers = Object.keys(endpoint.headers?.shape ?? {})
      // Unknown query parameters are rejected, except on probes such as /healthz, where monitoring tools
      // append their own.
      const isQueryStrict = path.startsWith('/api/') || parameters.length > 0
      const readBody = createBodyReader(endpoint)
      const respond = (shop: AppContext, context: Context): HandlerResult => {
        const identity = authenticate(shop, context)
        const run = (): unknown => {
          if (isQueryStrict) requireKnownParameters(context, parameters, lists)
          if (name !== 'get') requireKnownPreconditions(context, headers)
          else if (Number(readHeader(context, 'content-length') ?? 0) > 0)
            throw invalidRequest('a GET request takes no body; put its parameters into the query')
          const query = (ownQuery && readQuery(context, ownQuery, lists)) as z.output<Query>
          const handle = (body: unknown): unknown =>
            handler({ ...identity, shop, context, query, body: body as z.output<Body> })
          // GET has no body to await, so its handler runs synchronously. That saves a promise on every
          // catalog read.
          return name === 'get' ? handle(undefined) : readBody(context, shop).then(handle)
        }
        if (identity.user !== null) return runForShopper(shop, context, identity.user, status, run)
        const { staff } = identity as { staff?: Staff }
        const result = staff === undefined ? run() : runAudited({ shop, context, staff }, run)
        return result instanceof Promise
          ? result.then((value) => toResponse(shop, value, status, {}))
          : toResponse(shop, result, status, {})
      }
      return { ...endpoint, respond }
    }
  return {
    get: method('get'),
    post: method('post'),
    put: method('put'),
    patch: method('patch'),
    delete: method('delete'),
  }
}

/**
 * Runs a shopper's request. The response, even an error response, gets the Souk-Home header, which names the
 * node that is responsible for the shopper's cart (their home server).
 */
async function runForShopper(
  shop: AppContext,
  context: Context,
  user: UserId,
  status: number,
  run: () => unknown,
): Promise<Response> {
  try {
    const result = await run()
    if (result instanceof Response) return withHomeHeader(shop, user, result)
    return toResponse(shop, result, status, homeHeader(shop, user))
  } catch (error) {
    return withHomeHeader(shop, user, toErrorResponse(shop, context, error))
  }
}

/** Defines endpoints that need no authentication. */
export const anybody = createEndpointBuilder({ caller: 'anybody' }, () => ({ user: null }))

/** Defines endpoints that need a shopper's session. */
export const shopper = createEndpointBuilder({ caller: 'shopper' }, (shop, context) => {
  const session = shop.auth.requireShopper(context)
  return { user: session.claims.user, session }
})

/** Defines endpoints that need an API key with `permission`, or the admin token. */
export function administrator(permission: Permission) {
  const roles = rolesByPermission[permission]
  const shared = { caller: 'administrator', permission, cost: 'free', tag: 'administration' } as const
  return createEndpointBuilder(shared, (shop, context) => ({
    user: null,
    staff: shop.auth.requireStaff(context, roles),
  }))
}

/**
 * Defines endpoints for shoppers, and for staff with `permission`. The handler's `user` is null for staff.
 */
export function shopperOrAdministrator(permission: Permission) {
  const roles = rolesByPermission[permission]
  const shared = { caller: 'shopper or administrator', permission } as const
  return createEndpointBuilder(shared, (shop, context): Caller => {
    const credentials = shop.auth.authenticate(context)
    if (credentials.kind !== 'staff') return { user: shop.auth.requireShopper(context).claims.user }
    shop.auth.authorize(context, credentials.staff, roles)
    return { user: null }
  })
}

/** What every handler of `administrator` receives. */
export type AdminRequest<Body extends z.ZodType = z.ZodType> = Request<{ staff: Staff }, z.ZodType, Body>

/** What every handler of `shopper` receives. */
export type ShopperRequest = Request<{
  user: UserId
  session: ReturnType<AppContext['auth']['requireShopper']>
}>
