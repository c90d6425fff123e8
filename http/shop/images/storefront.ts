import { readdirSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import type { AppContext } from '#http/core/context.ts'
import { sharedFile, type SharedVisit } from '#http/core/routes/shared.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import type { Representation } from '#http/core/server/response-cache.ts'
import { notFound } from '#util/errors.ts'
import { imageNameSchema } from '#util/image.ts'

/** Image URLs are content-addressed, so they can be cached forever. */
const cacheImmutable = 'public, max-age=31536000, immutable'
/**
 * The Cache-Control value for built-in images. They are cached for only a day, as a release may change them.
 */
const cacheOneDay = 'public, max-age=86400'

const drawingsDirectory = new URL('./drawings/', import.meta.url)
const drawings = new Set(readdirSync(drawingsDirectory))

/**
 * Returns the built-in SVG image of a sample product, for a name such as `Indigo Kilim.svg`. An unknown name
 * gets a placeholder image instead of a 404, because products may have stored `/drawings/` URLs with any
 * name.
 */
async function readDrawing(name: string): Promise<Representation> {
  const file = name.toLowerCase().replaceAll(' ', '-')
  const url = new URL(drawings.has(file) ? file : 'placeholder.svg', drawingsDirectory)
  const headers = { 'Content-Security-Policy': "default-src 'none'; style-src 'unsafe-inline'" }
  return { type: 'image/svg+xml', body: await readFile(url, 'utf8'), headers }
}

/**
 * Returns an uploaded image in the requested width. The node has verified its content. `file` looks like
 * `640.webp` or `2048x1536.webp`.
 */
async function readImage({ node }: AppContext, params: SharedVisit['params']): Promise<Representation> {
  const { data: name } = imageNameSchema.safeParse(params['name'])
  const [, width] = /^(\d{1,5})(?:x\d{1,5})?\.webp$/.exec(params['file'] ?? '') ?? []
  const size = name === undefined || width === undefined ? null : await node.images.size(name, Number(width))
  if (size === null) throw notFound('there is no such image')
  return { type: 'image/webp', body: new Uint8Array(size.bytes) }
}

/**
 * The rate limit cost of an image request. A missing image costs extra, because this node then asks every
 * cluster member for it.
 */
const imageCost = { budget: 'files', ms: 0.3, failureMs: 20 } as const

/** The uploaded images and the built-in drawings. */
export const imageFiles = [
  sharedFile('/pictures/:name/:file', { cost: imageCost, cacheControl: cacheImmutable }, readImage),
  sharedFile('/drawings/:name', { cost: costs.file, cacheControl: cacheOneDay }, (_shop, { name = '' }) =>
    readDrawing(name),
  ),
]
