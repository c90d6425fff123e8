/** The browser shows this page while no server answers. The worker keeps it, with its styles: nothing can be loaded then. */
import { darkPaper, paletteOf } from '../brand/colours.ts'
import type { WholeBrand } from '../brand/brand.ts'
import type { Words } from '../words/words.ts'

const escapes: { readonly [character: string]: string } = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
}
const escaped = (text: string): string => text.replace(/[&<>"]/g, (character) => escapes[character] ?? '')

export function waitingPage({ name, accent, paper }: WholeBrand, words: Words): string {
  const say = (text: Parameters<Words['say']>[0]): string => escaped(words.say(text))
  const { ink, paper: ground, accent: strong } = paletteOf(accent, paper)
  const dark = paletteOf(accent, darkPaper)
  return `<!doctype html>
<html lang="${words.locale}">
<meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="refresh" content="1"><title>${say('frame.waitingTitle')} · ${escaped(name)}</title>
<style>
:root{color-scheme:light dark}
body{font:1.1rem/1.6 system-ui,sans-serif;max-width:32rem;margin:22vh auto;padding:0 1.5rem;color:${ink};background:${ground}}
b{color:${strong}}
@media (prefers-color-scheme:dark){body{color:${dark['ink']};background:${dark['paper']}}b{color:${dark['accent']}}}
</style>
<main><b>${escaped(name)}</b><h1>${say('frame.waitingTitle')}</h1><p>${say('frame.waiting')}</p></main>
</html>`
}
