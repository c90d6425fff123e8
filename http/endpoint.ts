/** An endpoint of the API: what it reads and answers is written once, for its handler and for the OpenAPI document. */
import type { z } from '@hono/zod-openapi'
import type { Context } from 'hono'
import type { FaultCode } from '../node/kit/faults.ts'
import type { UserId } from '../node/kit/ids.ts'
import { requireRole } from './guard/auth.ts'
import type { KnownShopper } from './guard/auth.ts'
import { withHome } from './guard/shoppers.ts'
import { rolesFor } from './guard/staff.ts'
import type { Role, Staff } from './guard/staff.ts'
import { failureAnswer } from './kit/failures.ts'
import {
  headerOf,
  invalidRequest,
  readJson,
  readQuery,
  requireKnownParameters,
  requireKnownPreconditions,
  requireNoBody,
} from './kit/input.ts'
import { jsonSizeBytesMax } from './kit/limits.ts'
import type { Shop } from './shop.ts'

type Answer = Response | Promise<Response>
export type Media = { readonly [type: string]: z.ZodType }

/** The part of an endpoint that the OpenAPI document shows. */
export type Description = {
  readonly summary: string
  readonly headers?: z.ZodObject
  /** `application/json` when absent. */
  readonly bodyTypes?: readonly string[]
  readonly bodySizeBytesMax?: number
  readonly isBodyOptional?: boolean
  /** The handler reads the body itself, as a stream. */
  readonly isUpload?: boolean
  /** Schema or media of each success; a text describes an answer without a body. */
  readonly answers: { readonly [status: number]: z.ZodType | Media | string }
  readonly answerHeaders?: z.ZodObject
  readonly problems?: readonly FaultCode[]
}

export type Endpoint = Description & {
  readonly method: 'get' | 'post' | 'put' | 'patch' | 'delete'
  /** OpenAPI form: `/api/products/{handle}`. */
  readonly path: string
  readonly caller: 'anybody' | 'shopper' | 'administrator' | 'shopper or administrator'
  /** Of administrators who may use it. */
  readonly roles: readonly Role[]
  readonly query?: z.ZodObject
  readonly body?: z.ZodType
  readonly answer: (shop: Shop, context: Context) => Answer
}

type Caller = { readonly user: UserId | null }
/** A handler gets the caller, and the query and the body that its endpoint declares, checked. */
type Request<Who, Query extends z.ZodType, Body extends z.ZodType> = Who & {
  readonly shop: Shop
  readonly context: Context
  readonly query: z.output<Query>
  readonly body: z.output<Body>
}

async function readBody(context: Context, endpoint: Omit<Endpoint, 'answer'>): Promise<unknown> {
  const { body, isUpload = false, isBodyOptional = false } = endpoint
  if (isUpload) return undefined
  if (body === undefined) return await requireNoBody(context)
  const { bodyTypes: types = ['application/json'], bodySizeBytesMax: sizeBytesMax = jsonSizeBytesMax } =
    endpoint
  return await readJson(context, body, { types, sizeBytesMax, isOptional: isBodyOptional })
}

/** An endpoint as its room writes it. */
type Written<Who, Query extends z.ZodType, Body extends z.ZodType> = Description & {
  readonly query?: Query
  readonly body?: Body
  readonly handler: (request: Request<Who, Query, Body>) => Answer
}

function endpointsFor<Who extends Caller>(
  caller: Endpoint['caller'],
  identify: (shop: Shop, context: Context, roles: readonly Role[]) => Who,
) {
  const method =
    (name: Endpoint['method']) =>
    <Query extends z.ZodObject = z.ZodObject<{}>, Body extends z.ZodType = z.ZodUndefined>(
      path: string,
      { handler, ...described }: Written<Who, Query, Body>,
    ): Endpoint => {
      const roles = caller.includes('administrator') ? rolesFor(name, path) : []
      const endpoint = { ...described, method: name, path, caller, roles }
      const parameters = Object.keys(endpoint.query?.shape ?? {})
      const headers = Object.keys(endpoint.headers?.shape ?? {})
      // Monitors add parameters of their own to probes such as /healthz.
      const isQueryStrict = path.startsWith('/api/') || parameters.length > 0
      const answer = (shop: Shop, context: Context): Answer => {
        const who = identify(shop, context, roles)
        const run = (): Answer => {
          if (isQueryStrict) requireKnownParameters(context, parameters)
          if (name !== 'get') requireKnownPreconditions(context, headers)
          else if (Number(headerOf(context, 'content-length') ?? 0) > 0)
            throw invalidRequest('a GET request takes no body; put its parameters into the query')
          const query = (endpoint.query && readQuery(context, endpoint.query)) as z.output<Query>
          const handle = (body: unknown): Answer =>
            handler({ ...who, shop, context, query, body: body as z.output<Body> })
          // The catalog is read without waiting.
          return name === 'get' ? handle(undefined) : readBody(context, endpoint).then(handle)
        }
        return who.user === null ? run() : ofShopper(shop, context, who.user, run)
      }
      return { ...endpoint, answer }
    }
  return {
    get: method('get'),
    post: method('post'),
    put: method('put'),
    patch: method('patch'),
    delete: method('delete'),
  }
}

/** Every answer to a shopper names the home, also a refusal. */
async function ofShopper(shop: Shop, context: Context, user: UserId, run: () => Answer): Promise<Response> {
  try {
    return withHome(shop, user, await run())
  } catch (error) {
    return withHome(shop, user, failureAnswer(shop, context, error))
  }
}

export const anybody = endpointsFor('anybody', () => ({ user: null }))

export const shopper = endpointsFor('shopper', (shop, context): { user: UserId; session: KnownShopper } => {
  const session = shop.gate.shopper(context)
  return { user: session.claims.user, session }
})

/** `staff` says who asks. */
export const administrator = endpointsFor(
  'administrator',
  (shop, context, roles): { user: null; staff: Staff } => ({
    user: null,
    staff: shop.gate.staff(context, roles),
  }),
)

/** `user` is null for the administrator. */
export const shopperOrAdministrator = endpointsFor(
  'shopper or administrator',
  (shop, context, roles): Caller => {
    const given = shop.gate.credentials(context)
    if (given.kind === 'staff') requireRole(given.staff, roles)
    return { user: given.kind === 'staff' ? null : shop.gate.shopper(context).claims.user }
  },
)
