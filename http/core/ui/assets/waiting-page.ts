import { escapeHtml } from '../format.ts'
import type { I18n, MessageKey } from '../i18n/messages.ts'
import type { ResolvedBrand } from '../theme/brand.ts'
import { darkPaper, computePalette } from '../theme/colors.ts'

/** Renders the service worker's offline page. Its styles are inline, because nothing else can be loaded then. */
export function waitingPage({ name, accent, paper }: ResolvedBrand, i18n: I18n): string {
  const t = (key: MessageKey): string => escapeHtml(i18n.t(key))
  const light = computePalette(accent, paper)
  const dark = computePalette(accent, darkPaper)
  return `<!doctype html>
<html lang="${i18n.locale}">
<meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="refresh" content="1"><title>${t('frame.waitingTitle')} · ${escapeHtml(name)}</title>
<style>
:root{color-scheme:light dark}
body{font:1.1rem/1.6 system-ui,sans-serif;max-width:32rem;margin:22vh auto;padding:0 1.5rem;color:${light['ink']};background:${light['paper']}}
b{color:${light['accent']}}
@media (prefers-color-scheme:dark){body{color:${dark['ink']};background:${dark['paper']}}b{color:${dark['accent']}}}
</style>
<main><b>${escapeHtml(name)}</b><h1>${t('frame.waitingTitle')}</h1><p>${t('frame.waiting')}</p></main>
</html>`
}
