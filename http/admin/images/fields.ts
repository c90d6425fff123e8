/**
 * Converts between the image inputs of the product form (`picture.0.src`, `picture.0.alt`, …) and the draft's single
 * `images` field, which has one `URL | alt text` per line.
 */

import type { FormValues } from '../../ui/fields.ts'

/** A product image: its URL and alt text. */
export type Image = { readonly src: string; readonly alt: string }

/**
 * The most image inputs read from the form. It exceeds a product's image limit, so that validation reports excess images
 * instead of dropping them silently.
 */
const imageInputsMax = 300

/** Parses one `URL | alt text` per line. */
export function parseImages(text = ''): Image[] {
  const lines = text.split(/\r?\n/).filter((line) => line.trim() !== '')
  return lines.map((line) => {
    const [src = '', ...alt] = line.split(' | ')
    return { src: src.trim(), alt: alt.join(' | ').trim() }
  })
}

/** Formats images as one `URL | alt text` per line. */
export function formatImages(images: readonly Image[]): string {
  return images.map(({ src, alt }) => (alt === '' ? src : `${src} | ${alt}`)).join('\n')
}

function readImageInputs(draft: FormValues): Image[] {
  const found: { image: Image; sortKey: number }[] = []
  for (let index = 0; index < imageInputsMax; index += 1) {
    const field = (name: string): string => (draft[`picture.${index}.${name}`] ?? '').trim()
    if (field('src') === '' || field('remove') !== '') continue
    const [before, entered] = [index + 1, Number(field('place'))]
    const position = Number.isFinite(entered) && entered > 0 ? entered : before
    // Shift a moved image by 0.5 in the direction of its move, so that it sorts past the image already at that position.
    const sortKey = position + Math.sign(position - before) / 2
    found.push({ image: { src: field('src'), alt: field('alt') }, sortKey })
  }
  return found.toSorted((one, other) => one.sortKey - other.sortKey).map(({ image }) => image)
}

/** Replaces the form's per-image inputs with a single `images` field, and appends the `added` images to it. */
export function withImages(draft: FormValues, added: readonly Image[] = []): FormValues {
  const others = Object.entries(draft).filter(([name]) => !/^(picture\.|files$)/.test(name))
  const fromUrl = parseImages(draft['picture.address'])
  const images = [...readImageInputs(draft), ...fromUrl, ...added]
  return { ...Object.fromEntries(others), images: formatImages(images) }
}
