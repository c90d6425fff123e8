import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { isWorthCompressing, compressBest, type Encoding } from '../../server/compression.ts'
import { logoExtensions, type ResolvedBrand } from '../theme/brand.ts'
import type { Branding } from '../theme/branding.ts'
import { computePalette, darkPaper, paletteStyles } from '../theme/colors.ts'
import type { AssetSource } from './sources.ts'
import { waitingPage } from './waiting-page.ts'

const types: { readonly [extension: string]: string } = {
  css: 'text/css; charset=utf-8',
  js: 'text/javascript; charset=utf-8',
  svg: 'image/svg+xml',
  png: 'image/png',
  webp: 'image/webp',
  jpg: 'image/jpeg',
  woff2: 'font/woff2',
}
/** The admin pages ignore the merchant's branding. */
const adminColors = { accent: '#1c5d57', paper: '#f6f6f4' }

class Asset {
  readonly bytes: Uint8Array<ArrayBuffer>
  readonly type: string
  readonly hash: string
  readonly #compressed = new Map<Encoding, Promise<Uint8Array<ArrayBuffer>>>()

  constructor(name: string, text: string | Uint8Array) {
    this.bytes = new Uint8Array(Buffer.from(text))
    this.type = types[name.slice(name.lastIndexOf('.') + 1)] ?? ''
    this.hash = createHash('sha256').update(this.bytes).digest('hex').slice(0, 12)
  }

  /** False if the asset is small, or already compressed (images, fonts). */
  get isCompressible(): boolean {
    return (this.type.startsWith('text/') || this.type.endsWith('+xml')) && isWorthCompressing(this.bytes)
  }

  /** Returns the compressed bytes, which are cached after the first request. */
  compress(encoding: Encoding): Promise<Uint8Array<ArrayBuffer>> {
    const compressed = this.#compressed.get(encoding) ?? compressBest(this.bytes, encoding)
    this.#compressed.set(encoding, compressed)
    return compressed
  }
}

const cacheForever = 'public, max-age=31536000, immutable'
/** The Cache-Control value for asset URLs without a content hash, whose content may change with a release. */
const cacheForADay = 'public, max-age=86400'

type Files = ReadonlyMap<string, Asset>

const builtIn = new WeakMap<readonly AssetSource[], Files>()

/** Reads a source file. Souk's own scripts and styles lose their whole-line comments and layout, which every visitor would download. */
function readSource(url: string): Buffer {
  const bytes = readFileSync(fileURLToPath(url))
  if (!/(?<!\.min)\.(js|css)$/.test(url)) return bytes
  const code = bytes.toString().replaceAll(/^ *(\/\/.*|\/\*((?!\*\/)[^])*\*\/)\n/gm, '')
  const flat = code.replaceAll(/\n\s+/g, '\n')
  return Buffer.from(
    url.endsWith('.css') ? flat.replaceAll(/ ?([{},;])\n/g, '$1').replaceAll(';}', '}') : flat,
  )
}

function readAssets(sources: readonly AssetSource[]): Files {
  const read = ({ files }: AssetSource): Buffer[] => files.map(String).map(readSource)
  const byName = [...Map.groupBy(sources, ({ name }) => name)]
  return new Map(byName.map(([name, parts]) => [name, new Asset(name, Buffer.concat(parts.flatMap(read)))]))
}

/** Returns the asset's URL with a content hash, so that browsers can cache it forever. */
function toAssetUrl(files: Files, name: string): string {
  const hash = files.get(name)?.hash
  return hash === undefined ? `/assets/${name}` : `/assets/${name.replace(/\.\w+$/, `-${hash}$&`)}`
}

/** Returns the file name of a logo, or null if the brand lacks it. */
function nameLogo(brand: ResolvedBrand, which: 'logo' | 'darkLogo'): string | null {
  const logo = brand[which]
  return logo === undefined ? null : `${which === 'logo' ? 'logo' : 'logo-dark'}.${logoExtensions[logo.type]}`
}

/** In dark mode, a logo without a dark version keeps the background for which it was made, so it shows in any colors. */
function logoStyles({ logo, darkLogo, accent, paper }: ResolvedBrand): { shop: string; admin: string } {
  if (logo === undefined) return { shop: '', admin: '' }
  const light = `background:${computePalette(accent, paper)['paper']}`
  const previews = `.logo-preview{${light}}.logo-preview.dark{background:${darkPaper}}`
  if (darkLogo !== undefined) return { shop: '', admin: previews }
  const plate = `{${light};padding:.25rem .5rem;border-radius:.5rem}`
  return {
    shop: `@media (prefers-color-scheme:dark){.top .brand img${plate}}`,
    admin: `${previews}.logo-preview.dark img${plate}`,
  }
}

/** Builds all assets with the merchant's branding applied. */
function buildFiles({ brand, i18n }: Branding, sources: readonly AssetSource[]): Files {
  const files = new Map(builtIn.getOrInsertComputed(sources, readAssets))
  const readText = (name: string): string => Buffer.from(files.get(name)?.bytes ?? '').toString()
  const put = (name: string, text: string | Uint8Array): void => void files.set(name, new Asset(name, text))
  const rewriteUrls = (css: string): string =>
    css.replace(/\/assets\/([\w.-]+)/g, (_, name: string) => toAssetUrl(files, name))
  const logoCss = logoStyles(brand)
  put('shop.css', rewriteUrls(readText('shop.css')) + paletteStyles(brand) + logoCss.shop)
  put('admin.css', readText('admin.css') + paletteStyles(adminColors) + logoCss.admin)
  put(
    'worker.js',
    `const waitingPage = ${JSON.stringify(waitingPage(brand, i18n))}\n${readText('worker.js')}`,
  )
  for (const which of ['logo', 'darkLogo'] as const) {
    const name = nameLogo(brand, which)
    if (name !== null) put(name, Buffer.from(brand[which]?.base64 ?? '', 'base64'))
  }
  return files
}

/** The stylesheets, scripts, fonts and logo. They are rebuilt when the branding changes. */
export class Assets {
  readonly #branding: Branding
  readonly #sources: readonly AssetSource[]
  #cache: { readonly revision: number; readonly files: Files } | null = null

  constructor(branding: Branding, sources: readonly AssetSource[]) {
    this.#sources = sources
    this.#branding = branding
  }

  get #files(): Files {
    const revision = this.#branding.revision()
    if (this.#cache?.revision !== revision)
      this.#cache = { revision, files: buildFiles(this.#branding, this.#sources) }
    return this.#cache.files
  }

  /** Returns the content-hashed URL of an asset. */
  url({ name }: AssetSource): string {
    return toAssetUrl(this.#files, name)
  }

  /** Returns the URL of the merchant's logo, or of Souk's if there is none. */
  logoUrl(): string {
    return toAssetUrl(this.#files, nameLogo(this.#branding.brand, 'logo') ?? 'souk.svg')
  }

  /** Returns the URL of the merchant's logo for dark mode, or null if there is none. */
  darkLogoUrl(): string | null {
    const name = nameLogo(this.#branding.brand, 'darkLogo')
    return name === null ? null : toAssetUrl(this.#files, name)
  }

  find(fileName: string): { readonly asset: Asset; readonly cacheControl: string } | null {
    const plain = this.#files.get(fileName)
    if (plain !== undefined) return { asset: plain, cacheControl: cacheForADay }
    const [, stem = '', hash, extension = ''] = /^(.+)-([0-9a-f]{12})(\.\w+)$/.exec(fileName) ?? []
    const asset = this.#files.get(stem + extension)
    if (asset === undefined) return null
    // Cache forever only if the URL's hash matches this file. In a rolling upgrade, it may be from another release.
    return { asset, cacheControl: asset.hash === hash ? cacheForever : 'no-cache' }
  }
}
