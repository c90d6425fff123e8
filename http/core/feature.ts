/**
 * Defines features. A feature is a folder of `http/shop/`, `http/ops/` or `features/` that contributes
 * routes, menu items, assets and other parts to the web application, all declared in one `defineFeature`
 * call.
 */

import { existsSync } from 'node:fs'
import type { z } from 'zod'
import { ascending } from '#util/comparators.ts'
import { assert } from '#util/errors.ts'
import type { AppContext, OldUrls } from './context.ts'
import { type EventFormat, combineEventFormats } from './events.ts'
import { isForOperators } from './routes/audience.ts'
import type { TaggedEndpoint } from './routes/endpoint.ts'
import { toRouterPath } from './routes/options.ts'
import type { Page } from './routes/page.ts'
import { type Fill, combineFills } from './slots.ts'
import { assetRoute } from './ui/assets/routes.ts'
import { type AssetSource, coreAssets, definedAssets } from './ui/assets/sources.ts'
import { type MenuItem, type Menu, belongsTo } from './ui/layouts/parts.ts'
import type { MailRule } from './ui/mail/content.ts'
import { fontAssets } from './ui/theme/fonts.ts'

/** The parts of a feature. */
export type Feature = {
  /** The features whose files this feature imports. The dependencies must not form a cycle. */
  readonly needs?: readonly Feature[]
  /**
   * The feature's pages and endpoints, in any order. An endpoint that is not only for staff must be `tagged`.
   */
  readonly routes: readonly (Page | TaggedEndpoint)[]
  /** The feature's links in the admin menu. Staff see only the links to pages that they may open. */
  readonly menu?: readonly MenuItem[]
  /** The feature's styles and scripts, from `defineAsset` or `appendTo`. */
  readonly assets?: readonly AssetSource[]
  /** The JSON format of the events that the feature's module emits, or one for each kind of subject. */
  readonly events?: EventFormat | readonly EventFormat[]
  /** The rules for which event triggers which email, and to whom. */
  readonly mails?: readonly MailRule[]
  /** The extra fields in the feature's error responses, for the OpenAPI document. */
  readonly problemFields?: Readonly<Record<string, z.ZodOptional>>
  /**
   * What the feature inserts into the slots (extension points) of other features' pages and of the layout.
   * Create each entry with the slot's `fill` method.
   */
  readonly fills?: readonly Fill[]
  /** Wraps the handler of every page of every feature. It returns the handler to use instead. */
  readonly wrapPage?: (page: Page) => Page['respond']
  /** Redirects URLs that have no page. At most one feature may set this. */
  readonly oldUrls?: OldUrls
  /** Begins the feature's background work, before the node listens. */
  readonly start?: (shop: AppContext) => void
  /** Ends the feature's background work when the node stops. */
  readonly stop?: (shop: AppContext) => Promise<void>
}

/** A list whose entries are routes or lists of routes. */
type RouteLists = readonly (Page | TaggedEndpoint | Feature['routes'])[]

/**
 * Defines a feature.
 * Add it to the list in `http/features.ts`, or in `server/features.ts` if it is optional.
 */
export function defineFeature(feature: Omit<Feature, 'routes'> & { readonly routes: RouteLists }): Feature {
  return { ...feature, routes: feature.routes.flat() }
}

function assertUnique(what: string, names: readonly string[]): void {
  const repeated = names.find((name, index) => names.indexOf(name) !== index)
  assert(repeated === undefined, `the ${what} ${repeated} is declared only once`)
}

function buildMenu(items: readonly MenuItem[], routes: Feature['routes']): Menu {
  const pages = routes.filter((route) => route.method === 'get' && !('tag' in route))
  for (const { path, permission, isUnlisted = false } of pages) {
    const isListed = items.some((item) => belongsTo(path, item))
    assert(permission === undefined || isListed || isUnlisted, `${path} has a menu item, or \`isUnlisted\``)
  }
  const rank = ({ position = Number.MAX_SAFE_INTEGER }: MenuItem): number => position
  const menu = items.map((item) => {
    const page = pages.find((page) => page.path === item.href)
    assert(page !== undefined, `a feature has the page ${item.href}, to which a menu item links`)
    return { ...item, permission: page.permission }
  })
  return menu.toSorted(ascending(rank))
}

function joinParts(features: readonly Feature[]) {
  for (const needed of features.flatMap(({ needs = [] }) => needs))
    assert(features.includes(needed), 'the list has every feature that another one needs')
  const wrappers = features.flatMap((feature) => feature.wrapPage ?? [])
  const wrap = (route: Page | TaggedEndpoint) =>
    'tag' in route
      ? route
      : wrappers.reduce((page, wrapPage) => ({ ...page, respond: wrapPage(page) }), route)
  const routes = [assetRoute, ...features.flatMap((feature) => feature.routes).map(wrap)]
  const items = features.flatMap((feature) => feature.menu ?? [])
  const assets = [
    ...Object.values(coreAssets),
    ...fontAssets,
    ...features.flatMap((feature) => feature.assets ?? []),
  ]
  const formats = features.flatMap((feature) => feature.events ?? [])
  const mails = features.flatMap((feature) => feature.mails ?? [])
  const problemFields = features.flatMap((feature) => Object.entries(feature.problemFields ?? {}))
  const names = {
    route: routes.map(({ method, path }) => `${method} ${toRouterPath(path).replace(/:\w+/g, '*')}`),
    'menu item': items.map(({ href }) => href),
    asset: definedAssets.map((asset) => asset.name),
    file: assets.flatMap(({ files }) => files.map(String)),
    'event subject': formats.map((format) => format.subject),
    'event field': formats.flatMap(({ fields }) => Object.keys(fields)),
    email: mails.map(({ on, to }) => `about ${on} for the ${to}`),
    'problem field': problemFields.map(([name]) => name),
  }
  for (const [what, declared] of Object.entries(names)) assertUnique(what, declared)
  for (const file of names.file) assert(existsSync(new URL(file)), `${file} exists`)
  for (const { path, permission, cost } of routes) {
    assert(cost !== undefined, `${path} has a cost`)
    // Require staff routes to be below an admin path, because the path decides which ports serve a route and
    // whether browsers send the admin cookie. A staff-only route is one that has a `permission` and is not
    // rate limited.
    if (permission !== undefined && cost === 'free')
      assert(isForOperators(path), `the staff route ${path} is below /admin or /api/admin`)
  }
  const events = combineEventFormats(formats)
  for (const { on } of mails) assert(events.types.includes(on), `there is an event ${on}, which has an email`)
  const listMailed = (audience: MailRule['to']) =>
    mails.filter(({ to }) => to === audience).map(({ on }) => on)
  return {
    routes,
    endpoints: routes.filter((route) => 'tag' in route),
    menu: buildMenu(items, routes),
    assets,
    fills: combineFills(features.flatMap(({ fills = [] }) => fills)),
    events,
    mails,
    mailedEvents: { customer: listMailed('customer'), merchant: listMailed('merchant') },
    problemFields: Object.fromEntries(problemFields),
    oldUrls: features.find(({ oldUrls }) => oldUrls)?.oldUrls,
  }
}

/** The parts of a list of features, joined by kind. */
export type FeatureParts = ReturnType<typeof joinParts>

const partsByList = new WeakMap<readonly Feature[], FeatureParts>()

/**
 * Joins the parts of all features. The result is cached for each list, so that the node and its HTTP
 * application check the features only once.
 *
 * @throws InvariantError if a part is declared twice, or refers to one that is missing.
 */
export function combineFeatures(features: readonly Feature[]): FeatureParts {
  return partsByList.getOrInsertComputed(features, joinParts)
}
