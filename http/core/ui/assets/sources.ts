/** Declares styles, scripts and fonts. Their source files are next to the pages that use them. */

import { headerIcons, focalPoints, editorIcons } from './generated-styles.ts'

/** Files that are concatenated and served as `/assets/NAME`. `text` is appended without minification. */
export type AssetSource = {
  readonly name: string
  readonly files: readonly (URL | string)[]
  readonly text?: string
}

/**
 * Every asset that `defineAsset` has created. Startup uses the list to detect a repeated name, and a test
 * uses it to find an asset that no feature lists.
 */
export const definedAssets: AssetSource[] = []

/** Defines an asset for the `styles` or `scripts` of a view. List it in the feature's `assets`. */
export function defineAsset(name: string, ...files: AssetSource['files']): AssetSource {
  const asset = { name, files }
  definedAssets.push(asset)
  return asset
}

/**
 * Appends files to one of the bundles that every page, or every admin page, loads. If several features append
 * files, they do so in the order of the feature list.
 */
export function appendTo(
  name: 'shop.css' | 'shop.js' | 'admin.css' | 'admin.js',
  ...files: AssetSource['files']
): AssetSource {
  return { name, files }
}

const css = (name: string): string => import.meta.resolve(`../layouts/${name}.css`)
const js = (name: string): string => import.meta.resolve(`../layouts/${name}.js`)

/** The assets of the layouts, and the script of printable pages. */
export const coreAssets = {
  icon: defineAsset('souk.svg', import.meta.resolve('../layouts/souk.svg')),
  shopStyles: defineAsset(
    'shop.css',
    import.meta.resolve('@picocss/pico/css/pico.min.css'),
    ...['base', 'patterns', 'layout', 'header', 'footer'].map(css),
    import.meta.resolve('../components.css'),
    import.meta.resolve('../crop.css'),
    import.meta.resolve('../description/description.css'),
  ),
  adminStyles: defineAsset(
    'admin.css',
    ...['admin', 'admin-menu'].map(css),
    import.meta.resolve('../admin-lists.css'),
    import.meta.resolve('../forms/forms.css'),
    import.meta.resolve('../scanner/scanner.css'),
  ),
  generatedShopStyles: { name: 'shop.css', files: [], text: headerIcons + focalPoints },
  generatedAdminStyles: { name: 'admin.css', files: [], text: editorIcons },
  shopScript: defineAsset(
    'shop.js',
    import.meta.resolve('htmx.org/dist/htmx.min.js'),
    js('shop'),
    js('choices'),
  ),
  adminScript: defineAsset(
    'admin.js',
    js('admin'),
    import.meta.resolve('../forms/editor.js'),
    import.meta.resolve('../forms/unsaved.js'),
    import.meta.resolve('../../../../util/barcodes.js'),
    import.meta.resolve('../scanner/scanner.js'),
  ),
  printScript: defineAsset('print.js', import.meta.resolve('../print.js')),
  worker: defineAsset('worker.js', import.meta.resolve('./worker.js')),
}
