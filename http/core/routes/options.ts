/** The options that a route declares and the server enforces, such as size limits and rate limit costs. */

import type { Context } from 'hono'
import type { Permission } from '#http/core/auth/roles.ts'
import type { Cost } from '#http/core/server/rate-limits/costs.ts'

/** The options that any route may declare. */
export type RouteOptions = {
  /** The size limit of a JSON or URL-encoded body. The default is `jsonSizeBytesMax`. */
  readonly bodySizeBytesMax?: number
  /** The size limit of a file or a multipart form. The default is `jsonSizeBytesMax`. */
  readonly uploadSizeBytesMax?: number
  /** The Cache-Control of successful responses. The default is `no-store`. */
  readonly cacheControl?: string
  /**
   * Declares that the route searches products by the query parameter `q`, and whether it must wait while the
   * search index is built. An `exact` search waits. A `nearest` search accepts partial results. With
   * `either`, the query parameter `nearest` decides.
   */
  readonly search?: 'exact' | 'nearest' | 'either'
  /**
   * Whether requests are queued behind cart, order and consensus work while the node is busy. Set it for a
   * public page that a crawler may request in many variations. Shared (cached) pages and endpoints set it
   * automatically.
   */
  readonly isDeferrable?: boolean
  /**
   * Whether the page is opened by a link with a secret in `?token=`. The handler gets the secret from
   * `readLink`.
   */
  readonly hasLinkToken?: boolean
  /**
   * Whether this staff route makes a sensitive change: it grants lasting access, or changes where money or
   * data is sent. This has two effects:
   * - An admin page requires a recent login.
   * - All owners are notified of the change.
   */
  readonly isSensitive?: boolean
  /**
   * Whether an endpoint or a file exists in each of the shop's languages, as every storefront page does. An
   * endpoint then takes the query parameters `language` and `currency`, and a file is also served below
   * each language's prefix.
   */
  readonly isTranslated?: boolean
  /** Whether an admin page belongs to no menu item. */
  readonly isUnlisted?: boolean
}

/**
 * The options of a route that needs no staff credentials. It must declare the `cost` that each request is
 * charged against the rate limit.
 */
export type PublicRouteOptions = RouteOptions & { readonly cost: Cost | 'free' }

/** A route without its handler. */
export type RouteSpec = PublicRouteOptions & {
  readonly method: 'get' | 'post' | 'put' | 'patch' | 'delete'
  /** Parameters are written `{name}` in an endpoint, and `:name` elsewhere. */
  readonly path: string
  /** The permission that a staff member needs. */
  readonly permission?: Permission
}

/** Records the responses of one route. `method` and `path` are the labels of its metrics. */
export type RouteRecorder = {
  readonly method: string
  readonly path: string
  observe(status: number, durationMs: number): void
}

/** A route as one port serves it. */
export type ServedRoute = { readonly spec: RouteSpec; readonly recorder: RouteRecorder }

/** Returns the route that serves a request. */
export function getServedRoute(context: Context): ServedRoute {
  return (context.env as { route: ServedRoute }).route
}

/** Returns the options of the route that serves a request. */
export function getRouteOptions(context: Context): RouteOptions {
  return getServedRoute(context).spec
}

/** Returns a path with its parameters written `:name`, as routers take it. */
export function toRouterPath(path: string): string {
  return path.replace(/\{(\w+)\}/g, ':$1')
}
