/** Image uploads from the product form: one by one from its script, or as part of a multipart submission. */

import type { AppContext } from '#http/core/context.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { contentType } from '#http/core/routes/input.ts'
import { readFormWithFiles } from '#http/core/ui/forms/submission.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import { translateMessage } from '#http/core/ui/i18n/errors.ts'
import { imageUploadSizeBytesMax, uploadBody, uploadFile } from '#http/shop/images/uploads.ts'
import { rethrowUnexpected } from '#util/errors.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { describeUploaded, type Image, imageRow } from './section.ts'

/** Uploads the valid files and reports the others in `remark`. */
async function uploadAll(shop: AppContext, files: File[]): Promise<{ images: Image[]; remark: string }> {
  const images: Image[] = []
  const errors: string[] = []
  for (const file of files) {
    try {
      const { src } = await uploadFile(shop, file)
      images.push({ src, alt: '' })
    } catch (error) {
      rethrowUnexpected(error)
      errors.push(`${file.name}: ${translateMessage(error.source.message)}.`)
    }
  }
  const summary = images.length === 0 ? t('No images were added.') : describeUploaded(images.length)
  return { images, remark: [...errors, summary].join(' ') }
}

/**
 * Reads the product form and uploads its attached images. If the result has a `remark` for staff, the caller
 * must show the form again instead of saving it.
 * @throws `unsupported-type`, `too-large`, `invalid-request`
 */
export async function readProductForm({ shop, context }: AdminVisit) {
  const { typed: form, files } = await readFormWithFiles(context)
  if (contentType(context) !== 'multipart/form-data') {
    // If staff chose files but pressed a button other than "Upload", ask them to upload first. Without
    // JavaScript, the other buttons submit only the file names, and not the contents.
    const remark = form['files']
      ? t('Not saved yet. Select the images again and click “Upload” first.')
      : null
    return { form, uploaded: [], remark }
  }
  const chosen = files.flatMap(({ name, file }) => (name === 'files' ? file : []))
  const { images, remark } = await uploadAll(shop, chosen)
  return { form, uploaded: images, remark }
}

/** Stores one uploaded image and responds with its form row as an HTML fragment. */
async function receive({ shop, context }: AdminVisit): Promise<Response> {
  const index = Number(context.req.query('index') ?? 0)
  if (!Number.isSafeInteger(index) || index < 0) throw invalidRequest('query: index: not a number')
  const added = await uploadBody(shop, context)
  // A cluster can't have more copies than members, so on a single node one copy is complete.
  const copiesWanted = Math.min(added.wanted, shop.node.cluster.view().members.length)
  const remark =
    added.acks < copiesWanted ? t('Saved on fewer servers than usual. The others copy it later.') : ''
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
