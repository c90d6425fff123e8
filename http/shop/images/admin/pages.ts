/** Image uploads from the product form: one by one from its script, or as part of a multipart submission. */

import { isSoukError } from '../../../../node/util/errors.ts'
import { invalidRequest } from '../../../../node/util/field-errors.ts'
import { formatCount } from '../../../../node/util/format-count.ts'
import type { AppContext } from '../../../core/context.ts'
import { adminPage, type AdminVisit } from '../../../core/routes/admin-page.ts'
import { contentType, requireBody, requireType, readUpload } from '../../../core/routes/input.ts'
import type { FormValues } from '../../../core/ui/forms/fields.ts'
import { readFormWithFiles } from '../../../core/ui/forms/submission.ts'
import { imageUploadSizeBytesMax, imageTypes, getUploader } from '../uploads.ts'
import { type Image, imageRow } from './section.ts'

/** A submitted product form. If `remark` is set, the form is shown again with that message instead of being saved. */
type ProductForm = {
  readonly form: FormValues
  readonly uploaded: readonly Image[]
  readonly remark: string | null
}

/** Uploads the valid files and reports the others in `remark`. */
async function uploadAll(shop: AppContext, files: File[]): Promise<{ images: Image[]; remark: string }> {
  const images: Image[] = []
  const errors: string[] = []
  for (const file of files) {
    try {
      const { src } = await getUploader(shop).addFile(file)
      images.push({ src, alt: '' })
    } catch (error) {
      if (!isSoukError(error)) throw error
      errors.push(`${file.name}: ${error.message}.`)
    }
  }
  const uploaded = `${formatCount(images.length, 'image')} uploaded. Save the product to apply your changes.`
  const summary = images.length === 0 ? 'No images were added.' : uploaded
  return { images, remark: [...errors, summary].join(' ') }
}

/** Reads the product form and uploads its attached images. @throws `unsupported-type`, `too-large`, `invalid-request` */
export async function readProductForm({ shop, context }: AdminVisit): Promise<ProductForm> {
  const { typed: form, files } = await readFormWithFiles(context)
  if (contentType(context) !== 'multipart/form-data') {
    // Without JavaScript, any button but "Upload" submits only the file names, not the contents.
    const remark = form['files'] ? 'Not saved yet. Select the images again and click “Upload” first.' : null
    return { form, uploaded: [], remark }
  }
  const chosen = files.flatMap(({ name, file }) => (name === 'files' ? file : []))
  const { images, remark } = await uploadAll(shop, chosen)
  return { form, uploaded: images, remark }
}

/** Stores one uploaded image and responds with its form row as an HTML fragment. */
async function receive({ shop, context }: AdminVisit): Promise<Response> {
  await requireBody(context)
  requireType(context, imageTypes)
  const index = Number(context.req.query('index') ?? 0)
  if (!Number.isSafeInteger(index) || index < 0) throw invalidRequest('query: index: not a number')
  const added = await getUploader(shop).add(async () => await readUpload(context))
  const remark = added.acks < added.wanted ? 'This image is not fully replicated yet.' : ''
  const row = await imageRow({ src: added.src, alt: '' }, index, remark)
  return shop.responses.html(row.toString(), 201)
}

/** The route to which the product form's script uploads an image. */
export const imageUploadPages = [
  adminPage('catalog:write').post(
    '/admin/pictures',
    { uploadSizeBytesMax: imageUploadSizeBytesMax },
    receive,
  ),
]
