/** The public facts of a picture: its address holds its name and its largest size. */
import { z } from 'zod'
import { text } from '../kit/id-schemas.ts'

/** Of its contents: 32 lower-case hex digits. */
export type PictureName = string & { readonly __brand: 'PictureName' }
export const pictureNameSchema = text().regex(/^[0-9a-f]{32}$/) as unknown as z.ZodType<PictureName>

/** A picture is kept in these widths, up to its own: for small lists, for cards and for whole pages, on plain and on fine screens. */
export const pictureWidths = [160, 320, 640, 1280, 2048] as const
/** All sizes of a picture together, so that they fit into one message between nodes. */
export const pictureSizeBytesMax = 4 * 1024 * 1024

/** One size of a picture, as WebP. */
export type PictureSize = { readonly width: number; readonly height: number; readonly bytes: Uint8Array }

export type PictureAddress = { readonly name: PictureName; readonly width: number; readonly height: number }

/** A product's `src`, relative to the address of the shop. */
export function addressOf({ name, width, height }: PictureAddress): string {
  return `/pictures/${name}/${width}x${height}.webp`
}

const addressPattern = /^\/pictures\/([0-9a-f]{32})\/(\d{1,5})x(\d{1,5})\.webp$/

/** Null for an address of another kind. */
export function parseAddress(src: string): PictureAddress | null {
  const [, name, width, height] = addressPattern.exec(src) ?? []
  return name === undefined
    ? null
    : { name: name as PictureName, width: Number(width), height: Number(height) }
}

/** The same picture in another width. */
export function addressInWidth({ name }: PictureAddress, width: number): string {
  return `/pictures/${name}/${width}.webp`
}

/** The pictures that a text names, be it the JSON of a product. */
export function picturesIn(text: string): PictureName[] {
  return Array.from(text.matchAll(/\/pictures\/([0-9a-f]{32})\//g), ([, name]) => name as PictureName)
}
