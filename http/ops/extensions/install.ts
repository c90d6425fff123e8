/** Runs an extension's `setup`, checks what it declares, and returns that as a feature. */

import { mapValues } from 'es-toolkit/object'
import { z } from 'zod'
import type { AppContext } from '#http/core/context.ts'
import type { Feature } from '#http/core/feature.ts'
import { inLanguage } from '#http/core/languages.ts'
import type { Page } from '#http/core/routes/page.ts'
import type { Fill } from '#http/core/slots.ts'
import type { AssetSource } from '#http/core/ui/assets/sources.ts'
import type { MenuItem as AdminMenuItem } from '#http/core/ui/layouts/parts.ts'
import type { ShopEvent } from '#node/api.ts'
import type { EventHandler, Extension, GatewayDefinition, MenuItem, Souk } from '#node/extension.ts'
import { extensionNamePattern, extensionsMax, type LoadedExtension } from '#node/ops/extensions/port.ts'
import { matchesTypeFilter } from '#node/shop/events/event.ts'
import { roleSchema } from './api.ts'
import { cssSchema, parse, template, textSchema, toAdminText } from './content.ts'
import { fieldsSchema } from './fields.ts'
import { formPages, toRecordsAdmin } from './forms.ts'
import { scopeGateway } from './gateways.ts'
import { toQuoteFills } from './quote.ts'
import { ExtensionRecords, requireRecords } from './records.ts'
import { cachedRoute, functionSchema, handledRoute, permissionSchema } from './routes.ts'
import { runInScope, type Scope } from './scope.ts'
import { createWritableShop } from './shop.ts'
import { createFieldDeclarers } from './shopper-fields.ts'
import { toFills } from './slots.ts'
import { declareTexts } from './texts.ts'

const apiVersion = 1

const extensionSchema = z.strictObject({
  apiVersion: z.literal(apiVersion),
  name: z.string().regex(extensionNamePattern, 'up to 20 lowercase letters, digits and hyphens'),
  role: roleSchema.optional(),
  setup: functionSchema.optional(),
  gateways: z.array(z.object({ id: z.string(), create: functionSchema })).optional(),
})
const methodSchema = z.enum(['GET', 'POST']).transform((method) => method.toLowerCase() as 'get' | 'post')
const pathSchema = z
  .string()
  .max(200)
  .regex(/^\/\.?[\w-][\w.-]*(\/(:\w+|\.?[\w-][\w.-]*))*$/, 'a path such as /blog or /blog/:handle')
const textsSchema = z.record(z.string(), textSchema)
const menuSchema = z.strictObject({
  section: z.enum(['orders', 'products', 'customers', 'finances', 'store', 'settings']),
  label: textSchema,
})
const pagesSchema = z.strictObject({
  menu: menuSchema,
  read: permissionSchema,
  write: permissionSchema,
  isSensitive: z.boolean().default(false),
})
const formSchema = pagesSchema.extend({ fields: fieldsSchema, load: functionSchema, save: functionSchema })
const accessSchema = z.strictObject({
  permission: permissionSchema,
  menu: menuSchema.optional(),
  isSensitive: z.boolean().optional(),
})

/** Returns the schema of the options of `souk.adminRecords` for one list. */
function createRecordsSchema({ fields, typed }: ExtensionRecords) {
  const shown = Object.keys(fields).filter((name) => fields[name]!.type !== 'richText')
  const compared = shown.filter((name) => !typed.detailFields?.includes(name))
  const filter = z.strictObject({
    label: textSchema,
    where: z.partialRecord(z.enum(compared), z.unknown()),
    isTask: z.boolean().optional(),
  })
  return pagesSchema.extend({
    noun: textSchema,
    columns: z.array(z.enum(shown)).min(1),
    filters: z.array(filter).max(10).optional(),
  })
}

/** An extension that is ready to be served. */
export type InstalledExtension = LoadedExtension & {
  readonly scope: Scope
  readonly feature: Feature
  readonly gateways: readonly GatewayDefinition[]
  /** Runs the extension's handlers for an event, one after the other. */
  readonly handleEvent: (shop: AppContext, event: ShopEvent, signal: AbortSignal) => Promise<void>
}

type Module = { readonly exported: unknown; readonly url: string; readonly hash: string }

const toFirstSegment = (path: string): string => `/${path.split('/')[1]!.toLowerCase()}`
const toShape = ({ method, path }: Page): string => `${method.toUpperCase()} ${path.replace(/:\w+/g, '*')}`

/**
 * Collects the routes and menu items of the extension `name`. `owners` has the owner (Souk or an earlier
 * extension) of each first path segment that is taken, such as `/products`.
 */
function createRouteTable(name: string, owners: ReadonlyMap<string, string>) {
  const routes: Page[] = []
  const menuItems: AdminMenuItem[] = []
  const checkPath = (path: string): string => parse(`the path ${path}`, pathSchema, path)
  const toAdminPath = (path: string): string => `/admin/ext/${name}${checkPath(path)}`
  const claim = (path: string): string => {
    const segment = toFirstSegment(checkPath(path))
    const owner = owners.get(segment)
    if (owner !== undefined) throw new Error(`the path ${path} is taken: ${segment} belongs to ${owner}`)
    return path
  }
  const add = (pages: readonly Page[], href = '', menu?: MenuItem): void => {
    const repeated = pages.map(toShape).find((shape) => routes.some((page) => toShape(page) === shape))
    if (repeated !== undefined) throw new Error(`the route ${repeated} is declared twice`)
    routes.push(...pages)
    if (menu === undefined) return
    if (href.includes(':') || !pages.some(({ method }) => method === 'get'))
      throw new Error(`${href} can't have a menu item: only a GET route without parameters can`)
    menuItems.push({ section: menu.section, href, label: toAdminText(menu.label) })
  }
  return { toAdminPath, claim, add, routes, menu: menuItems }
}

/** Runs an extension's `setup` with a `souk` object whose `declarers` work only until it has finished. */
async function runSetup(scope: Scope, extension: Extension, declarers: Omit<Souk, 'html'>): Promise<void> {
  let isClosed = false
  const guarded = mapValues(declarers, (declare, name) => (...args: unknown[]): unknown => {
    if (isClosed) throw new Error(`souk.${name} can be called only during setup`)
    return Reflect.apply(declare, undefined, args)
  })
  await runInScope(scope, () => extension.setup?.({ html: template, ...(guarded as typeof declarers) }))
  isClosed = true
}

/** Runs an extension's `setup`, and returns what it has declared. */
async function collectDeclarations(
  scope: Scope,
  extension: Extension,
  owners: ReadonlyMap<string, string>,
  eventTypes: readonly string[],
) {
  const { toAdminPath, claim, add, ...routing } = createRouteTable(scope.name, owners)
  const fills: Fill[] = []
  const assets: AssetSource[] = []
  const lists: ExtensionRecords[] = []
  const handlers: { readonly type: string; readonly handle: EventHandler }[] = []

  await runSetup(scope, extension, {
    defineRecords: (definition) => {
      const list = new ExtensionRecords(scope.name, definition)
      if (lists.some(({ name }) => name === list.name))
        throw new Error(`the records ${list.name} are defined twice`)
      if (list.urlPrefix !== undefined) claim(list.urlPrefix)
      lists.push(list)
      return list as never
    },
    page: (path, render) => {
      parse(`page ${path}`, functionSchema, render)
      add([cachedRoute(scope, claim(path), render)])
    },
    route: (method, path, handle) => {
      parse(`route ${path}`, functionSchema, handle)
      const spec = { method: parse('the method', methodSchema, method), path: claim(path) }
      add([handledRoute(scope, spec, handle)])
    },
    adminRecords: (records, options) => {
      const list = requireRecords(records)
      const path = toAdminPath(`/${list.name}`)
      const checked = parse('adminRecords', createRecordsSchema(list), options)
      const { pages, tasks } = toRecordsAdmin(path, list, checked as never)
      add(pages, path, options.menu)
      fills.push(tasks)
    },
    adminForm: (given, form) => {
      parse(`adminForm ${given}`, formSchema, form)
      const path = toAdminPath(given)
      add(formPages(scope, path, form as never), path, form.menu)
    },
    adminRoute: (method, given, access, handle) => {
      const { permission, menu, isSensitive = false } = parse(`adminRoute ${given}`, accessSchema, access)
      parse(`adminRoute ${given}`, functionSchema, handle)
      const path = toAdminPath(given)
      const spec = { method: parse('the method', methodSchema, method), path, permission, isSensitive }
      if (isSensitive && spec.method === 'get') throw new Error(`${path}: only a POST can be sensitive`)
      add([handledRoute(scope, spec, handle)], path, menu)
    },
    fill: (slots) => void fills.push(...toFills(scope, slots)),
    on: (type, handle) => {
      if (!eventTypes.some((known) => matchesTypeFilter([type], known)))
        throw new Error(`there is no event ${type}; there are ${eventTypes.join(', ')}`)
      parse(`on ${type}`, functionSchema, handle)
      handlers.push({ type, handle })
    },
    texts: (texts) => void fills.push(declareTexts(Object.values(parse('texts', textsSchema, texts)))),
    style: (css) => void assets.push({ name: 'shop.css', files: [], text: parse('style', cssSchema, css) }),
    ...createFieldDeclarers(scope, fills),
    quote: (hook, options) => void fills.push(...toQuoteFills(scope, hook, options)),
  })
  return { feature: { ...routing, fills, assets }, lists, handlers }
}

function checkExport(exported: unknown, earlier: readonly InstalledExtension[]): Extension {
  const given = (exported as Partial<Extension> | null | undefined)?.apiVersion as unknown
  if (given === undefined)
    throw new Error('its default export must be an object with an apiVersion and a name')
  if (given !== apiVersion)
    throw new Error(`it needs apiVersion ${JSON.stringify(given)}, and this release has ${apiVersion}`)
  const { name, gateways = [] } = parse('its default export', extensionSchema, exported)
  if (earlier.some((other) => other.name === name)) throw new Error(`another extension has the name ${name}`)
  if (earlier.length === extensionsMax) throw new Error(`a node can have at most ${extensionsMax} extensions`)
  const ids = [...earlier.flatMap((other) => other.gateways), ...gateways].map(({ id }) => id)
  const repeated = ids.find((id, index) => ids.indexOf(id) !== index)
  if (repeated !== undefined) throw new Error(`the gateway ${repeated} is declared twice`)
  return exported as Extension
}

/**
 * Imports an extension with `load`, and runs its `setup`. `own` has the routes and events of Souk itself.
 * @throws Error if the import or `setup` fails, if a declaration is invalid, or if it collides with Souk or
 * an earlier extension.
 */
export async function installExtension(
  load: () => Promise<Module>,
  earlier: readonly InstalledExtension[],
  own: { readonly routes: Feature['routes']; readonly events: AppContext['events'] },
): Promise<InstalledExtension> {
  const scope: Scope = { name: '', url: '' }
  const { exported, url, hash } = await runInScope(scope, load)
  const extension = checkExport(exported, earlier)
  const { name } = extension
  Object.assign(scope, { name, url, role: extension.role })
  const listSegments = (routes: Feature['routes'], owner: string) =>
    routes.map(({ path }) => [toFirstSegment(path), owner] as const)
  const owners = new Map([
    ...earlier.flatMap((other) => listSegments(other.feature.routes, `the extension ${other.name}`)),
    ...listSegments(own.routes, 'Souk'),
  ])
  const { feature, lists, handlers } = await collectDeclarations(scope, extension, owners, own.events.types)
  return {
    name,
    hash,
    scope,
    feature,
    gateways: (extension.gateways ?? []).map((definition) => scopeGateway(scope, definition)),
    eventTypes: [...new Set(handlers.map((handler) => handler.type))],
    kinds: lists.map((list) => list.typed),
    async handleEvent(shop, event, signal) {
      const json = JSON.stringify(shop.events.serialize(event, shop.node.catalog.currency(), null))
      // Give the handlers a separate abort signal that follows `signal`, and abort it inside the extension's
      // scope. The abort listeners are the extension's code, so their errors must be attributed to the
      // extension.
      const timeout = new AbortController()
      const abort = (): void => runInScope(scope, () => timeout.abort(signal.reason))
      signal.addEventListener('abort', abort)
      for (const { type, handle } of handlers) {
        if (!matchesTypeFilter([type], event.type) || signal.aborted) continue
        await runInScope(scope, () =>
          handle(
            createWritableShop(inLanguage(shop, event.order?.locale), scope),
            JSON.parse(json),
            timeout.signal,
          ),
        )
      }
    },
  }
}
