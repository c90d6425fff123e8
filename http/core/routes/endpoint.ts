/** Declares each API endpoint once, for both request validation and the OpenAPI document. */

import type { z } from '@hono/zod-openapi'
import type { Context } from 'hono'
import type { ErrorCode } from '../../../node/util/errors.ts'
import { compiled } from '../../../node/util/id-schemas.ts'
import type { UserId } from '../../../node/util/ids.ts'
import { requireRole } from '../auth/auth.ts'
import { rolesByPermission, type Permission, type Role } from '../auth/roles.ts'
import type { AppContext } from '../context.ts'
import { jsonSizeBytesMax } from '../limits.ts'
import { toErrorResponse } from './error-responses.ts'
import { homeHeader, withHomeHeader } from './home-header.ts'
import {
  readHeader,
  invalidRequest,
  readJson,
  readQuery,
  requireKnownParameters,
  requireKnownPreconditions,
  requireNoBody,
} from './input.ts'
import type { HeaderList } from './responses.ts'

/**
 * The parts of a JSON response. A shopper's handler may return them instead of a Response, which is cheaper: adding
 * Souk-Home to a finished Response converts all its headers to a Headers object and back.
 */
export type JsonResult = { readonly value: object; readonly status: number; readonly headers: HeaderList }

type HandlerResult<Result = Response> = Result | Promise<Result>
/** Response schemas by media type. */
export type Media = { readonly [type: string]: z.ZodType }

/** The part of an endpoint that the OpenAPI document shows. */
export type EndpointSpec = {
  readonly summary: string
  readonly headers?: z.ZodObject
  /** The accepted media types of the request body. Defaults to `application/json`. */
  readonly bodyTypes?: readonly string[]
  readonly bodySizeBytesMax?: number
  readonly isBodyOptional?: boolean
  /** The handler reads the body itself, as a stream. */
  readonly isUpload?: boolean
  /** The successful responses by status. A string describes a response without a body. */
  readonly responses: { readonly [status: number]: z.ZodType | Media | string }
  readonly responseHeaders?: z.ZodObject
  readonly problems?: readonly ErrorCode[]
}

/** An API endpoint: its OpenAPI description and its handler. */
export type Endpoint = EndpointSpec & {
  readonly method: 'get' | 'post' | 'put' | 'patch' | 'delete'
  /** OpenAPI form: `/api/products/{handle}`. */
  readonly path: string
  readonly caller: 'anybody' | 'shopper' | 'administrator' | 'shopper or administrator'
  /** The staff roles that may call the endpoint. */
  readonly roles: readonly Role[]
  readonly query?: z.ZodObject
  readonly body?: z.ZodType
  readonly respond: (shop: AppContext, context: Context) => HandlerResult
}

type Caller = { readonly user: UserId | null }
/** A handler's argument: the authenticated caller, and the validated query and body. */
type Request<Identity, Query extends z.ZodType, Body extends z.ZodType> = Identity & {
  readonly shop: AppContext
  readonly context: Context
  readonly query: z.output<Query>
  readonly body: z.output<Body>
}

function createBodyReader(endpoint: Omit<Endpoint, 'respond'>): (context: Context) => Promise<unknown> {
  const { body, isUpload = false, isBodyOptional = false } = endpoint
  if (isUpload) return () => Promise.resolve()
  if (body === undefined) return requireNoBody
  const { bodyTypes: types = ['application/json'], bodySizeBytesMax: sizeBytesMax = jsonSizeBytesMax } =
    endpoint
  return (context) => readJson(context, compiled(body), { types, sizeBytesMax, isOptional: isBodyOptional })
}

type EndpointDefinition<Identity, Query extends z.ZodType, Body extends z.ZodType> = EndpointSpec & {
  readonly query?: Query
  readonly body?: Body
  readonly handler: (
    request: Request<Identity, Query, Body>,
  ) => HandlerResult<Identity extends { user: UserId } ? Response | JsonResult : Response>
}

function createEndpointBuilder<Identity extends Caller>(
  caller: Endpoint['caller'],
  roles: readonly Role[],
  authenticate: (shop: AppContext, context: Context) => Identity,
) {
  const method =
    (name: Endpoint['method']) =>
    <Query extends z.ZodObject = z.ZodObject<{}>, Body extends z.ZodType = z.ZodUndefined>(
      path: string,
      { handler, ...spec }: EndpointDefinition<Identity, Query, Body>,
    ): Endpoint => {
      const endpoint = { ...spec, method: name, path, caller, roles }
      const parameters = Object.keys(endpoint.query?.shape ?? {})
      const headers = Object.keys(endpoint.headers?.shape ?? {})
      // Unknown query parameters are rejected, except on probes such as /healthz, where monitoring tools append their own.
      const isQueryStrict = path.startsWith('/api/') || parameters.length > 0
      const readBody = createBodyReader(endpoint)
      const respond = (shop: AppContext, context: Context): HandlerResult => {
        const identity = authenticate(shop, context)
        const run = (): HandlerResult<Response | JsonResult> => {
          if (isQueryStrict) requireKnownParameters(context, parameters)
          if (name !== 'get') requireKnownPreconditions(context, headers)
          else if (Number(readHeader(context, 'content-length') ?? 0) > 0)
            throw invalidRequest('a GET request takes no body; put its parameters into the query')
          const query = (endpoint.query && readQuery(context, endpoint.query)) as z.output<Query>
          const handle = (body: unknown): HandlerResult<Response | JsonResult> =>
            handler({ ...identity, shop, context, query, body: body as z.output<Body> })
          // GET has no body to await, so its handler runs synchronously. That saves a promise on every catalog read.
          return name === 'get' ? handle(undefined) : readBody(context).then(handle)
        }
        return identity.user === null
          ? (run() as HandlerResult)
          : runForShopper(shop, context, identity.user, run)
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

/** Runs a shopper's request, and names the shopper's home server in the Souk-Home header, even on an error response. */
async function runForShopper(
  shop: AppContext,
  context: Context,
  user: UserId,
  run: () => HandlerResult<Response | JsonResult>,
): Promise<Response> {
  try {
    const result = await run()
    if (!('value' in result)) return withHomeHeader(shop, user, result)
    const { value, status, headers } = result
    return shop.responses.json(value, status, Object.assign(headers, homeHeader(shop, user)))
  } catch (error) {
    return withHomeHeader(shop, user, toErrorResponse(shop, context, error))
  }
}

/** Defines endpoints that need no authentication. */
export const anybody = createEndpointBuilder('anybody', [], () => ({ user: null }))

/** Defines endpoints that need a shopper's session. */
export const shopper = createEndpointBuilder('shopper', [], (shop, context) => {
  const session = shop.auth.requireShopper(context)
  return { user: session.claims.user, session }
})

/** Defines endpoints that need an API key with `permission`, or the admin token. */
export function administrator(permission: Permission) {
  const roles = rolesByPermission[permission]
  return createEndpointBuilder('administrator', roles, (shop, context) => ({
    user: null,
    staff: shop.auth.requireStaff(context, roles),
  }))
}

/** Defines endpoints for shoppers, and for staff with `permission`. The handler's `user` is null for staff. */
export function shopperOrAdministrator(permission: Permission) {
  const roles = rolesByPermission[permission]
  return createEndpointBuilder('shopper or administrator', roles, (shop, context): Caller => {
    const credentials = shop.auth.authenticate(context)
    if (credentials.kind !== 'staff') return { user: shop.auth.requireShopper(context).claims.user }
    requireRole(credentials.staff, roles)
    return { user: null }
  })
}
