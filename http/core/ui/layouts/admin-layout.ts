import { html, raw } from 'hono/html'
import { hasPermission, type Staff, type Permission } from '../../auth/roles.ts'
import type { AppContext } from '../../context.ts'
import { coreAssets } from '../assets/sources.ts'
import { getAdminLanguage, t, tHtml } from '../i18n/admin.ts'
import type { Layout, Html } from './layout.ts'
import { type MenuItem, type Menu, belongsTo } from './parts.ts'
import { noIndex } from './seo.ts'

/** Returns the items of a section that the staff member may open. Without a login, that is all. */
function listItems({ menu }: AppContext, section: MenuItem['section'], staff: Staff | null): Menu {
  const mayOpen = (permission?: Permission): boolean =>
    !staff || !permission || hasPermission(staff, permission)
  return menu.filter((item) => item.section === section && mayOpen(item.permission))
}

/** Returns the first admin page that the staff member may open. */
export function findLandingPath(shop: AppContext, staff: Staff): string {
  return listItems(shop, 'shop', staff)[0]?.href ?? '/'
}

/** Renders the links of the menu. One link stands for all tabs of the settings. */
function menuLinks(shop: AppContext, staff: Staff | null, path: string): Html {
  const link = (label: string, items: Menu): Html => {
    const isCurrent = items.some((item) => belongsTo(path, item))
    return html`<a href="${items[0]?.href}" ${isCurrent ? raw('aria-current="page"') : ''}>${label}</a> `
  }
  const links = (section: MenuItem['section']): Html[] =>
    listItems(shop, section, staff).map((item) => link(t(item.label), [item]))
  return html`${links('shop')}${link(t('Settings'), listItems(shop, 'settings', staff))}
    <span class="rest"></span> ${links('system')}`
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
  shop: AppContext,
  { staff = null, permission = 'system', path = '', q = '' }: LayoutOptions = {},
): Layout {
  const { node, assets } = shop
  // If the role cannot write on this page, the header gets the class `read-only`, and CSS hides the write buttons.
  const writes: Permission[] =
    permission === 'orders:read'
      ? ['orders:write', 'shipments:write', 'payments:write']
      : [permission.replace(':read', ':write') as Permission]
  const isReader = staff !== null && !writes.some((write) => hasPermission(staff, write))
  const header = html`<header
    class="admin-bar row ${isReader ? 'read-only' : ''}"
    data-selection="${t('{count} selected')}"
  >
    <a class="brand" href="/admin"
      ><img src="/assets/souk.svg" alt="" width="28" height="28" />${t('Admin')}</a
    >
    <form role="search" action="/admin/search" method="get">
      <input
        type="search"
        name="q"
        value="${q}"
        maxlength="200"
        placeholder="${t('verb|Search')}"
        aria-label="${t('Search orders and products')}"
        aria-keyshortcuts="/"
      />
    </form>
    <button class="secondary menu-button" popovertarget="admin-menu">${t('Menu')}</button>
    ${isReader ? html`<small>${t('You have read-only access to this page.')}</small>` : ''}
    <nav id="admin-menu" aria-label="${t('Admin')}" popover>
      ${menuLinks(shop, staff, path)} <a href="/">${t('View shop')}</a>
      <form method="post" action="/admin/logout"><button class="link">${t('Log out')}</button></form>
    </nav>
  </header>`
  const server = html`<strong id="node">${node.self.node}</strong>`
  const footer = html`<footer class="bottom">
    <div class="container spread">
      <span>${tHtml('Served by {server}', { server })}</span>
    </div>
  </footer>`
  return {
    name: t('Admin'),
    icon: assets.url(coreAssets.icon),
    language: getAdminLanguage(),
    i18n: shop.branding.admin,
    skip: t('Skip to content'),
    head: () => noIndex,
    header,
    footer,
    styles: [coreAssets.adminStyles],
    scripts: [coreAssets.adminScript],
  }
}
