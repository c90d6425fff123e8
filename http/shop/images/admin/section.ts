/**
 * The image section of the product form. A script adds drag-and-drop and reordering; the rest works without
 * it.
 */

import { html } from 'hono/html'
import { smallText } from '#http/core/ui/components.ts'
import { disclosure, inputTag, rowError, type FormValues } from '#http/core/ui/forms/fields.ts'
import { moveToPositions, readText } from '#http/core/ui/forms/form-input.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import { productImage } from '#http/core/ui/image.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { imageTypes } from '#http/shop/images/uploads.ts'
import type { FocalPoint } from '#util/image.ts'
import { focalPointPicker, readFocalPoint } from './focal-point.ts'

/** Renders the inputs of one image. `remark` is an optional warning. */
export function imageRow({ src, alt, focalPoint }: Image, index: number, remark = ''): Html {
  const name = `picture.${index}`
  const number = index + 1
  const altInput = inputTag({
    name: `${name}.alt`,
    value: alt,
    maxlength: 500,
    placeholder: t('Alt text'),
    'aria-label': t('Alt text for image {number}', { number }),
  })
  const move = (step: number, icon: string, label: string): Html =>
    html`<button
      type="button"
      class="move icon-button ${icon}"
      value="${step}"
      aria-label="${label}"
    ></button>`
  return html`<li>
    ${productImage(src, '')}
    <div>
      <input type="hidden" name="${name}.src" value="${src}" />
      ${altInput}
      <div class="image-tools row">
        <label class="position"
          >${t('Position')} <input type="number" name="${name}.place" value="${number}" min="1" max="250"
        /></label>
        ${move(-1, 'back-tool', t('Move image {number} up', { number }))}
        ${move(1, 'forward-tool', t('Move image {number} down', { number }))}
        <label><input type="checkbox" name="${name}.remove" value="yes" /> ${t('Remove')}</label>
      </div>
      ${disclosure(t('Focal point'), focalPointPicker(src, `${name}.point`, focalPoint))}
      ${remark && smallText(remark, 'subline')}
    </div>
  </li>`
}

/** Returns the confirmation of uploads. */
export function describeUploaded(count: number): string {
  return count === 1 ? getScriptTexts().uploadedOne : getScriptTexts(count).uploadedMany
}

/**
 * Returns the translated messages that images.js shows. Their placeholders, such as `{count}`, are left for
 * the script to fill in, unless `count` is given.
 */
function getScriptTexts(count: number | string = '{count}') {
  return {
    offline: t('Could not connect to the server.'),
    expired: t('Your session has expired. Log in again in another tab, then retry the upload.'),
    failed: t('Upload failed.'),
    uploadedOne: t('1 image uploaded. Save the product to apply your changes.'),
    uploadedMany: t('{count} images uploaded. Save the product to apply your changes.', { count }),
    busy: t('Images are still uploading. Save when they have finished.'),
    moved: t('Moved to position {position} of {total}.', { position: '{position}', total: '{total}' }),
  }
}

/** Renders the image section. `error` is the validation message of the images. */
export function imageSection(images: readonly Image[], error = ''): Html {
  const urlInput = inputTag({
    name: 'picture.address',
    type: 'url',
    placeholder: 'https://',
    'aria-label': t('Image URL'),
  })
  return html`<section
    class="box images"
    data-next="${images.length}"
    data-texts="${JSON.stringify(getScriptTexts())}"
  >
    <h2>${t('Images')}</h2>
    ${rowError(error)}
    <ol>
      ${images.map((image, index) => imageRow(image, index))}
    </ol>
    <div class="drop">
      <label
        ><span class="choose">${t('Add images')}</span>
        ${smallText(t('or drop them anywhere on this page'), 'hint')}
        <input type="file" name="files" accept="${imageTypes.join()}" multiple
      /></label>
      <button
        class="secondary outline upload"
        name="step"
        value="pictures"
        formenctype="multipart/form-data"
        formnovalidate
      >
        ${t('Upload')}
      </button>
    </div>
    <ul class="uploads"></ul>
    <p class="upload-status" role="status"></p>
    ${disclosure(t('Add image from URL'), urlInput)}
  </section>`
}

/** A product image: its URL, alt text and focal point. */
export type Image = {
  readonly src: string
  readonly alt: string
  readonly focalPoint?: FocalPoint | undefined
}

/**
 * The most image inputs read from the form. It exceeds a product's image limit, so that validation reports
 * excess images instead of dropping them silently.
 */
const imageInputsMax = 300

/**
 * Returns the form's images in their new order, and the URLs that it removes. Untouched images stay as in
 * `stored`.
 */
export function readImages(form: FormValues, stored: readonly Image[]) {
  const rows = Array.from({ length: imageInputsMax }, (_, index) => {
    const name = `picture.${index}`
    const read = (part: 'src' | 'alt'): string =>
      readText(form[`${name}.${part}`] ?? '', stored[index]?.[part] ?? '')
    const image: Image = { src: read('src'), alt: read('alt'), ...readFocalPoint(form, `${name}.point`) }
    const isPresent = `${name}.alt` in form || image.src !== ''
    return isPresent ? [{ image, isKept: !(`${name}.remove` in form) }] : []
  })
  const ordered = moveToPositions(rows, (index) => form[`picture.${index}.place`]).flat()
  const images = ordered.filter(({ isKept }) => isKept).map(({ image }) => image)
  const address = readText(form['picture.address'], '')
  if (address !== '') images.push({ src: address, alt: '' })
  const all = new Set(ordered.map(({ image }) => image.src))
  return { images, removed: all.difference(new Set(images.map((image) => image.src))) }
}
