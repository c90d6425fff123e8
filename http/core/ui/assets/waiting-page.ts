import { escapeHtml } from '#http/core/ui/format.ts'
import type { MessageKey } from '#http/core/ui/i18n/messages.ts'
import type { Look } from '#http/core/ui/theme/branding.ts'
import { computePalettes } from '#http/core/ui/theme/colors.ts'
import { getColorScheme } from '#http/core/ui/theme/styles.ts'

/**
 * Renders the service worker's offline page. Its styles are inline, because nothing else can be loaded then.
 */
export function waitingPage({ brand: { name }, theme, i18n }: Look): string {
  const t = (key: MessageKey): string => escapeHtml(i18n.t(key))
  const { light, dark } = computePalettes(theme)
  const scheme = getColorScheme(theme)
  const paint = ({ ink, paper, accent }: typeof light): string =>
    `body{color:${ink};background:${paper}}b{color:${accent}}`
  return `<!doctype html>
<html lang="${i18n.languages.page}">
<meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="refresh" content="1"><title>${t('frame.waitingTitle')} · ${escapeHtml(name)}</title>
<style>
:root{color-scheme:${scheme ?? 'light dark'}}
body{font:1.1rem/1.6 system-ui,sans-serif;max-width:32rem;margin:22vh auto;padding:0 1.5rem}
${paint(light)}${scheme === null ? `@media (prefers-color-scheme:dark){${paint(dark)}}` : ''}
</style>
<main><b>${escapeHtml(name)}</b><h1>${t('frame.waitingTitle')}</h1><p>${t('frame.waiting')}</p></main>
</html>`
}
