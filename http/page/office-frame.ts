/** The frame of the staff's pages: the back office, the console and the reference of the API. */
import { html, raw } from 'hono/html'
import { rolesFor } from '../guard/staff.ts'
import type { Staff } from '../guard/staff.ts'
import type { Shop } from '../shop.ts'
import type { Frame, Html } from './layout.ts'
import { unlisted } from './search-engines.ts'

/** Each with the paths at which one is there. */
const places = [
  ['/admin', 'Today', /^\/admin$/],
  ['/admin/orders', 'Orders', /^\/admin\/orders/],
  ['/admin/products', 'Products', /^\/admin\/(products|new|bulk)/],
  ['/admin/import', 'Import', /^\/admin\/import/],
  ['/admin/history', 'Changes', /^\/admin\/history/],
  ['/admin/shop', 'Your shop', /^\/admin\/(shop|synonyms|pages)/],
] as const
const machines = [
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

export function mayOpen({ role }: Staff, path: string): boolean {
  return rolesFor('get', path).includes(role)
}

export function firstPlace(staff: Staff): string {
  return places.find(([href]) => mayOpen(staff, href))?.[0] ?? '/'
}

type Look = {
  /** Null on pages that anybody may open. */
  readonly staff?: Staff | null
  /** Of the page, which the menu marks. */
  readonly path?: string
  /** The text in the search box. */
  readonly q?: string
}

export function officeFrame(
  { replica, assets }: Shop,
  { staff = null, path = '', q = '' }: Look = {},
): Frame {
  const isOpen = ([href]: readonly [string, ...unknown[]]): boolean =>
    staff === null || !href.startsWith('/admin') || mayOpen(staff, href)
  // A role that changes nothing here needs no buttons for it.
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
      ${links(places.filter(isOpen), path)}
      <span class="rest"></span>
      ${links(machines.filter(isOpen), path)} <a href="/">View shop</a>
      <form method="post" action="/admin/log-off"><button class="link">Log off</button></form>
    </nav>
  </header>`
  const footer = html`<footer class="bottom">
    <div class="container">
      <span>Served by <strong id="node">${replica.self.node}</strong></span>
    </div>
  </footer>`
  return {
    name: 'Back office',
    icon: assets.url('souk.svg'),
    language: 'en',
    skip: 'Skip to the content',
    head: () => unlisted,
    header,
    footer,
    styles: ['office.css'],
    scripts: ['office.js'],
  }
}
