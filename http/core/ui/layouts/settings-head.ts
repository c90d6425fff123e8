import { html } from 'hono/html'
import { tabs } from '../admin-components.ts'
import { settingsTabs } from './admin-layout.ts'
import type { Html } from './layout.ts'

/** Renders the heading and the tabs of a settings page. */
export function settingsHead(current: keyof typeof settingsTabs): Html {
  const links = Object.entries(settingsTabs).map(([href, text]) => ({
    href,
    text,
    isCurrent: href === current,
  }))
  return html`<h1>Settings<span class="visually-hidden">: ${settingsTabs[current]}</span></h1>
    <div class="settings-tabs">${tabs('Settings', links)}</div>`
}
