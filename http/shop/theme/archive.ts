/** Exports and imports a theme as a ZIP archive. It has the files of a `--theme` directory, and the images that they name. */

import { buffer } from 'node:stream/consumers'
import type { Context } from 'hono'
import {
  findImageNames,
  imageSizeBytesMax,
  imageWidths,
  parseImageUrl,
} from '../../../node/shop/images/image.ts'
import { SoukError, isSoukError } from '../../../node/util/errors.ts'
import { invalidRequest } from '../../../node/util/field-errors.ts'
import type { Staff } from '../../core/auth/roles.ts'
import type { AppContext } from '../../core/context.ts'
import { t } from '../../core/ui/i18n/admin.ts'
import { logoExtensions, logoFiles, type LogoField } from '../../core/ui/theme/brand.ts'
import { parseThemeFiles, themeFilePattern, type ThemeFiles } from '../../core/ui/theme/files.ts'
import { applyFields, checkChanges, type Theme, type ThemeFields } from '../../core/ui/theme/theme.ts'
import { getUploader } from '../images/uploads.ts'
import { streamZip, type ZipEntry } from '../month-end/zip.ts'
import { editDraft, readDraft } from './draft.ts'
import { listThemeProblems } from './problems.ts'

/** The size limit of an archive, and of its files together. They are held in memory. */
export const archiveSizeBytesMax = 64 * 1024 * 1024
const entriesMax = 2_000

const toImagePath = (name: string): string => `images/${name}.webp`
const listImages = (fields: object) => new Set(findImageNames(JSON.stringify(fields)))
const toJson = (value: unknown): string => `${JSON.stringify(value, null, 2)}\n`

async function* listEntries({ node }: AppContext, theme: Theme): AsyncGenerator<ZipEntry> {
  const { css, fonts, texts, logo: _logo, darkLogo: _darkLogo, favicon: _favicon, ...fields } = theme
  yield { name: 'theme.json', input: toJson(fields) }
  yield { name: 'theme.css', input: css }
  if (Object.keys(texts).length > 0) yield { name: 'texts.json', input: toJson(texts) }
  for (const { name, base64 } of fonts) yield { name: `fonts/${name}`, input: Buffer.from(base64, 'base64') }
  for (const [field, { stem }] of Object.entries(logoFiles)) {
    const logo = theme[field as LogoField]
    if (logo)
      yield { name: `${stem}.${logoExtensions[logo.type]}`, input: Buffer.from(logo.base64, 'base64') }
  }
  for (const name of listImages(theme)) {
    // The import names an image that the archive lacks.
    const size = await node.images.size(name, imageWidths.at(-1)!)
    if (size !== null) yield { name: toImagePath(name), input: size.bytes }
  }
}

/** Streams the published theme. */
export function exportTheme(shop: AppContext, context: Context): Response {
  const chunks = streamZip(listEntries(shop, shop.branding.theme))
  return shop.responses.download(context, 'theme.zip', chunks, { 'Content-Type': 'application/zip' })
}

/** Returns the files of an archive, without those that file managers add. @throws `invalid-request`, `too-large` */
async function unzip(bytes: Buffer): Promise<ThemeFiles> {
  const { fromBufferPromise } = await import('yauzl')
  const files: [path: string, bytes: Buffer][] = []
  let sizeBytes = 0
  try {
    const archive = await fromBufferPromise(bytes)
    if (archive.entryCount > entriesMax) throw new SoukError('too-large', 'the archive has too many files')
    for await (const entry of archive.eachEntry()) {
      if (/(^|\/)(\.|__MACOSX\/)|\/$/.test(entry.fileName)) continue
      sizeBytes += entry.uncompressedSize
      // yauzl stops at the size that an entry declares.
      if (sizeBytes > archiveSizeBytesMax || entry.uncompressedSize > imageSizeBytesMax)
        throw new SoukError('too-large', `${entry.fileName} is too large for a theme`)
      files.push([entry.fileName, await buffer(await archive.openReadStreamPromise(entry))])
    }
  } catch (cause) {
    if (isSoukError(cause)) throw cause
    throw new SoukError('invalid-request', 'the file is not a ZIP archive, or is damaged', {}, { cause })
  }
  // Whoever compresses a folder gets its name in every path.
  const folder = files
    .map(([path]) => /^([^/]+\/)?theme\.(json|css)$/.exec(path))
    .find((match) => match !== null)
  if (folder === undefined)
    throw invalidRequest('the archive is not a Souk theme: it has no theme.json or theme.css')
  const prefix = folder[1] ?? ''
  return new Map(
    files.map(([path, file]) => [path.startsWith(prefix) ? path.slice(prefix.length) : path, file]),
  )
}

/** What an import has changed in the draft, or would change, and what it leaves out or won't show. */
export type ImportReport = { readonly changes: string[]; readonly warnings: string[] }

/**
 * Puts the theme of an archive into the draft. A field that the archive lacks stays as it is.
 * @throws `invalid-request`, `too-large`, and like `editDraft`
 */
export async function importTheme(
  { shop, staff }: { shop: AppContext; staff: Staff },
  bytes: Buffer,
  isDryRun = false,
): Promise<ImportReport> {
  const files = await unzip(bytes)
  const { brand, fields } = parseThemeFiles(files)
  const before = readDraft(shop).theme
  let json = JSON.stringify(checkChanges(before, fields))
  const images = listImages(fields)
  const known = new Set([...images].map(toImagePath))
  const warnings = [
    ...[...files.keys()]
      .filter((path) => !themeFilePattern.test(path) && !known.has(path))
      .map((path) => t('{path} is not imported, because it is not part of a theme.', { path })),
    ...Object.keys(brand).map((field) =>
      t('“{field}” is not imported, because it belongs to the shop and not to its theme.', { field }),
    ),
  ]
  for (const name of images) {
    if ((await shop.node.images.readLocal(name)) !== null) continue
    const path = toImagePath(name)
    const file = files.get(path)
    if (file === undefined) throw invalidRequest(`the archive lacks ${path}`)
    if (isDryRun) continue
    const { src } = await getUploader(shop).addFile(new File([new Uint8Array(file)], path))
    json = json.replaceAll(`/pictures/${name}/`, `/pictures/${parseImageUrl(src)!.name}/`)
  }
  const changes = JSON.parse(json) as ThemeFields
  if (!isDryRun) await editDraft(shop, staff, () => changes)
  const after = applyFields(before, changes)
  const changed = (Object.keys(changes) as (keyof ThemeFields)[]).filter(
    (name) => JSON.stringify(before[name]) !== JSON.stringify(after[name]),
  )
  return { changes: changed, warnings: [...warnings, ...listThemeProblems(shop, after)] }
}
