/** The controls of an image's focal point. focal-point.js lets staff click the image instead. */

import { html } from 'hono/html'
import type { FormValues } from '#http/core/ui/forms/fields.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import { productImage } from '#http/core/ui/image.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { type FocalPoint, focalPointSchema } from '#util/image.ts'

const center = { x: 50, y: 50 }

/** Renders an image with the controls `NAME.x` and `NAME.y`. */
export function focalPointPicker(src: string, name: string, point: FocalPoint = center): Html {
  const slider = (axis: keyof FocalPoint, label: string): Html =>
    html`<label>${label} <input type="range" name="${name}.${axis}" value="${point[axis]}" /></label>`
  return html`<div class="focal-point" role="group" aria-label="${t('Focal point')}">
    <span class="focal-image">${productImage(src, '')}</span>
    ${slider('x', t('Left to right'))} ${slider('y', t('Top to bottom'))}
  </div>`
}

/** Reads an image's `focalPoint` from a form. It is omitted for the center, which is the default. */
export function readFocalPoint(typed: FormValues, name: string): { readonly focalPoint?: FocalPoint } {
  const { data } = focalPointSchema.safeParse({
    x: Number(typed[`${name}.x`]),
    y: Number(typed[`${name}.y`]),
  })
  return data === undefined || (data.x === center.x && data.y === center.y) ? {} : { focalPoint: data }
}
