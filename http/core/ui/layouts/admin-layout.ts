import { html, raw } from 'hono/html'
import { hasPermission, type Staff, type Permission } from '../../auth/roles.ts'
import type { AppContext } from '../../context.ts'
import type { Layout, Html } from './layout.ts'
import { noIndex } from './seo.ts'

/** An admin menu item. It is highlighted on paths that match `current`, and is public if it has no `permission`. */
type MenuItem = readonly [href: string, label: string, current: RegExp, permission?: Permission]

/** The settings pages by path: first the shop's appearance, then selling, then the rest. */
export const settingsTabs = {
  '/admin/shop': 'Storefront',
  '/admin/home': 'Home page',
  '/admin/pages': 'Pages',
  '/admin/checkout': 'Checkout',
  '/admin/payments': 'Payments',
  '/admin/shipping': 'Shipping',
  '/admin/tax': 'Tax',
  '/admin/legal': 'Legal',
  '/admin/synonyms': 'Synonyms',
  '/admin/feed': 'Product feed',
  '/admin/setup': 'Checklist',
} as const

const shopMenu: readonly MenuItem[] = [
  ['/admin', 'Dashboard', /^\/admin$/, 'orders:read'],
  ['/admin/orders', 'Orders', /^\/admin\/orders/, 'orders:read'],
  ['/admin/invoices', 'Invoices', /^\/admin\/invoices/, 'orders:read'],
  ['/admin/withdrawals', 'Withdrawals', /^\/admin\/withdrawals/, 'orders:read'],
  ['/admin/products', 'Products', /^\/admin\/(products|new|bulk)/, 'catalog:read'],
  ['/admin/collections', 'Collections', /^\/admin\/(collections|add-collection)/, 'catalog:read'],
  ['/admin/stock', 'Stock', /^\/admin\/stock/, 'catalog:read'],
  ['/admin/discounts', 'Discounts', /^\/admin\/discounts/, 'catalog:read'],
  ['/admin/import', 'Import', /^\/admin\/import/, 'catalog:read'],
  ['/admin/images', 'Images', /^\/admin\/images/, 'catalog:read'],
  ['/admin/history', 'History', /^\/admin\/history/, 'catalog:read'],
  ['/admin/shop', 'Settings', new RegExp(`^(${Object.keys(settingsTabs).join('|')})`), 'catalog:read'],
]
const systemMenu: readonly MenuItem[] = [
  ['/admin/mail', 'Email', /^\/admin\/mail/, 'orders:read'],
  ['/admin/erasures', 'Data erasure', /^\/admin\/erasures/, 'system'],
  ['/admin/keys', 'API keys', /^\/admin\/keys/, 'system'],
  ['/admin/webhooks', 'Webhooks', /^\/admin\/webhooks/, 'system'],
  ['/cluster', 'Cluster', /^\/(admin\/)?cluster/],
  ['/docs', 'API', /^\/(docs|problems)/],
]

function links(list: readonly MenuItem[], path: string): Html[] {
  return list.map(
    ([href, text, own]) =>
      html`<a href="${href}" ${own.test(path) ? raw('aria-current="page"') : ''}>${text}</a> `,
  )
}

function mayOpen(staff: Staff | null, [, , , permission]: MenuItem): boolean {
  return staff === null || permission === undefined || hasPermission(staff, permission)
}

/** Returns the first admin page that the staff member may open. */
export function findLandingPath(staff: Staff): string {
  return shopMenu.find((item) => mayOpen(staff, item))?.[0] ?? '/'
}

type LayoutOptions = {
  /** The logged-in staff member, or null on pages that need no login. */
  readonly staff?: Staff | null
  /** The permission that the page needs. */
  readonly permission?: Permission
  /** The current path, which the menu highlights. */
  readonly path?: string
  /** The text in the search box. */
  readonly q?: string
}

/** Returns the layout of the admin pages, the console and the API reference. */
export function adminLayout(
  { node, assets }: AppContext,
  { staff = null, permission = 'system', path = '', q = '' }: LayoutOptions = {},
): Layout {
  const isOpen = (item: MenuItem): boolean => mayOpen(staff, item)
  // If the role cannot write on this page, the header gets the class `read-only`, and CSS hides the write buttons.
  const isReader =
    staff !== null && !hasPermission(staff, permission.replace(':read', ':write') as Permission)
  const header = html`<header class="admin-bar ${isReader ? 'read-only' : ''}">
    <a class="brand" href="/admin"><img src="/assets/souk.svg" alt="" width="28" height="28" />Admin</a>
    <form role="search" action="/admin/search" method="get">
      <input
        type="search"
        name="q"
        value="${q}"
        maxlength="200"
        placeholder="Search"
        aria-label="Search orders and products"
        aria-keyshortcuts="/"
      />
    </form>
    <button class="secondary menu-button" popovertarget="admin-menu">Menu</button>
    ${isReader ? html`<small>You have read-only access to this page.</small>` : ''}
    <nav id="admin-menu" aria-label="Admin" popover>
      ${links(shopMenu.filter(isOpen), path)}
      <span class="rest"></span>
      ${links(systemMenu.filter(isOpen), path)} <a href="/">View shop</a>
      <form method="post" action="/admin/logout"><button class="link">Log out</button></form>
    </nav>
  </header>`
  const footer = html`<footer class="bottom">
    <div class="container">
      <span>Served by <strong id="node">${node.self.node}</strong></span>
    </div>
  </footer>`
  return {
    name: 'Admin',
    icon: assets.url('souk.svg'),
    language: 'en',
    skip: 'Skip to content',
    head: () => noIndex,
    header,
    footer,
    styles: ['admin.css'],
    scripts: ['admin.js'],
  }
}
