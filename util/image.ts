import { z } from 'zod'
import { hexIdSchema } from './id-schemas.ts'
import type { Branded } from './ids.ts'

/** The content hash that identifies an image: 32 lowercase hex digits. */
export type ImageName = Branded<'ImageName'>
/** Validates an `ImageName`. */
export const imageNameSchema = hexIdSchema as unknown as z.ZodType<ImageName>

/**
 * The widths in pixels to which an image is resized. An image is never enlarged. The header of a stored image
 * file can list at most eight sizes.
 */
export const imageWidths = [160, 320, 640, 768, 1024, 1280, 2048] as const
/** Maximum bytes of all resolutions of an image together, so that they fit in one message between nodes. */
export const imageSizeBytesMax = 4 * 1024 * 1024

const percent = z.int().min(0).max(100)
/** Validates a `FocalPoint`. */
export const focalPointSchema = z
  .strictObject({ x: percent, y: percent })
  .describe('What stays in view if the image is cropped, in percent from the left and the top')
/** The part of an image that cropping keeps in view. */
export type FocalPoint = z.infer<typeof focalPointSchema>

/** One resolution of an image, encoded as WebP. */
export type ImageSize = { readonly width: number; readonly height: number; readonly bytes: Uint8Array }

/** The parts of an image URL: the image's name and the dimensions of its largest size. */
export type ImageUrlParts = { readonly name: ImageName; readonly width: number; readonly height: number }

/** Returns the relative URL that a product stores as an image's `src`. */
export function formatImageUrl({ name, width, height }: ImageUrlParts): string {
  return `/pictures/${name}/${width}x${height}.webp`
}

const urlPattern = /^\/pictures\/([0-9a-f]{32})\/(\d{1,5})x(\d{1,5})\.webp$/

/** Parses the URL of an uploaded image. Returns null for any other URL. */
export function parseImageUrl(src: string): ImageUrlParts | null {
  const [, name, width, height] = urlPattern.exec(src) ?? []
  return name === undefined ? null : { name: name as ImageName, width: Number(width), height: Number(height) }
}

/** Returns the URL of an image at the given width. */
export function formatResizedImageUrl({ name }: ImageUrlParts, width: number): string {
  return `/pictures/${name}/${width}.webp`
}

/** Returns the names of all images whose URLs occur in a text, such as a product's JSON. */
export function findImageNames(text: string): ImageName[] {
  return Array.from(text.matchAll(/\/pictures\/([0-9a-f]{32})\//g), ([, name]) => name as ImageName)
}
