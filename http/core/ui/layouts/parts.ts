/** The types of the parts that features add to the admin and storefront layouts. */

import type { html } from 'hono/html'
import type { Permission } from '#http/core/auth/roles.ts'
import type { HeaderList } from '#http/core/routes/responses.ts'
import type { AssetSource } from '#http/core/ui/assets/sources.ts'
import type { NodeApi } from '#node/api.ts'
import type { Link } from '#node/shop/theme/schema/sections.ts'

/** A link in the admin's menu. */
export type MenuItem = {
  /**
   * The menu section that lists the item. `settings`, `team` and `system` are the three groups under
   * "Settings".
   */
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
  /** The link text. Mark it with `msg` for translation. */
  readonly label: string
  /** Prefixes of other paths on which this item is highlighted as current. */
  readonly otherPaths?: readonly string[]
  /**
   * Returns the number shown beside the item, such as orders that staff must handle. It must be cheap. Pages
   * render without waiting for it.
   */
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
  /** HTML that is inserted after the footer. */
  readonly end?: ReturnType<typeof html>
  /** Data that a product page or a search exposes to the merchant's snippets (third-party scripts). */
  readonly snippetData?: Readonly<Record<string, object>>
}

/** Where a storefront page is. Neither path has the prefix of a language. */
export type PageLocation = {
  /** The path and the query with which the page was requested. */
  readonly href?: string
  /** The canonical path. A page without one is marked `noindex`. */
  readonly canonical?: string
}

/** One list in the header's control for the language and the currency. */
type LocalChoice = {
  /** The code of what the page is in, such as `EN` or `USD`. */
  readonly current: string
  /** The links to the same page in each language or currency. The current one has `aria-current`. */
  readonly links: readonly ReturnType<typeof html>[]
}

/** What a feature shows on every page of the storefront. */
export type StorefrontParts = Pick<ViewParts, 'head' | 'end' | 'scripts' | 'styles'> & {
  /** The shop's languages, if it has several. */
  readonly languageChoice?: LocalChoice
  /** The shop's currencies, if it has several. */
  readonly currencyChoice?: LocalChoice
  /** The header's menu. */
  readonly menu?: readonly NavigationItem[]
  readonly footerColumns?: readonly NavigationItem[]
  /** Returns whether shoppers can't open a link of the merchant. The layout then leaves the link out. */
  readonly isDeadLink?: (href: string) => boolean
  /** The shop's profiles on other sites. */
  readonly socialLinks?: readonly Link[]
  /** HTML shown in the footer, below the shop's name and text. The checkout omits it. */
  readonly footerBlock?: ReturnType<typeof html>
  /** Links that every page must have. The footer's last row lists those that are not already in a column. */
  readonly footerLinks?: readonly Link[]
  /** HTML shown after the links in the footer's last row. */
  readonly footer?: ReturnType<typeof html>
}
