/** What features add to the layouts. */

import type { html } from 'hono/html'
import type { Permission } from '#http/core/auth/roles.ts'
import type { HeaderList } from '#http/core/routes/responses.ts'
import type { AssetSource } from '#http/core/ui/assets/sources.ts'
import type { NodeApi } from '#node/api.ts'
import type { Link } from '#node/shop/theme/schema/sections.ts'

/** A link in the admin's menu. */
export type MenuItem = {
  /** The entry that lists it. `settings`, `team` and `system` are the groups of the settings. */
  readonly section:
    | 'home'
    | 'orders'
    | 'products'
    | 'customers'
    | 'finances'
    | 'store'
    | 'settings'
    | 'team'
    | 'system'
  /** Lower positions come first. Without one, the item is the last of its section. */
  readonly position?: number
  readonly href: string
  /** Marked with `msg`. */
  readonly label: string
  /** The beginnings of other paths that belong to the item. */
  readonly otherPaths?: readonly string[]
  /** Counts what waits for staff there. It must be cheap. No page waits for it. */
  readonly count?: (node: NodeApi) => Promise<number>
}

/** The menu items in order, each with the permission of its page. */
export type Menu = readonly (MenuItem & { readonly permission?: Permission | undefined })[]

/** Returns whether a page belongs to a menu item. */
export function belongsTo(path: string, { href, otherPaths = [] }: MenuItem): boolean {
  return href === '/admin' ? path === href : [href, ...otherPaths].some((start) => path.startsWith(start))
}

/** An entry of the storefront's menu, or a column of its footer. */
export type NavigationItem = {
  readonly label: string
  readonly href?: string | null
  readonly links?: readonly Link[]
}

/** The parts of a view that another feature may read and extend. */
export type ViewParts = {
  readonly headers?: HeaderList
  /** Scripts besides htmx and shop.js. */
  readonly scripts?: readonly AssetSource[]
  /** Styles besides those of all pages. They delay the first paint by a round trip, so prefer `appendTo`. */
  readonly styles?: readonly AssetSource[]
  /** Further elements of the head. */
  readonly head?: ReturnType<typeof html>
  /** What follows the footer. */
  readonly end?: ReturnType<typeof html>
  /** What the snippets of a product's page get to know. */
  readonly snippetData?: { readonly [name: string]: object }
}

/** What a feature shows on every page of the storefront. */
export type StorefrontParts = {
  /** The header's menu. */
  readonly menu?: readonly NavigationItem[]
  readonly footerColumns?: readonly NavigationItem[]
  /** The shop's profiles on other sites. */
  readonly socialLinks?: readonly Link[]
  /** Follows the shop's name and text, except at the checkout. */
  readonly footerBlock?: ReturnType<typeof html>
  /** Links that every page must have. The last row of the footer lists those that no column does. */
  readonly footerLinks?: readonly Link[]
  /** Follows these links. */
  readonly footer?: ReturnType<typeof html>
}
