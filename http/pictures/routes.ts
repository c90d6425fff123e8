/** Pictures and drawings, as pages show them. */
import type { Context } from 'hono'
import { Fault } from '../../node/kit/faults.ts'
import { pictureNameSchema } from '../../node/pictures/picture.ts'
import { packable } from '../kit/compression.ts'
import { serve } from '../requests.ts'
import type { Shop } from '../shop.ts'
import { drawingOf } from './drawings/drawing.ts'

/** The address has the hash of the picture, so nothing else can ever be there. */
const forEver = 'public, max-age=31536000, immutable'
/** The next version may draw better. */
const forADay = 'public, max-age=86400'

/** `640.webp`, or `2048x1536.webp`: the width counts. */
function widthOf(file: string): number | null {
  const [, width] = /^(\d{1,5})(?:x\d{1,5})?\.webp$/.exec(file) ?? []
  return width === undefined ? null : Number(width)
}

function noPicture(): Fault {
  return new Fault('not-found', 'there is no such picture')
}

export function pictureRoutes(shop: Shop): void {
  const { answers, replica } = shop
  const picture = async ({ req }: Context): Promise<Response> => {
    const { data: name } = pictureNameSchema.safeParse(req.param('name'))
    const width = widthOf(req.param('file') ?? '')
    if (name === undefined || width === null) throw noPicture()
    const size = await replica.pictures.size(name, width)
    if (size === null) throw noPicture()
    return answers.raw(new Uint8Array(size.bytes), 200, {
      'Content-Type': 'image/webp',
      'Cache-Control': forEver,
      'X-Content-Type-Options': 'nosniff',
    })
  }
  const drawing = ({ req }: Context): Response => {
    const name = (req.param('name') ?? '').replace(/\.svg$/, '')
    const text = drawingOf(name)
    const headers = {
      'Content-Type': 'image/svg+xml',
      'Cache-Control': forADay,
      Vary: 'Accept-Encoding',
      'X-Content-Type-Options': 'nosniff',
      'Content-Security-Policy': "default-src 'none'; style-src 'unsafe-inline'",
    }
    return packable(answers.raw(text, 200, headers), text)
  }
  serve(shop, 'get', '/pictures/:name/:file', picture)
  serve(shop, 'get', '/drawings/:name', drawing)
}
