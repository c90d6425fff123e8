/**
 * Converts between the image inputs of the product form (`picture.0.src`, `picture.0.alt`, …) and the draft's single
 * `images` field, which has one `URL | alt text` per line.
 */

type Draft = { readonly [name: string]: string }
/** A product image: its URL and alt text. */
export type Image = { readonly src: string; readonly alt: string }

/** Above the product limit, so that validation reports excess images instead of dropping them silently. */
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

type SortableImage = { readonly image: Image; readonly order: number }

/** Offsets the sort key by a half, so that a moved image displaces the image at its target position. */
function withSortKey(image: Image, position: number, before: number): SortableImage {
  const wanted = Number.isFinite(position) && position > 0 ? position : before
  return { image, order: wanted + Math.sign(wanted - before) / 2 }
}

function readImageInputs(draft: Draft): Image[] {
  const found: SortableImage[] = []
  for (let index = 0; index < imageInputsMax; index += 1) {
    const field = (name: string): string => (draft[`picture.${index}.${name}`] ?? '').trim()
    if (field('src') === '' || field('remove') !== '') continue
    const image = { src: field('src'), alt: field('alt') }
    found.push(withSortKey(image, Number(field('place') || Number.NaN), index + 1))
  }
  return found.toSorted((one, other) => one.order - other.order).map(({ image }) => image)
}

/** Collapses the draft's image inputs into its `images` field and appends `added`. */
export function withImages(draft: Draft, added: readonly Image[] = []): Draft {
  const others = Object.entries(draft).filter(([name]) => !/^(picture\.|files$)/.test(name))
  const elsewhere = parseImages(draft['picture.address'])
  const images = [...readImageInputs(draft), ...elsewhere, ...added]
  return { ...Object.fromEntries(others), images: formatImages(images) }
}
