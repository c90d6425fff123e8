import { html } from 'hono/html'
import type { Cover } from '../../../../node/shop/collections/collection.ts'
import { lengthsMax } from '../../../../node/util/theme/fields.ts'
import type { AppContext } from '../../../core/context.ts'
import { hidden } from '../../../core/ui/components.ts'
import { field, type FormState, checkbox } from '../../../core/ui/forms/fields.ts'
import { Input } from '../../../core/ui/forms/input.ts'
import { InputTypes } from '../../../core/ui/forms/inputs.ts'
import { t } from '../../../core/ui/i18n/admin.ts'
import { productImage } from '../../../core/ui/image.ts'
import type { Html } from '../../../core/ui/layouts/layout.ts'
import { imageTypes, getUploader } from '../../images/uploads.ts'

function fileField(form: FormState): Html {
  const { imageSrc = '' } = form.typed
  const current = html`<div class="cover row">
    ${hidden({ imageSrc })} ${productImage(imageSrc, t('Current image'))}
    ${checkbox(form, 'noImage', t('Remove image'))}
  </div>`
  const label = imageSrc === '' ? t('Image') : t('Replace image')
  const hint = t('A landscape photo of up to 20 MB. Its edges may be cropped.')
  const attributes = html`accept="${imageTypes.join()}"`
  return html`${imageSrc && current}
  ${field(form, { name: 'image', label, hint, type: 'file', isOptional: true, marker: '', attributes })}`
}

/**
 * Returns the input of an image. An attached file is stored at once, so that it survives an error in the
 * form.
 */
export function coverInput(input: InputTypes, shop: AppContext): Input<Cover | null> {
  const src = new Input<string>({
    name: 'image',
    upload: async (file) => ({ imageSrc: (await getUploader(shop).addFile(file)).src, noImage: '' }),
    format: (imageSrc) => ({ imageSrc }),
    parse: ({ imageSrc = '' }) => imageSrc,
    render: fileField,
  })
  const hint = t('Describes the image to people who cannot see it.')
  const alt = input.text(t('Alt text'), { name: 'imageAlt', lengthMax: lengthsMax.alt, hint }).default('')
  return input.group({ src, alt }).convert<Cover | null>(
    (cover, { noImage }) => (cover.src === '' || noImage ? null : cover),
    (cover) => cover ?? {},
  )
}
