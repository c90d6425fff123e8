/** Parses the files in a theme's archive. */

import { check, decodeText, parseJson } from '#http/core/routes/input.ts'
import { checkBrand } from '#http/core/ui/theme/checks.ts'
import { type Brand, brandBody, logoExtensions, logoFiles } from '#node/shop/theme/schema/brand.ts'
import { splitFields, themeBody, type ThemeFields } from '#node/shop/theme/schema/theme.ts'
import { stripBom } from '#util/bom.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { withValues } from '#util/message.ts'

/** Files by their paths, such as `fonts/brand.woff2`. */
export type ThemeFiles = ReadonlyMap<string, Buffer>

/** Matches the paths of the files that `parseThemeFiles` reads. */
export const themeFilePattern =
  /^(theme\.(json|css)|texts\.json|(logo|logo-dark|favicon)\.(svg|png|webp|jpg)|(fonts\/)?[^/.][^/]*\.woff2)$/

function readObject(files: ThemeFiles, name: string): object | undefined {
  const bytes = files.get(name)
  if (bytes === undefined) return undefined
  const value = parseJson(decodeText(bytes, name), name)
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    throw invalidRequest(withValues('{name} is not a JSON object', { name }))
  return value
}

function readLogo(files: ThemeFiles, { stem, sizeBytesMax }: (typeof logoFiles)[keyof typeof logoFiles]) {
  const [found, another] = Object.entries(logoExtensions)
    .map(([type, extension]) => ({ type, name: `${stem}.${extension}` }))
    .filter(({ name }) => files.has(name))
  if (found === undefined) return undefined
  if (another !== undefined)
    throw invalidRequest(
      withValues('there are two logos: {first} and {second}', { first: found.name, second: another.name }),
    )
  const bytes = files.get(found.name)!
  if (bytes.length > sizeBytesMax)
    throw invalidRequest(
      withValues('{name} is larger than {size} kB', { name: found.name, size: sizeBytesMax / 1024 }),
    )
  return { type: found.type, base64: bytes.toString('base64') }
}

/**
 * Reads `theme.css` and the font files. The stylesheet refers to the fonts, so an archive that has either of
 * them replaces both.
 */
function readCode(files: ThemeFiles): object {
  const css = files.get('theme.css')
  const fonts = [...files]
    .filter(([path]) => path.endsWith('.woff2') && themeFilePattern.test(path))
    .map(([path, bytes]) => ({ name: path.replace('fonts/', ''), base64: bytes.toString('base64') }))
  if (css === undefined && fonts.length === 0) return {}
  return { css: css === undefined ? '' : stripBom(decodeText(css, 'theme.css')), fonts }
}

/**
 * Returns what the files set: the fields of the theme, and the rest of the brand, such as the shop's name.
 * @throws `invalid-request`, naming the file or field at fault
 */
export function parseThemeFiles(files: ThemeFiles): { brand: Brand; fields: ThemeFields } {
  const logos = Object.entries(logoFiles).map(([field, file]) => [field, readLogo(files, file)])
  const all = omitUndefined({
    texts: readObject(files, 'texts.json'),
    ...readObject(files, 'theme.json'),
    ...readCode(files),
    ...omitUndefined(Object.fromEntries(logos) as object),
  })
  const [shared, others] = splitFields(all)
  const pick = (isOfBrand: boolean): object =>
    Object.fromEntries(Object.entries(others).filter(([name]) => name in brandBody.shape === isOfBrand))
  return {
    brand: checkBrand(pick(true)),
    fields: check(themeBody, { ...shared, ...pick(false) }, 'theme.json'),
  }
}
