/**
 * The worker thread that draws an SVG logo. resvg runs as WebAssembly with Souk's own font, so it can read no
 * file or URL, and every machine gets the same pixels.
 */

import { readFileSync } from 'node:fs'
import { initWasm, Resvg } from '@resvg/resvg-wasm'
import { lowerThreadPriority, serve } from '../../../../node/core/thread.ts'
import { logoFiles } from '../../../../node/shop/theme/schema/brand.ts'
import { SoukError } from '../../../../node/util/errors.ts'

lowerThreadPriority()

/** In pixels. It is 300 dpi on an invoice. */
const box = { width: 720, height: 240 }

const read = (url: string): Buffer => readFileSync(new URL(url))
await initWasm(read(import.meta.resolve('@resvg/resvg-wasm/index_bg.wasm')))
const font = {
  fontBuffers: [
    read(import.meta.resolve('dejavu-fonts-ttf/ttf/DejaVuSans.ttf')),
    read(import.meta.resolve('dejavu-fonts-ttf/ttf/DejaVuSans-Bold.ttf')),
  ],
}

/** resvg ignores the shorthand `font`. See findings/resvg-font-shorthand.sh. */
function expandFonts(svg: string): string {
  const shorthand = /(?<![\w-])font ?: ?((?:[a-z\d]{1,10} ){0,4})([\d.]{1,8}(?:px|pt|em))(?:\/\S{1,10})? /g
  return svg.replace(shorthand, (_, styles: string, size: string) => {
    const weight = /bold|[1-9]00/.exec(styles)?.[0] ?? 'normal'
    return `font-weight:${weight};font-size:${size};font-family:`
  })
}

/** Returns the part to draw. Text gets wider in another font, so the view box grows to hold it. */
function measure(svg: string) {
  const image = new Resvg(svg, { font })
  const drawn = image.getBBox()
  const area = image.getBBox()
  if (drawn === undefined || area === undefined) throw new Error('nothing is drawn')
  const [x = 0, y = 0, width = 1, height = 1] = /viewBox="(.*?)"/
    .exec(image.toString())![1]!
    .split(' ')
    .map(Number)
  Object.assign(area, { x, y, width, height })
  if (!/<(?:\w+:)?text[\s>]/.test(svg)) return area
  area.x = Math.min(x, Math.floor(drawn.x))
  area.y = Math.min(y, Math.floor(drawn.y))
  area.width = Math.max(x + width, Math.ceil(drawn.x + drawn.width)) - area.x
  area.height = Math.max(y + height, Math.ceil(drawn.y + drawn.height)) - area.y
  return area
}

function draw(svg: string, scale: number): Uint8Array {
  const area = measure(svg)
  const mode = area.width / area.height > box.width / box.height ? 'width' : 'height'
  const image = new Resvg(svg, { font, fitTo: { mode, value: box[mode] * scale } })
  image.cropByBBox(area)
  const png = image.render().asPng()
  // An embedded photo can make the file too large.
  return png.length > logoFiles.logo.sizeBytesMax ? draw(svg, scale / 2) : png
}

await serve((svg: string) => {
  try {
    return draw(expandFonts(svg), 1)
  } catch (cause) {
    const message = 'the SVG file is damaged or empty; export it again, or as PNG'
    throw new SoukError('invalid-request', message, {}, { cause })
  }
})
