import { escapeHtml } from '../format.ts'
import type { MessageKey } from '../i18n/messages.ts'
import type { Look } from '../theme/branding.ts'
import { computePalettes } from '../theme/colors.ts'
import { getColorScheme } from '../theme/styles.ts'

/**
 * Renders the service worker's offline page. Its styles are inline, because nothing else can be loaded then.
 */
export function waitingPage({ brand: { name }, theme, i18n }: Look): string {
  const t = (key: MessageKey): string => escapeHtml(i18n.t(key))
  const { light, dark } = computePalettes(theme)
  const scheme = getColorScheme(theme)
  const color = (use: keyof typeof light): string =>
    scheme === null ? `light-dark(${light[use]},${dark[use]})` : light[use]
  return `<!doctype html>
<html lang="${i18n.languages.page}">
<meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="refresh" content="1"><title>${t('frame.waitingTitle')} · ${escapeHtml(name)}</title>
<style>
:root{color-scheme:${scheme ?? 'light dark'}}
body{font:1.1rem/1.6 system-ui,sans-serif;max-width:32rem;margin:22vh auto;padding:0 1.5rem;
color:${color('ink')};background:${color('paper')}}
b{color:${color('accent')}}
</style>
<main><b>${escapeHtml(name)}</b><h1>${t('frame.waitingTitle')}</h1><p>${t('frame.waiting')}</p></main>
</html>`
}
