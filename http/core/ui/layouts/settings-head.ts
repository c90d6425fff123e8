import { html } from 'hono/html'
import type { AppContext } from '../../context.ts'
import { tabs } from '../admin-components.ts'
import type { Html } from './layout.ts'

/** Renders the heading and the tabs of a settings page. */
export function settingsHead({ menu }: AppContext, current: string): Html {
  const links = menu
    .filter(({ section }) => section === 'settings')
    .map(({ href, label }) => ({ href, text: label, isCurrent: href === current }))
  const title = links.find(({ isCurrent }) => isCurrent)?.text
  return html`<h1>Settings<span class="visually-hidden">: ${title}</span></h1>
    <div class="settings-tabs">${tabs('Settings', links)}</div>`
}
