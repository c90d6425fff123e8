/**
 * Renders the admin's menu. It has seven top-level entries, and the current entry is expanded to show its
 * items.
 */

import { html, raw } from 'hono/html'
import { hasPermission, type Staff } from '#http/core/auth/roles.ts'
import type { AppContext } from '#http/core/context.ts'
import { smallText } from '#http/core/ui/components.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from './layout.ts'
import { formatCount, getMenuCounts } from './menu-counts.ts'
import { belongsTo, type Menu, type MenuItem } from './parts.ts'

type Entry = {
  readonly label: string
  /** The icon, as an SVG path in a 24 by 24 view box. */
  readonly icon: string
  /** The sections whose items this entry lists, each with its subheading. */
  readonly sections: { readonly [section in MenuItem['section']]?: string }
}

const entries: readonly Entry[] = [
  { label: msg('menu|Home'), sections: { home: '' }, icon: 'M4 10.5 12 4l8 6.5V20h-5.5v-6h-5v6H4z' },
  {
    label: msg('Orders'),
    sections: { orders: '' },
    icon: 'm4 13 2.5-8h11l2.5 8v6H4zh4.5l1.5 2.5h4l1.5-2.5H20',
  },
  { label: msg('Products'), sections: { products: '' }, icon: 'M4 4h7.5l9 9-7.5 7.5-9-9zM8.5 8.5h.01' },
  {
    label: msg('Customers'),
    sections: { customers: '' },
    icon: 'M8.5 8a3.5 3.5 0 1 0 7 0 3.5 3.5 0 1 0-7 0M5 20c0-3.5 3-5.5 7-5.5s7 2 7 5.5',
  },
  {
    label: msg('Finances'),
    sections: { finances: '' },
    icon: 'M4 9l8-5 8 5zM6.5 12v5M12 12v5M17.5 12v5M4 20h16',
  },
  {
    label: msg('Online store'),
    sections: { store: '' },
    icon:
      'M6 4h12l2.5 5a2.83 2.83 0 0 1-5.66 0 2.83 2.83 0 0 1-5.66 0A2.83 2.83 0 0 1 3.5 9z' +
      'M5.5 12v8h13v-8M10 20v-4h4v4',
  },
  {
    label: msg('Settings'),
    sections: { settings: msg('Selling'), team: msg('Team'), system: msg('System') },
    icon: 'M4 7h9m4 0h3M4 17h3m4 0h9M13 7a2 2 0 1 0 4 0 2 2 0 1 0-4 0M7 17a2 2 0 1 0 4 0 2 2 0 1 0-4 0',
  },
]

/**
 * Returns the menu items that the staff member may open, in the menu's order. If `staff` is null, it returns
 * all items.
 */
export function listMenuItems({ menu }: AppContext, staff: Staff | null): Menu {
  const sections = entries.flatMap((entry) => Object.keys(entry.sections))
  return sections
    .flatMap((section) => menu.filter((item) => item.section === section))
    .filter(({ permission }) => !staff || !permission || hasPermission(staff, permission))
}

/** Renders the entries of the menu. An entry leads to its first item, and is left out if it has none. */
export function menuHtml(shop: AppContext, staff: Staff | null, path: string): Html {
  const allowed = listMenuItems(shop, staff)
  const link = (item: MenuItem, content: Html | string, isCurrent: boolean): Html => {
    const count =
      staff !== null && item.count !== undefined
        ? html`<span class="menu-count" data-href="${item.href}"
            >${formatCount(getMenuCounts(shop).peek(item))}</span
          >`
        : ''
    return html`<a href="${item.href}" ${isCurrent && raw('aria-current="page"')}>${content}${count}</a>`
  }
  const group = (heading: string, items: Menu): Html | '' => {
    if (items.length === 0) return ''
    const links = items.map((item) => link(item, t(item.label), belongsTo(path, item)))
    return html`<div class="menu-items">${heading && smallText(t(heading))}${links}</div>`
  }
  return html`${entries.map(({ label, icon, sections }) => {
    const items = allowed.filter(({ section }) => section in sections)
    const [first] = items
    if (first === undefined) return ''
    const isOpen = items.some((item) => belongsTo(path, item))
    // Leave out an item with the same label as its entry, such as "Orders", because the entry itself links to
    // that page.
    const below = items.filter((item) => item.label !== label)
    const content = html`<svg viewBox="0 0 24 24" aria-hidden="true"><path d="${icon}" /></svg
      ><span>${t(label)}</span>`
    const groups = Object.entries(sections).map(([name, heading]) =>
      group(
        heading,
        below.filter(({ section }) => section === name),
      ),
    )
    return html`<div class="menu-entry">
      ${link(first, content, first.label === label && belongsTo(path, first))}${isOpen && groups}
    </div>`
  })}`
}
