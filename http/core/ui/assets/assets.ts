import { hash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { isWorthCompressing, compressBest, type Encoding } from '#http/core/server/compression.ts'
import type { Look } from '#http/core/ui/theme/branding.ts'
import {
  drawFavicon,
  linkFonts,
  logoPreviewStyles,
  themeStyles,
  toFontAssetName,
} from '#http/core/ui/theme/styles.ts'
import { logoExtensions, logoFiles, type LogoField } from '#node/shop/theme/schema/brand.ts'
import type { Theme } from '#node/shop/theme/schema/theme.ts'
import { lowerCss } from './lower.ts'
import type { AssetSource } from './sources.ts'
import { trimPico } from './trim-pico.ts'
import { waitingPage } from './waiting-page.ts'

const types: Readonly<Record<string, string>> = {
  css: 'text/css; charset=utf-8',
  js: 'text/javascript; charset=utf-8',
  svg: 'image/svg+xml',
  png: 'image/png',
  webp: 'image/webp',
  jpg: 'image/jpeg',
  woff2: 'font/woff2',
}

class Asset {
  readonly bytes: Uint8Array<ArrayBuffer>
  readonly type: string
  readonly hash: string
  readonly #compressed = new Map<Encoding, Promise<Uint8Array<ArrayBuffer>>>()

  constructor(name: string, text: string | Uint8Array) {
    this.bytes = new Uint8Array(Buffer.from(text))
    this.type = types[name.slice(name.lastIndexOf('.') + 1)] ?? ''
    this.hash = hash('sha256', this.bytes).slice(0, 12)
  }

  /** False if the asset is small, or already compressed (images, fonts). */
  get isCompressible(): boolean {
    return (this.type.startsWith('text/') || this.type.endsWith('+xml')) && isWorthCompressing(this.bytes)
  }

  /** Returns the compressed bytes, which are cached after the first request. */
  compress(encoding: Encoding): Promise<Uint8Array<ArrayBuffer>> {
    return this.#compressed.getOrInsertComputed(encoding, () => compressBest(this.bytes, encoding))
  }
}

const cacheForever = 'public, max-age=31536000, immutable'
/** The Cache-Control value for asset URLs without a content hash, whose content may change with a release. */
const cacheForADay = 'public, max-age=86400'

type Files = ReadonlyMap<string, Asset>

const builtIn = new WeakMap<readonly AssetSource[], Files>()

const isPico = (url: string): boolean => url.endsWith('pico.min.css')

/** Reads a source file. Styles are minified, and transpiled for the oldest supported browsers. */
function readSource(url: string): Buffer {
  const bytes = readFileSync(fileURLToPath(url))
  return url.endsWith('.css') ? Buffer.from(lowerCss(url, bytes.toString())) : bytes
}

function readAssets(sources: readonly AssetSource[]): Files {
  const urls = [...new Set(sources.flatMap(({ files }) => files.map(String)))]
  const contents = new Map(urls.map((url) => [url, readSource(url)]))
  const ownCss = [
    ...urls.flatMap((url) => (url.endsWith('.css') && !isPico(url) ? contents.get(url)! : [])),
    ...sources.map(({ text = '' }) => text),
  ].join('')
  for (const url of urls.filter(isPico))
    contents.set(url, Buffer.from(trimPico(String(contents.get(url)), ownCss)))
  const read = ({ files, text = '' }: AssetSource): Buffer[] => [
    ...files.map((url) => contents.get(String(url))!),
    Buffer.from(text),
  ]
  const byName = [...Map.groupBy(sources, ({ name }) => name)]
  return new Map(byName.map(([name, parts]) => [name, new Asset(name, Buffer.concat(parts.flatMap(read)))]))
}

/** Returns an asset's file name with a content hash, so that browsers can cache it forever. */
function toHashedName(files: Files, name: string): string {
  const hash = files.get(name)?.hash
  return hash === undefined ? name : name.replace(/\.\w+$/, `-${hash}$&`)
}

/** Returns the file name of a logo, or null if the theme lacks it. */
function nameLogo(theme: Theme, field: LogoField): string | null {
  const logo = theme[field]
  return logo === undefined ? null : `${logoFiles[field].stem}.${logoExtensions[logo.type]}`
}

/** Builds all assets with the merchant's branding applied. */
function buildFiles(look: Look, sources: readonly AssetSource[]): Files {
  const { brand, theme } = look
  const files = new Map(builtIn.getOrInsertComputed(sources, readAssets))
  const readText = (name: string): string => Buffer.from(files.get(name)?.bytes ?? '').toString()
  const put = (name: string, text: string | Uint8Array): void => void files.set(name, new Asset(name, text))
  // Rewrite `/assets/NAME` to a relative URL with a content hash, so that it also works in the theme preview,
  // whose assets have another base path.
  const rewriteUrls = (css: string): string =>
    css.replace(/url\(\/assets\/([\w.-]+)\)/g, (_, name: string) => `url(${toHashedName(files, name)})`)
  for (const { name, base64 } of theme.fonts) put(toFontAssetName(name), Buffer.from(base64, 'base64'))
  put('shop.css', readText('shop.css') + rewriteUrls(themeStyles(theme)))
  if (theme.css.trim() !== '') put('theme.css', rewriteUrls(linkFonts(theme)))
  put('admin.css', readText('admin.css') + logoPreviewStyles(theme))
  put('worker.js', `const waitingPage = ${JSON.stringify(waitingPage(look))}\n${readText('worker.js')}`)
  put('favicon.svg', drawFavicon(brand, theme))
  for (const field of Object.keys(logoFiles) as LogoField[]) {
    const name = nameLogo(theme, field)
    if (name !== null) put(name, Buffer.from(theme[field]?.base64 ?? '', 'base64'))
  }
  return files
}

/** The stylesheets, scripts, fonts and logos. They are rebuilt when the branding changes. */
export class Assets {
  readonly #look: Look
  readonly #sources: readonly AssetSource[]
  readonly #basePath: string
  #cache: { readonly revision: number; readonly files: Files } | null = null

  constructor(look: Look, sources: readonly AssetSource[], basePath = '/assets') {
    this.#sources = sources
    this.#look = look
    this.#basePath = basePath
  }

  /**
   * Reads and prepares the built-in files ahead of time. Without this call, the first page request would do
   * so, and block the event loop.
   */
  load(): void {
    builtIn.getOrInsertComputed(this.#sources, readAssets)
  }

  get #files(): Files {
    const revision = this.#look.revision()
    if (this.#cache?.revision !== revision)
      this.#cache = { revision, files: buildFiles(this.#look, this.#sources) }
    return this.#cache.files
  }

  /**
   * Returns the assets for another theme and branding, such as a preview's. Their URLs begin with `basePath`.
   */
  withLook(look: Look, basePath: string): Assets {
    return new Assets(look, this.#sources, basePath)
  }

  /** Returns the content-hashed URL of an asset. */
  url({ name }: Pick<AssetSource, 'name'>): string {
    return `${this.#basePath}/${toHashedName(this.#files, name)}`
  }

  /** Returns the URL of the merchant's logo, or of Souk's if there is none. */
  logoUrl(): string {
    return this.url({ name: nameLogo(this.#look.theme, 'logo') ?? 'souk.svg' })
  }

  /** Returns the URL of the merchant's logo for dark mode, or null if there is none. */
  darkLogoUrl(): string | null {
    const name = nameLogo(this.#look.theme, 'darkLogo')
    return name === null ? null : this.url({ name })
  }

  /** Returns the URL of the merchant's favicon, or of the shop's initial if there is none. */
  faviconUrl(): string {
    return this.url({ name: nameLogo(this.#look.theme, 'favicon') ?? 'favicon.svg' })
  }

  find(fileName: string): { readonly asset: Asset; readonly cacheControl: string } | null {
    const plain = this.#files.get(fileName)
    if (plain !== undefined) return { asset: plain, cacheControl: cacheForADay }
    const [, stem = '', hash, extension = ''] = /^(.+)-([0-9a-f]{12})(\.\w+)$/.exec(fileName) ?? []
    const asset = this.#files.get(stem + extension)
    if (asset === undefined) return null
    // Let browsers cache the file forever only if the hash in the URL matches its content. During a rolling
    // upgrade, the URL may come from a page that a node with another release has rendered.
    return { asset, cacheControl: asset.hash === hash ? cacheForever : 'no-cache' }
  }
}
