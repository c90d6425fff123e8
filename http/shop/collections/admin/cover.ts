/** Reads and renders a form with one image, which is uploaded when the form is submitted. */

import { html } from 'hono/html'
import { lengthsMax, type Cover } from '../../../../node/shop/collections/collection.ts'
import { isSoukError } from '../../../../node/util/errors.ts'
import { invalidRequest } from '../../../../node/util/field-errors.ts'
import { isCleanText } from '../../../../node/util/ids.ts'
import type { AdminVisit } from '../../../core/routes/admin-page.ts'
import { contentType } from '../../../core/routes/input.ts'
import { readForm, readMultipart } from '../../../core/routes/page.ts'
import { describeError } from '../../../core/ui/admin-components.ts'
import { field, type FormState, type FormValues, checkbox } from '../../../core/ui/forms/fields.ts'
import { FormReader } from '../../../core/ui/forms/settings-form.ts'
import { productImage } from '../../../core/ui/image.ts'
import type { Html } from '../../../core/ui/layouts/layout.ts'
import { imageTypes } from '../../images/types.ts'
import { getUploader } from '../../images/uploads.ts'

/** Reads the form. An attached image is stored at once and becomes `imageSrc`, so that it survives an error in the form. */
export async function readCoverForm({ shop, context }: AdminVisit): Promise<FormReader> {
  if (contentType(context) !== 'multipart/form-data') return new FormReader(shop, await readForm(context))
  const form = await readMultipart(context)
  const texts = [...form].filter((entry): entry is [string, string] => typeof entry[1] === 'string')
  if (!texts.every(([, text]) => isCleanText(text)))
    throw invalidRequest('the form contains invalid characters')
  const typed = Object.fromEntries(texts.map(([name, text]) => [name, text.replaceAll('\r\n', '\n')]))
  const file = form.get('image')
  // An empty file input submits one nameless, empty file.
  if (!(file instanceof File) || (file.size === 0 && file.name === '')) return new FormReader(shop, typed)
  try {
    const { src } = await getUploader(shop).addFile(file)
    const { noImage: _noImage, ...others } = typed
    return new FormReader(shop, { ...others, imageSrc: src })
  } catch (error) {
    if (!isSoukError(error)) throw error
    const reader = new FormReader(shop, typed)
    reader.fail('image', describeError(error))
    return reader
  }
}

/** Returns the image of a submitted form. */
export function readCover(reader: FormReader): Cover | null {
  const src = reader.text('imageSrc')
  return src === null || reader.isChecked('noImage') ? null : { src, alt: reader.text('imageAlt') ?? '' }
}

/** Returns the values of the image's inputs. */
export function toCoverValues(image: Cover | null): FormValues {
  return { imageSrc: image?.src ?? '', imageAlt: image?.alt ?? '' }
}

/** Renders the inputs of the image. */
export function coverFields(form: FormState): Html {
  const src = form.typed['imageSrc'] ?? ''
  const error = form.errors?.['image']
  const current = html`<div class="cover">
    <input type="hidden" name="imageSrc" value="${src}" />
    ${productImage(src, 'Current image')} ${checkbox(form, 'noImage', 'Remove image')}
  </div>`
  return html`${src === '' ? '' : current}
    <label
      >${src === '' ? 'Image' : 'Replace image'}
      <input
        type="file"
        name="image"
        accept="${imageTypes.join()}"
        ${error === undefined ? '' : html`aria-invalid="true"`}
      />
      ${error === undefined ? html`<small>A landscape photo of up to 20 MB. Its edges may be cropped.</small>` : html`<small class="error">${error}</small>`}
    </label>
    ${field(form, { name: 'imageAlt', label: 'Alt text', lengthMax: lengthsMax.alt, isOptional: true, hint: 'Describes the image to people who cannot see it.' })}`
}
