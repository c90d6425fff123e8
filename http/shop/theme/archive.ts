/** Exports and imports a theme as a ZIP archive, with the images that the theme names. */

import { buffer } from 'node:stream/consumers'
import { isDeepStrictEqual } from 'node:util'
import { hasPermission } from '#http/core/auth/roles.ts'
import type { AppContext } from '#http/core/context.ts'
import type { AdminVisit } from '#http/core/routes/admin-page.ts'
import { requireFreshLogin } from '#http/core/routes/fresh-login.ts'
import { decodeText, parseJson } from '#http/core/routes/input.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import { checkChanges } from '#http/core/ui/theme/checks.ts'
import { streamZip, type ZipEntry } from '#http/core/zip.ts'
import { allowPaymentTexts } from '#http/shop/content/permissions.ts'
import { uploadFile } from '#http/shop/images/uploads.ts'
import { logoExtensions, logoFiles, type LogoField } from '#node/shop/theme/schema/brand.ts'
import { listChangedPaymentTexts } from '#node/shop/theme/schema/payment-texts.ts'
import { applyFields, type ThemeFields } from '#node/shop/theme/schema/theme.ts'
import { SoukError, isSoukError, conflict, forbidden } from '#util/errors.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { findImageNames, imageSizeBytesMax, imageWidths, parseImageUrl } from '#util/image.ts'
import { withValues } from '#util/message.ts'
import { editDraft, readDraft } from './draft.ts'
import { parseThemeFiles, themeFilePattern, type ThemeFiles } from './files.ts'
import { listThemeProblems } from './problems.ts'
import { archivedSnippets } from './slots.ts'

/** The size limit of an archive, and of its files together. They are held in memory. */
export const archiveSizeBytesMax = 64 * 1024 * 1024
const entriesMax = 2_000
/** The most bytes that an archive needs for an entry's name and headers. */
const entrySizeBytes = 500
const snippetsPath = 'snippets.json'

const toImagePath = (name: string): string => `images/${name}.webp`
const listImages = (fields: object) => new Set(findImageNames(JSON.stringify(fields)))
const toJson = (value: unknown): string => `${JSON.stringify(value, null, 2)}\n`

async function* listEntries({
  shop,
  staff,
}: AdminVisit): AsyncGenerator<ZipEntry & { input: string | Uint8Array }> {
  const { theme } = shop.branding
  const { css, fonts, texts, logo: _logo, darkLogo: _darkLogo, favicon: _favicon, ...fields } = theme
  yield { name: 'theme.json', input: toJson(fields) }
  yield { name: 'theme.css', input: css }
  if (Object.keys(texts).length > 0) yield { name: 'texts.json', input: toJson(texts) }
  const snippets = archivedSnippets.list(shop)[0]?.read(shop)
  if (snippets && hasPermission(staff, 'system')) yield { name: snippetsPath, input: toJson(snippets) }
  for (const { name, base64 } of fonts) yield { name: `fonts/${name}`, input: Buffer.from(base64, 'base64') }
  for (const [field, { stem }] of Object.entries(logoFiles)) {
    const logo = theme[field as LogoField]
    if (logo)
      yield { name: `${stem}.${logoExtensions[logo.type]}`, input: Buffer.from(logo.base64, 'base64') }
  }
  for (const name of listImages(theme)) {
    // Skip an image that can't be found. Importing the archive later reports the missing image by name.
    const size = await shop.node.images.size(name, imageWidths.at(-1)!)
    if (size !== null) yield { name: toImagePath(name), input: size.bytes }
  }
}

/**
 * Streams the published theme. An owner also gets the snippets.
 * @throws `conflict` if an import would refuse the archive
 */
export async function exportTheme(visit: AdminVisit): Promise<Response> {
  let sizeBytes = 0
  for await (const { input } of listEntries(visit)) sizeBytes += Buffer.byteLength(input) + entrySizeBytes
  if (sizeBytes > archiveSizeBytesMax)
    throw conflict('the theme would be too large to import; use fewer or smaller images in its sections')
  const headers = { 'Content-Type': 'application/zip' }
  return visit.shop.responses.download(visit.context, 'theme.zip', streamZip(listEntries(visit)), headers)
}

/**
 * Returns the files of an archive, without those that file managers add.
 * @throws `invalid-request`, `too-large`
 */
async function unzip(bytes: Buffer): Promise<Map<string, Buffer>> {
  const { fromBufferPromise } = await import('yauzl')
  const files: [path: string, bytes: Buffer][] = []
  let sizeBytes = 0
  try {
    const archive = await fromBufferPromise(bytes)
    if (archive.entryCount > entriesMax) throw new SoukError('too-large', 'the archive has too many files')
    for await (const entry of archive.eachEntry()) {
      if (/(^|\/)(\.|__MACOSX\/)|\/$/.test(entry.fileName)) continue
      sizeBytes += entry.uncompressedSize
      // Check the size that each entry declares before extracting it. That is safe against ZIP bombs, because
      // yauzl fails if an entry exceeds its declared size.
      if (sizeBytes > archiveSizeBytesMax || entry.uncompressedSize > imageSizeBytesMax)
        throw new SoukError(
          'too-large',
          withValues('{name} is too large for a theme', { name: entry.fileName }),
        )
      files.push([entry.fileName, await buffer(await archive.openReadStreamPromise(entry))])
    }
  } catch (cause) {
    if (isSoukError(cause)) throw cause
    throw new SoukError('invalid-request', 'the file is not a ZIP archive, or is damaged', {}, { cause })
  }
  // Find the folder that contains `theme.json` or `theme.css`, and strip it from all paths. Compressing a
  // folder puts the folder's name in front of every path.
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

/**
 * Uploads the archive's images that this node doesn't have. Returns the fields with their image URLs updated,
 * because an image's name is a hash that changes when it is encoded again.
 */
async function storeImages(shop: AppContext, files: ThemeFiles, fields: ThemeFields, isDryRun: boolean) {
  let json = JSON.stringify(fields)
  for (const name of listImages(fields)) {
    if ((await shop.node.images.readLocal(name)) !== null) continue
    const path = toImagePath(name)
    const file = files.get(path)
    if (file === undefined) throw invalidRequest(withValues('the archive lacks {path}', { path }))
    if (isDryRun) continue
    const { src } = await uploadFile(shop, new File([new Uint8Array(file)], path))
    json = json.replaceAll(`/pictures/${name}/`, `/pictures/${parseImageUrl(src)!.name}/`)
  }
  return JSON.parse(json) as ThemeFields
}

/**
 * The options of a theme import. Snippets are imported only if `snippets` is set, because they run scripts
 * and go live at once, without a draft.
 */
type ImportOptions = { readonly dryRun?: boolean | undefined; readonly snippets?: boolean | undefined }

/**
 * Imports the theme in an archive into the draft. Fields and texts that the archive lacks are left unchanged.
 * Returns the names of the changed fields, and warnings about what was skipped or won't be shown.
 * @throws `invalid-request`, `too-large`, or the errors of `editDraft`
 */
export async function importTheme(
  visit: AdminVisit,
  bytes: Buffer,
  { dryRun = false, snippets: withSnippets = false }: ImportOptions,
): Promise<{ changes: string[]; warnings: string[] }> {
  const { shop, staff } = visit
  if (withSnippets && !hasPermission(staff, 'system')) throw forbidden('only an owner may import snippets')
  if (withSnippets && !dryRun) requireFreshLogin(visit)
  const files = await unzip(bytes)
  // Skip SVG logos with a warning, and import the rest of the theme. The shop needs a PNG, and only the
  // browser script on the logo upload page can convert an SVG.
  const svgLogos = ['logo.svg', 'logo-dark.svg'].filter((path) => files.delete(path))
  const { brand, fields } = parseThemeFiles(files)
  const [snippets] = archivedSnippets.list(shop)
  const snippetsFile = files.get(snippetsPath)
  const writeSnippets =
    snippetsFile &&
    snippets?.prepare(visit, parseJson(decodeText(snippetsFile, snippetsPath), snippetsPath), snippetsPath)
  const before = readDraft(shop).theme
  const texts = fields.texts && { ...before.texts, ...fields.texts }
  // Check the permission to change payment texts now, although `editDraft` checks it too. A dry run must also
  // be rejected, and a rejected import must store no images.
  allowPaymentTexts(staff, listChangedPaymentTexts(before.texts, texts ?? before.texts))
  const checked = checkChanges(before, { ...fields, texts })
  const changes = await storeImages(shop, files, checked, dryRun)
  const after = applyFields(before, changes)
  const changed: string[] = (Object.keys(changes) as (keyof ThemeFields)[]).filter(
    (name) => !isDeepStrictEqual(before[name], after[name]),
  )
  if (!dryRun) await editDraft(shop, staff, () => changes)
  if (writeSnippets && withSnippets) {
    if (!dryRun) await writeSnippets()
    changed.push('snippets')
  }
  const known = new Set([...listImages(fields)].map(toImagePath))
  if (snippets) known.add(snippetsPath)
  const warnings = [
    ...svgLogos.map((path) =>
      t('{path} is not imported. Upload it under Online store → Storefront, where it becomes a PNG.', {
        path,
      }),
    ),
    ...[...files.keys()]
      .filter((path) => !themeFilePattern.test(path) && !known.has(path))
      .map((path) => t('{path} is not imported, because it is not part of a theme.', { path })),
    ...Object.keys(brand).map((field) =>
      t('“{field}” is not imported, because it belongs to the shop and not to its theme.', { field }),
    ),
    ...(!writeSnippets || withSnippets
      ? []
      : [t('The file’s snippets are not imported. An owner can ask for them.')]),
  ]
  return { changes: changed, warnings: [...warnings, ...listThemeProblems(shop, after)] }
}
