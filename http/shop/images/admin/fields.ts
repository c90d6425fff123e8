/** Reads the image inputs of the product form: `picture.0.src`, `picture.0.alt` and so on. */

import type { FormValues } from '../../../core/ui/forms/fields.ts'
import { moveToPositions, readText } from '../../../core/ui/forms/form-input.ts'

/** A product image: its URL and alt text. */
export type Image = { readonly src: string; readonly alt: string }

/**
 * The most image inputs read from the form. It exceeds a product's image limit, so that validation reports excess images
 * instead of dropping them silently.
 */
const imageInputsMax = 300

/** Returns the form's images in their new order, and the URLs that it removes. Untouched images stay as in `stored`. */
export function readImages(
  form: FormValues,
  stored: readonly Image[],
): { images: Image[]; removed: Set<string> } {
  const rows = Array.from({ length: imageInputsMax }, (_, index) => {
    const read = (name: keyof Image): string =>
      readText(form[`picture.${index}.${name}`] ?? '', stored[index]?.[name] ?? '')
    const isKept = form[`picture.${index}.remove`] === undefined
    const isPresent = form[`picture.${index}.alt`] !== undefined || read('src') !== ''
    return isPresent ? [{ image: { src: read('src'), alt: read('alt') }, isKept }] : []
  })
  const ordered = moveToPositions(rows, (index) => form[`picture.${index}.place`]).flat()
  const images = ordered.filter(({ isKept }) => isKept).map(({ image }) => image)
  const address = readText(form['picture.address'], '')
  if (address !== '') images.push({ src: address, alt: '' })
  const all = new Set(ordered.map(({ image }) => image.src))
  return { images, removed: all.difference(new Set(images.map(({ src }) => src))) }
}
