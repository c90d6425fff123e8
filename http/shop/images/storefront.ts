import { readdirSync, readFileSync } from 'node:fs'
import type { Context } from 'hono'
import { imageNameSchema } from '../../../node/shop/images/image.ts'
import { SoukError } from '../../../node/util/errors.ts'
import type { AppContext } from '../../core/context.ts'
import { publicFile } from '../../core/routes/page.ts'
import { markCompressible } from '../../core/server/compression.ts'
import { costs } from '../../core/server/rate-limits/costs.ts'

/** Image URLs are content-addressed, so they can be cached forever. */
const cacheImmutable = 'public, max-age=31536000, immutable'
/** The Cache-Control value for built-in images. They are cached for only a day, as a release may change them. */
const cacheOneDay = 'public, max-age=86400'

const drawingsDirectory = new URL('./drawings/', import.meta.url)
const drawings = new Set(readdirSync(drawingsDirectory))

/**
 * Returns the built-in SVG image of a sample product, for a name such as `Indigo Kilim.svg`. An unknown name gets a
 * placeholder image instead of a 404, because products may have stored `/drawings/` URLs with any name.
 */
function readDrawing(name: string): string {
  const file = name.toLowerCase().replaceAll(' ', '-')
  return readFileSync(new URL(drawings.has(file) ? file : 'placeholder.svg', drawingsDirectory), 'utf8')
}

async function serveImage({ responses, node }: AppContext, { req }: Context): Promise<Response> {
  const { data: name } = imageNameSchema.safeParse(req.param('name'))
  // The file name is `640.webp` or `2048x1536.webp`.
  const [, width] = /^(\d{1,5})(?:x\d{1,5})?\.webp$/.exec(req.param('file') ?? '') ?? []
  const size = name === undefined || width === undefined ? null : await node.images.size(name, Number(width))
  if (size === null) throw new SoukError('not-found', 'there is no such image')
  return responses.raw(new Uint8Array(size.bytes), 200, {
    'Content-Type': 'image/webp',
    'X-Content-Type-Options': 'nosniff',
  })
}

function serveDrawing({ responses }: AppContext, { req }: Context): Response {
  const text = readDrawing(req.param('name') ?? '')
  const headers = {
    'Content-Type': 'image/svg+xml',
    Vary: 'Accept-Encoding',
    'X-Content-Type-Options': 'nosniff',
    'Content-Security-Policy': "default-src 'none'; style-src 'unsafe-inline'",
  }
  return markCompressible(responses.raw(text, 200, headers), text)
}

/** A missing image costs extra, because this node then asks every member for it. */
const imageCost = { budget: 'files', ms: 0.3, failureMs: 20 } as const

/** The uploaded images and the built-in drawings. */
export const imageFiles = [
  publicFile('/pictures/:name/:file', { cost: imageCost, cacheControl: cacheImmutable }, serveImage),
  publicFile('/drawings/:name', { cost: costs.file, cacheControl: cacheOneDay }, serveDrawing),
]
