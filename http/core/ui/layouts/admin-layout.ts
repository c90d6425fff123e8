import { html } from 'hono/html'
import { isReadOnly, type Staff, type Permission } from '#http/core/auth/roles.ts'
import type { AppContext } from '#http/core/context.ts'
import { coreAssets } from '#http/core/ui/assets/sources.ts'
import { smallText, textLink, postForm, hidden } from '#http/core/ui/components.ts'
import { adminLanguages, getAdminLanguage, t, tHtml } from '#http/core/ui/i18n/admin.ts'
import { figtreeFiles } from '#http/core/ui/theme/fonts.ts'
import { helpHtml } from './admin-help.ts'
import { listMenuItems, menuHtml } from './admin-menu.ts'
import type { Layout, Html } from './layout.ts'
import { belongsTo } from './parts.ts'
import { noIndex } from './seo.ts'

/** Returns the first admin page that the staff member may open. */
export function findLandingPath(shop: AppContext, staff: Staff): string {
  return listMenuItems(shop, staff)[0]?.href ?? '/'
}

/** Renders a button for each other admin language. After switching, the browser returns to `next`. */
function languageForm(next: string): Html {
  const others = Object.entries(adminLanguages).filter(([language]) => language !== getAdminLanguage())
  const buttons = others.map(
    ([language, name]) =>
      html`<button class="link" name="language" value="${language}" lang="${language}">${name}</button>`,
  )
  return postForm('/admin/language', html`${hidden({ next })} ${buttons}`)
}

function nameHtml({ kind, name }: Staff): Html {
  const content = html`<span class="avatar" aria-hidden="true">${/\p{L}/u.exec(name)?.[0]}</span
    ><strong class="truncated">${name}</strong>`
  return kind === 'person'
    ? html`<a href="/admin/profile">${content}</a>`
    : html`<div class="inline staff-name">${content}</div>`
}

function menuFoot(shop: AppContext, staff: Staff | null, path: string, next: string): Html {
  return html`<div class="menu-foot">
    ${helpHtml(path)} ${staff && nameHtml(staff)}
    <div class="row">
      ${textLink(shop.hosts.homeHref, t('View shop'))}
      <form method="post" action="/admin/logout"><button class="link">${t('Log out')}</button></form>
      ${staff && languageForm(next)}
    </div>
  </div>`
}

/**
 * Renders the hidden notices that unsaved.js shows. The login link has `rel="opener"`, so that the new tab
 * can reach this page: after the login, page-token.js there passes the new session's page token back.
 */
function unsavedParts(): Html {
  const a = (content: Html): Html => html`<a href="/admin" target="_blank" rel="opener">${content}</a>`
  const text = tHtml(
    'Your session has ended, and nothing was saved. <a>Log in again in a new tab</a>, and then continue here.',
    { a },
  )
  return html`<span class="unsaved-note" hidden>${t('Unsaved changes')}</span>
    <template id="session-ended"><p class="notice" id="lost" role="alert">${text}</p></template>`
}

type LayoutOptions = {
  /** The logged-in staff member, or null on pages that need no login. */
  readonly staff?: Staff | null
  /** The permission that the page needs. */
  readonly permission?: Permission
  /** The current path, which the menu highlights. */
  readonly path?: string
  /** The path and query that reload this page. Undefined if the page is the response to a POST. */
  readonly href?: string | undefined
  /** The text in the search box. */
  readonly q?: string
  /** The field names of a form whose submission was rejected, for unsaved.js. */
  readonly refused?: string
}

/** Returns the layout of the admin pages, the console and the API reference. */
export function adminLayout(
  shop: AppContext,
  { staff = null, permission = 'system', path = '', href, q = '', refused = '' }: LayoutOptions = {},
): Layout {
  const { node, assets } = shop
  // If the role cannot write on this page, the header gets the class `read-only`, and CSS hides the write
  // buttons.
  const isReader = staff !== null && isReadOnly(staff, permission)
  const next = href ?? shop.menu.find((item) => belongsTo(path, item))?.href ?? '/admin'
  const header = html`<header
    class="admin-bar row ${isReader && 'read-only'}"
    data-selection="${t('{count} selected')}"
    data-unsaved-prompt="${t('This page has unsaved changes. Continue without them?')}"
    data-refused="${refused}"
  >
    <a class="brand" href="/admin"
      ><img src="/assets/souk.svg" alt="" width="28" height="28" /><span class="truncated"
        >${shop.branding.brand.name}</span
      ></a
    >
    <form role="search" action="/admin/search" method="post">
      <input
        type="search"
        name="q"
        value="${q}"
        maxlength="200"
        placeholder="${t('verb|Search')}"
        aria-label="${t('Search orders, customers and products')}"
        aria-keyshortcuts="/"
      />
    </form>
    <button class="secondary menu-button" popovertarget="admin-menu" aria-label="${t('Menu')}">
      <svg viewBox="0 0 24 24" aria-hidden="true"><path d="M4 6h16M4 12h16M4 18h16" /></svg>
    </button>
    ${isReader && smallText(t('You have read-only access to this page.'))} ${unsavedParts()}
    <nav id="admin-menu" aria-label="${t('Admin')}" popover>
      ${menuHtml(shop, staff, path)} ${menuFoot(shop, staff, path, next)}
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
    kind: 'admin',
    colorScheme: null,
    fonts: [figtreeFiles[0].name],
    i18n: shop.branding.admin,
    skip: t('Skip to content'),
    lost: t(
      'The shop can’t be reached. Nothing was saved, unless the connection broke just as you sent the form. Your input is still here.',
    ),
    head: () => noIndex,
    header,
    // Show the footer, which names the serving node, only on pages without a staff member, such as the
    // cluster console.
    footer: staff === null ? footer : '',
    styles: [coreAssets.adminStyles],
    scripts: [coreAssets.adminScript],
  }
}
