/** Draws a product by its name: what it is, in the colours and patterns that the name says. The same name is always drawn alike. */
import { createHash } from 'node:crypto'
import { brightness, finishOf, mixed } from './finishes.ts'
import type { Finish } from './finishes.ts'
import { shapeOf } from './kinds.ts'

/** The wall, and a deeper colour that stands behind light things. */
const rooms = [
  ['#f6eadb', '#d3b491'],
  ['#e4eee9', '#a9c2b8'],
  ['#f0e6ee', '#c3aabf'],
  ['#e3eaf3', '#aabbd1'],
  ['#f7edd0', '#d0b878'],
  ['#f8e4dc', '#d6a897'],
  ['#e9eddc', '#b4bf95'],
] as const

/**
 * The classes of the shapes: m thing, c the same without its pattern, d dark, l light, a accent, w paper, k ink, h light on it,
 * s shadow, o lines (oa accent, od dark, ow thing), f fringes, g glow, v steam and other thin lines, y z t patterns.
 */
function stylesOf({ main, accent }: Finish): string {
  const dark = mixed(main, '#1d1420', 0.42)
  const light = mixed(main, '#fff8ec', 0.62)
  const line = (colour: string, width: number): string =>
    `{fill:none;stroke:${colour};stroke-width:${width};stroke-linecap:round}`
  return `.m{fill:url(#p)}.c{fill:${main}}.d{fill:${dark}}.l{fill:${light}}.a{fill:${accent}}.w{fill:#fffaf0}.k{fill:#2b2730}
.h{fill:#fff;opacity:.2}.s{fill:#2b1d10;opacity:.16}.o${line(dark, 5)}.oa${line(accent, 4)}.od${line(dark, 11)}.ow${line(main, 9)}
.f{fill:none;stroke:${accent};stroke-width:11;stroke-dasharray:3 5}.g${line('#fff3cf', 5)}.v{fill:none;stroke:#fff;stroke-width:3;stroke-linecap:round;opacity:.75}
.y{fill:${accent};opacity:.75}.z{fill:${light};opacity:.85}.t{fill:none;stroke:${dark};stroke-width:1.6;opacity:.45}
.leaf{fill:#5d8a4a}.wood,.wood *{fill:#9a6a42}.bread *{fill:#d69a52}.linen{fill:#e9dcc0}.skin{fill:#f7ecd6}.glass{fill:#fff;opacity:.55}
.ring{fill:none;stroke:#d2a13f;stroke-width:18}.buckle{fill:none;stroke:#b98a2f;stroke-width:7}`
}

/** An SVG. `name` may be any text: nothing of it gets into the drawing. */
export function drawingOf(name: string): string {
  const known = name.slice(0, 100).toLowerCase()
  const [first = 0, second = 0] = createHash('sha256').update(known).digest()
  const finish = finishOf(known, first)
  const [light, deep] = rooms[second % rooms.length] ?? rooms[0]
  const isLight = brightness(finish.main) > 0.68
  const behind = isLight ? deep : mixed(light, '#ffffff', 0.5)
  const table = mixed(light, '#6b4a35', 0.16)
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 400 300"><style>${stylesOf(finish)}</style>
<defs><pattern id="p" width="24" height="24" patternUnits="userSpaceOnUse"><path fill="${finish.main}" d="M0 0h24v24H0z"/>${finish.pattern}</pattern></defs>
<path fill="${light}" d="M0 0h400v300H0z"/><circle fill="${behind}" cx="200" cy="146" r="136"/><path fill="${table}" d="M0 236h400v64H0z"/>
${shapeOf(known)}</svg>`
}
