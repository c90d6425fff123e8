/** A feature is a folder of `http/shop/` or `http/ops/`. It declares its parts here, and nowhere else. */

import { existsSync } from 'node:fs'
import type { z } from 'zod'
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
  /** The features whose files it imports. None of them may need it in turn. */
  readonly needs?: readonly Feature[]
  /** Its pages and endpoints, in any order. An endpoint that is not only for staff must be `tagged`. */
  readonly routes: readonly (Page | TaggedEndpoint)[]
  /** Its links in the admin. Staff see those whose page they may open. */
  readonly menu?: readonly MenuItem[]
  /** Its styles and scripts, from `defineAsset` or `appendTo`. */
  readonly assets?: readonly AssetSource[]
  /** The JSON of the events that its module in `node/shop/` appends. */
  readonly events?: EventFormat
  /** Which event makes which e-mail, and for whom. */
  readonly mails?: readonly MailRule[]
  /** The fields that its errors add to a problem, for the OpenAPI document. */
  readonly problemFields?: { readonly [name: string]: z.ZodOptional }
  /** Its parts of other features' pages, and of the layout, from the `fill` of each slot. */
  readonly fills?: readonly Fill[]
  /** Returns the handler that replaces that of a page, of any feature. */
  readonly wrapPage?: (page: Page) => Page['respond']
  /** Redirects the URLs that have no page. Only one feature has it. */
  readonly oldUrls?: OldUrls
  /** Ends its background work when the node stops. */
  readonly stop?: (shop: AppContext) => Promise<void>
}

/** Routes, and lists of them. */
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
    const page = pages.find(({ path }) => path === item.href)
    assert(page !== undefined, `a feature has the page ${item.href}, to which a menu item links`)
    return { ...item, permission: page.permission }
  })
  return menu.toSorted((one, other) => rank(one) - rank(other))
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
    asset: definedAssets.map(({ name }) => name),
    file: assets.flatMap(({ files }) => files.map(String)),
    'event subject': formats.map(({ subject }) => subject),
    'event field': formats.flatMap(({ fields }) => Object.keys(fields)),
    'e-mail': mails.map(({ on, to }) => `about ${on} for the ${to}`),
    'problem field': problemFields.map(([name]) => name),
  }
  for (const [what, declared] of Object.entries(names)) assertUnique(what, declared)
  for (const file of names.file) assert(existsSync(new URL(file)), `${file} exists`)
  for (const { path, permission, cost } of routes) {
    assert(cost !== undefined, `${path} has a cost`)
    // The path decides which ports serve a route, and whether browsers send the admin cookie.
    if (permission !== undefined && cost === 'free')
      assert(isForOperators(path), `the staff route ${path} is below /admin or /api/admin`)
  }
  const events = combineEventFormats(formats)
  for (const { on } of mails)
    assert(events.types.includes(on), `there is an event ${on}, which has an e-mail`)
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
