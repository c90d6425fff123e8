import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { finePrint, hidden } from '#http/core/ui/components.ts'
import { field, type FormState, checkbox } from '#http/core/ui/forms/fields.ts'
import { Input } from '#http/core/ui/forms/input.ts'
import { InputTypes } from '#http/core/ui/forms/inputs.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { focalPointPicker, readFocalPoint } from '#http/shop/images/admin/focal-point.ts'
import { imageTypes, uploadFile } from '#http/shop/images/uploads.ts'
import type { Cover } from '#node/shop/collections/collection.ts'
import { lengthsMax } from '#node/shop/theme/schema/content-fields.ts'

function fileField(form: FormState): Html {
  const { imageSrc = '' } = form.typed
  const current = html`<div class="cover">
    ${hidden({ imageSrc })}
    ${focalPointPicker(imageSrc, 'point', readFocalPoint(form.typed, 'point').focalPoint)}
    ${finePrint(t('Click the part of the image that must stay in view when it is cropped.'))}
    ${checkbox(form, 'noImage', t('Remove image'))}
  </div>`
  const label = imageSrc === '' ? t('Image') : t('Replace image')
  const hint = t('A landscape photo of up to 20 MB. Its edges may be cropped.')
  const attributes = html`accept="${imageTypes.join()}"`
  return html`${imageSrc && current}
  ${field(form, { name: 'image', label, hint, type: 'file', isOptional: true, marker: '', attributes })}`
}

/**
 * Returns the form input for a cover image. An uploaded file is stored immediately, so that staff needn't
 * upload it again after a validation error.
 */
export function coverInput(input: InputTypes, shop: AppContext): Input<Cover | null> {
  const src = new Input<Omit<Cover, 'alt'>>({
    name: 'image',
    upload: async (file) => {
      const { src: imageSrc } = await uploadFile(shop, file)
      return { imageSrc, noImage: '', 'point.x': '50', 'point.y': '50' }
    },
    format: ({ src: imageSrc, focalPoint: point }) => ({
      imageSrc,
      ...(point && { 'point.x': String(point.x), 'point.y': String(point.y) }),
    }),
    parse: (typed) => ({ src: typed['imageSrc'] ?? '', ...readFocalPoint(typed, 'point') }),
    render: fileField,
  })
  const hint = t('Describes the image to people who cannot see it.')
  const alt = input.text(t('Alt text'), { name: 'imageAlt', lengthMax: lengthsMax.alt, hint }).default('')
  return input.group({ src, alt }).convert<Cover | null>(
    (cover, { noImage }) => (cover.src.src === '' || noImage ? null : { ...cover.src, alt: cover.alt }),
    (cover) => (cover === null ? {} : { src: cover, alt: cover.alt }),
  )
}
