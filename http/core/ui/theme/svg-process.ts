/**
 * The process that draws one SVG logo with sharp's librsvg. It reads the file from stdin, and writes a
 * `Drawing` to stdout. A thread would not do: native code can't be interrupted, and the SVG loader would be
 * unblocked for the whole node.
 */

import { buffer } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import { DomUtils, parseDocument } from 'htmlparser2'
import sharp from 'sharp'
import { findUnsupported, getLocalName } from './svg-support.ts'

/** The limits of a drawing, which the process gets as JSON in its argument. Its size is in pixels. */
export type DrawingLimits = { width: number; height: number; sizeBytesMax: number; timeoutMs: number }
/** A PNG, or the part that can't be drawn. It has neither if the file is damaged or empty. */
export type Drawing = { readonly base64?: string; readonly unsupported?: string }

const limits = JSON.parse(process.argv[2]!) as DrawingLimits
const memorySizeBytesMax = 512 * 1024 * 1024
const fontPaths = [
  fileURLToPath(import.meta.resolve('dejavu-fonts-ttf/ttf/DejaVuSans.ttf')),
  fileURLToPath(import.meta.resolve('dejavu-fonts-ttf/ttf/DejaVuSans-Bold.ttf')),
] as const

/** Draws at the final size, however large the file says it is. 96 dpi is the density of CSS. */
function fit(file: Buffer, { width, height }: { width: number; height: number }) {
  return sharp(file, { density: 96, limitInputPixels: false })
    .resize(Math.ceil(width), Math.ceil(height), { fit: 'inside' })
    .png()
    .toBuffer({ resolveWithObject: true })
}

/** Text gets wider in another font, so this draws around the view box too, and keeps what is not empty. */
async function drawWithOverflow(svg: string, root: ReturnType<typeof DomUtils.findAll>[number]) {
  // sharp registers a font file when it first sets a text in it.
  for (const fontfile of fontPaths)
    await sharp({ text: { text: 'a', fontfile } })
      .raw()
      .toBuffer()
  const plain = await fit(Buffer.from(svg), limits)
  const { width, height } = plain.info
  const ownSize = ['width', 'height'].map((name) => Number(root.attribs[name]?.replace('px', '')))
  const { viewBox = `0 0 ${ownSize.join(' ')}` } = root.attribs
  if (viewBox.includes('NaN')) return plain.data
  const place = `x="${2 * width}" y="${height}" width="${width}" height="${height}" viewBox="${viewBox}"`
  const inner = svg.slice(root.startIndex!).replace(/^[^>]+/, (tag) => {
    const rest = tag.replaceAll(/\s(x|y|width|height|viewBox|overflow)\s*=\s*("[^"]*"|'[^']*')/g, '')
    return `${rest} ${place} overflow="visible"`
  })
  const size = { width: 5 * width, height: 3 * height }
  // The default font size is 16 in browsers, and 12 in librsvg.
  const outer = `width="${size.width}" height="${size.height}" font-size="16"`
  const prolog = svg.slice(0, root.startIndex!)
  const wrapped = `${prolog}<svg xmlns="http://www.w3.org/2000/svg" ${outer}>${inner}</svg>`
  const { data, info } = await fit(Buffer.from(wrapped), size)
  const alpha = await sharp(data).extractChannel('alpha').raw().toBuffer()
  const area = { left: 2 * width, top: height, right: 3 * width, bottom: 2 * height }
  for (let index = 0; index < alpha.length; index += 1) {
    if (alpha[index] === 0) continue
    const [x, y] = [index % info.width, Math.floor(index / info.width)]
    area.left = Math.min(area.left, x)
    area.top = Math.min(area.top, y)
    area.right = Math.max(area.right, x + 1)
    area.bottom = Math.max(area.bottom, y + 1)
  }
  const { left, top, right, bottom } = area
  return await sharp(data)
    .extract({ left, top, width: right - left, height: bottom - top })
    .toBuffer()
}

async function draw(file: Buffer): Promise<Drawing> {
  const declaration = /^<\?xml[^>]*encoding=["']([\w-]+)[^>]*>/
  const encoding = declaration.exec(file.toString('latin1'))?.[1]?.replace(/utf-16/i, 'utf-8')
  const svg = new TextDecoder(encoding).decode(file).trim().replace(declaration, '')
  const { children } = parseDocument(svg, { xmlMode: true, withStartIndices: true })
  const elements = DomUtils.findAll(() => true, children)
  const unsupported = await findUnsupported(elements, fontPaths[0])
  if (unsupported !== undefined) return { unsupported: unsupported.slice(0, 60).toWellFormed() }
  const hasText = elements.some((element) => getLocalName(element) === 'text')
  const source = hasText ? await drawWithOverflow(svg, elements[0]!) : Buffer.from(svg)
  // An embedded photo can make the file too large.
  for (let scale = 1; ; scale *= 0.75) {
    const { data } = await fit(source, { width: limits.width * scale, height: limits.height * scale })
    if (data.length > limits.sizeBytesMax) continue
    const alpha = await sharp(data).extractChannel('alpha').raw().toBuffer()
    return alpha.some(Boolean) ? { base64: data.toString('base64') } : {}
  }
}

sharp.block({ operation: ['VipsForeignLoad'] })
// A file in a buffer has no base URL, so librsvg loads nothing that it refers to.
sharp.unblock({ operation: ['VipsForeignLoadSvgBuffer', 'VipsForeignLoadPngBuffer'] })
// The time limit also holds if the node has died.
setInterval(() => {
  if (process.memoryUsage.rss() > memorySizeBytesMax || process.uptime() * 1_000 > limits.timeoutMs)
    process.kill(process.pid, 'SIGKILL')
}, 50).unref()
process.stdout.write(JSON.stringify(await draw(await buffer(process.stdin)).catch(() => ({}))))
