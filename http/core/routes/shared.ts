/**
 * Defines shared routes: those whose response is the same for every visitor in one currency. The node caches their responses,
 * and a CDN may too. Their handlers can't see the request's cookies or headers, and can read only data whose
 * changes the cache tracks.
 */

import { z } from '@hono/zod-openapi'
import type { Context } from 'hono'
import { withCookies } from '#http/core/auth/cookies.ts'
import type { AppContext, SharedContext } from '#http/core/context.ts'
import { inVisitorCurrency } from '#http/core/currencies.ts'
import { languageProviders } from '#http/core/languages.ts'
import type { Encoding } from '#http/core/server/compression.ts'
import type { Representation } from '#http/core/server/response-cache.ts'
import { localizeLinks } from '#http/core/ui/i18n/translator.ts'
import { pageHtml, type Html, type View } from '#http/core/ui/layouts/layout.ts'
import { sharedViews } from '#http/core/ui/layouts/slots.ts'
import { storefrontLayout } from '#http/core/ui/layouts/storefront-layout.ts'
import { hasErrorCode, assert, notFound } from '#util/errors.ts'
import { anybody, type Endpoint, type EndpointSpec } from './endpoint.ts'
import type { PublicRouteOptions } from './options.ts'
import { getPageHref, remoteImageHeaders, withErrorPage, publicFile, type Page } from './page.ts'
import { getQueryValues } from './query.ts'
import type { HeaderList } from './responses.ts'

type Parameters = Readonly<Record<string, string>>

/** The argument of a shared route's handler: the parameters of the path, and those of the query. */
export type SharedVisit<Query = Parameters> = {
  readonly shop: SharedContext
  readonly params: Parameters
  readonly query: Query
  /** For a page, all values of each parameter. `query` has only the first. */
  readonly queries?: Readonly<Record<string, readonly string[]>>
  /** Set in the admin's preview, which also shows a draft page, and is never cached. */
  readonly isPreview?: boolean
}

function toVisit(shop: AppContext, context: Context): SharedVisit {
  const queries = context.req.queries() as Record<string, string[]>
  return { shop, params: context.req.param(), query: getQueryValues(context), queries }
}

/**
 * The headers of a cached page. Any cache may store the page but must revalidate it, so it never shows
 * outdated prices.
 *
 * X-Accel-Expires is for nginx, which stores a `no-cache` response only if that header precedes
 * Cache-Control. Its value `@1` is a time in the past, so nginx revalidates too.
 */
const pageHeaders = { ...remoteImageHeaders, 'X-Accel-Expires': '@1', 'Cache-Control': 'public, no-cache' }

/** Wraps rendered HTML as a `Representation`, the form in which the response cache takes a response. */
export function toHtmlRepresentation(
  { i18n }: SharedContext,
  content: Html,
  headers: HeaderList,
): Representation {
  assert(
    !(content instanceof Promise),
    'a shared page is rendered at once, so that all its reads are recorded',
  )
  return { type: 'text/html; charset=utf-8', body: localizeLinks(i18n, content.toString()), headers }
}

type SharedPageOptions = PublicRouteOptions & {
  /**
   * Does slow work asynchronously before the page is rendered. If there is nothing to do, it must return null
   * instead of a resolved promise. The rate limiter measures only the time up to a handler's first `await`,
   * and would otherwise miss the rendering.
   */
  readonly prepare?: (visit: SharedVisit) => Promise<void> | null
}

/** Returns a view, which is rendered in the layout, or a finished fragment. */
type SharedHandler = (visit: SharedVisit) => View | Representation
/**
 * A shared page that also exposes its handler, so that a theme preview can render the page with another
 * theme.
 */
export type SharedPage = Page & Pick<SharedPageOptions, 'prepare'> & { readonly handler: SharedHandler }

/**
 * Defines a storefront page that is the same for every visitor, and is cached. The merchant's snippets
 * (third-party scripts) run on such pages, so the page must not ask for a password or an address.
 */
export function sharedPage(path: string, options: SharedPageOptions, handler: SharedHandler): SharedPage {
  const { prepare } = options
  const serve: Page['respond'] = async (base, context) => {
    const preparing = prepare?.(toVisit(base, context)) ?? null
    if (preparing !== null) await preparing
    const represent = (): Representation => {
      const { shop, headers } = inVisitorCurrency(base, context)
      if (shop.oldUrls?.isOld(shop, context) === true) throw notFound('there is no such page')
      const result = handler(toVisit(shop, context))
      if ('type' in result)
        return { ...result, headers: { ...remoteImageHeaders, ...headers, ...result.headers } }
      const view = sharedViews
        .list(shop)
        .reduce((extended, { extend }) => ({ ...extended, ...extend(shop, extended) }), result)
      const layout = storefrontLayout(shop, undefined, {
        ...view,
        href: view.href ?? getPageHref(shop, context),
      })
      return toHtmlRepresentation(shop, pageHtml(shop, view, layout), {
        ...pageHeaders,
        ...headers,
        ...view.headers,
      })
    }
    if (base.auth.hasOutdatedName(context)) return respondWithoutName(base, context, represent())
    return await base.cache.respond(context, represent)
  }
  return {
    method: 'get',
    path,
    isDeferrable: true,
    ...options,
    handler,
    respond: withErrorPage(orRedirect(serve)),
  }
}

/**
 * Responds with a page that deletes the cookie from which shop.js shows the account's name. That is needed
 * once after a session was ended elsewhere. No cache may store this response.
 */
function respondWithoutName(shop: AppContext, context: Context, { type, body, headers }: Representation) {
  const { 'X-Accel-Expires': _expires, ...others } = headers ?? {}
  const text = typeof body === 'string' ? body : Buffer.from(body).toString()
  const response = shop.responses.html(text, 200, {
    ...others,
    'Content-Type': type,
    'Cache-Control': 'no-store',
  })
  return withCookies(response, [shop.auth.createNameCookie(context, null, null)])
}

/**
 * Wraps a page's handler so that a 404 falls back to the shop's redirects. An existing page therefore always
 * takes precedence over a redirect.
 */
function orRedirect(respond: Page['respond']): Page['respond'] {
  return async (shop, context) => {
    try {
      return await respond(shop, context)
    } catch (error) {
      const isMissing = hasErrorCode(error, 'not-found')
      const redirect = isMissing && (await shop.oldUrls?.redirect(shop, context))
      if (!redirect) throw error
      return redirect
    }
  }
}

/**
 * Defines a cached file route. `encoding` is the best compression that the client accepts. The cache tracks
 * only the reads before the handler's first `await`, so anything loaded after that must be immutable.
 */
export function sharedFile(
  path: string,
  options: PublicRouteOptions,
  handler: (shop: AppContext, params: Parameters, encoding: Encoding | null) => Promise<Representation>,
): Page {
  return publicFile(path, options, (shop, context) =>
    shop.cache.respond(context, (encoding) => handler(shop, context.req.param(), encoding)),
  )
}

/**
 * A JSON body that is already serialized. If `etag` is omitted, the response's ETag is a hash of the text.
 */
export class JsonText {
  readonly text: string
  readonly etag: string | undefined

  constructor(text: string, etag?: string) {
    this.text = text
    this.etag = etag
  }
}

type EndpointDefinition<Query extends z.ZodObject> = EndpointSpec &
  Omit<PublicRouteOptions, 'cacheControl'> & {
    readonly query?: Query
    /**
     * Set if the handler itself returns texts in the request's language. The response then gets no `labels`.
     */
    readonly isAlreadyTranslated?: true
    /** Returns the JSON body. */
    readonly handler: (visit: SharedVisit<z.output<Query>>) => object & { then?: never }
  }

const labelsField = z.record(z.string(), z.string())
/** The fields that `translateJson` adds to a response. */
const labelFields = {
  labels: labelsField
    .optional()
    .describe(
      'With another `language`: the translations of categories, tags, options, attributes ' +
        'and their values, by name',
    ),
  optionLabels: z
    .record(z.string(), labelsField)
    .optional()
    .describe(
      'With another `language`: the translations of the values of each option and attribute, by its name',
    ),
}

/**
 * Defines a GET endpoint of the catalog, which needs no authentication. Clients must revalidate its
 * responses. With the query parameter `language`, the texts in the response are translated.
 */
export function sharedEndpoint<Query extends z.ZodObject = z.ZodObject<{}>>(
  path: string,
  { handler, response, isAlreadyTranslated, ...spec }: EndpointDefinition<Query>,
): Endpoint {
  const needsTranslation = spec.isTranslated !== false && !isAlreadyTranslated

  return anybody.get(path, {
    isDeferrable: true,
    isTranslated: true,
    ...spec,
    cacheControl: 'no-cache',
    response: needsTranslation ? (response as z.ZodObject).extend(labelFields) : response,
    otherResponses: { 304: 'Not modified since the ETag in If-None-Match' },
    handler: ({ shop, context, query }) =>
      shop.cache.respond(context, () => {
        const result = handler({ shop, params: context.req.param(), query })
        const { text, etag } = result instanceof JsonText ? result : new JsonText(JSON.stringify(result))
        const translated =
          shop.inOwnLanguage &&
          (needsTranslation ? languageProviders.list(shop)[0]?.translateJson(shop, text, path) : text)
        // A translated or converted response gets the hash of its text as its ETag, because it also depends
        // on the dictionary or the rate.
        const headers = etag === undefined || (translated ?? shop.currencyCode) ? {} : { ETag: etag }
        return { type: 'application/json', body: translated ?? text, headers }
      }),
  })
}
