/** Declares styles, scripts and fonts. Their source files are next to the pages that use them. */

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
  ...files: readonly URL[]
): AssetSource {
  return { name, files }
}

const css = (name: string): URL => new URL(`../layouts/${name}.css`, import.meta.url)
const js = (name: string): URL => new URL(`../layouts/${name}.js`, import.meta.url)

/** The assets of the layouts, and the script of printable pages. */
export const coreAssets = {
  icon: defineAsset('souk.svg', new URL('../layouts/souk.svg', import.meta.url)),
  shopStyles: defineAsset(
    'shop.css',
    import.meta.resolve('@picocss/pico/css/pico.min.css'),
    ...['base', 'patterns', 'layout', 'header', 'footer'].map(css),
    new URL('../components.css', import.meta.url),
    new URL('../crop.css', import.meta.url),
    new URL('../description/description.css', import.meta.url),
  ),
  adminStyles: defineAsset(
    'admin.css',
    ...['admin', 'admin-menu'].map(css),
    new URL('../admin-lists.css', import.meta.url),
    new URL('../forms/forms.css', import.meta.url),
  ),
  shopScript: defineAsset(
    'shop.js',
    import.meta.resolve('htmx.org/dist/htmx.min.js'),
    js('shop'),
    js('choices'),
  ),
  adminScript: defineAsset(
    'admin.js',
    js('admin'),
    new URL('../forms/editor.js', import.meta.url),
    new URL('../forms/unsaved.js', import.meta.url),
  ),
  printScript: defineAsset('print.js', new URL('../print.js', import.meta.url)),
  worker: defineAsset('worker.js', new URL('./worker.js', import.meta.url)),
}
