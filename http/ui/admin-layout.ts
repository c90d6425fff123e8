import { html, raw } from 'hono/html'
import { rolesFor } from '../security/roles.ts'
import type { Staff } from '../security/roles.ts'
import type { AppContext } from '../context.ts'
import type { Layout, Html } from './layout.ts'
import { noIndex } from './seo.ts'

/** Menu items: the link, its label, and the paths on which it is marked as current. */
const shopMenu = [
  ['/admin', 'Today', /^\/admin$/],
  ['/admin/orders', 'Orders', /^\/admin\/orders/],
  ['/admin/products', 'Products', /^\/admin\/(products|new|bulk)/],
  ['/admin/import', 'Import', /^\/admin\/import/],
  ['/admin/history', 'Changes', /^\/admin\/history/],
  ['/admin/shop', 'Your shop', /^\/admin\/(shop|synonyms|pages)/],
] as const
const systemMenu = [
  ['/admin/erasures', 'Erasure', /^\/admin\/erasures/],
  ['/admin/keys', 'Keys', /^\/admin\/keys/],
  ['/admin/webhooks', 'Webhooks', /^\/admin\/webhooks/],
  ['/cluster', 'Servers', /^\/(admin\/)?cluster/],
  ['/docs', 'API', /^\/(docs|problems)/],
] as const

function links(list: readonly (readonly [string, string, RegExp])[], path: string): Html[] {
  return list.map(
    ([href, text, own]) =>
      html`<a href="${href}" ${own.test(path) ? raw('aria-current="page"') : ''}>${text}</a> `,
  )
}

/** Returns whether the staff member's role may open the page at `path`. */
export function mayOpen({ role }: Staff, path: string): boolean {
  return rolesFor('get', path).includes(role)
}

/** Returns the first admin page that the staff member may open. */
export function findLandingPath(staff: Staff): string {
  return shopMenu.find(([href]) => mayOpen(staff, href))?.[0] ?? '/'
}

type LayoutOptions = {
  /** Null on pages that need no login. */
  readonly staff?: Staff | null
  /** The current path, which the menu highlights. */
  readonly path?: string
  /** The text in the search box. */
  readonly q?: string
}

/** Returns the layout of the admin pages, the console and the API reference. */
export function adminLayout(
  { node, assets }: AppContext,
  { staff = null, path = '', q = '' }: LayoutOptions = {},
): Layout {
  const isOpen = ([href]: readonly [string, ...unknown[]]): boolean =>
    staff === null || !href.startsWith('/admin') || mayOpen(staff, href)
  // Hide the buttons from a role that cannot write on this page.
  const isReader = staff !== null && !rolesFor('post', path).includes(staff.role)
  const header = html`<header class="office-bar ${isReader ? 'reads' : ''}">
    <a class="brand" href="/admin"><img src="/assets/souk.svg" alt="" width="28" height="28" />Back office</a>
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
    ${isReader ? html`<small>Your key may look at this page, and change nothing.</small>` : ''}
    <nav aria-label="Back office">
      ${links(shopMenu.filter(isOpen), path)}
      <span class="rest"></span>
      ${links(systemMenu.filter(isOpen), path)} <a href="/">View shop</a>
      <form method="post" action="/admin/log-off"><button class="link">Log off</button></form>
    </nav>
  </header>`
  const footer = html`<footer class="bottom">
    <div class="container">
      <span>Served by <strong id="node">${node.self.node}</strong></span>
    </div>
  </footer>`
  return {
    name: 'Back office',
    icon: assets.url('souk.svg'),
    language: 'en',
    skip: 'Skip to the content',
    head: () => noIndex,
    header,
    footer,
    styles: ['admin.css'],
    scripts: ['admin.js'],
  }
}
