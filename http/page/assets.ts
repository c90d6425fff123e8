/** Styles, scripts, fonts and the logo. */
import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import type { LogoType } from '../brand/brand.ts'
import { paletteStyles } from '../brand/colours.ts'
import type { Look } from '../brand/look.ts'
import { encodingOf, isWorthPacking, packWell } from '../kit/compression.ts'
import type { Encoding } from '../kit/compression.ts'
import { waitingPage } from './waiting-page.ts'

const types: { readonly [ending: string]: string } = {
  css: 'text/css; charset=utf-8',
  js: 'text/javascript; charset=utf-8',
  svg: 'image/svg+xml',
  png: 'image/png',
  webp: 'image/webp',
  jpg: 'image/jpeg',
  woff2: 'font/woff2',
}
const own = (name: string): string => new URL(`../assets/${name}`, import.meta.url).href
const styles = (...names: readonly string[]): string[] => names.map((name) => own(`styles/${name}.css`))
const font = (name: string): string[] => [
  import.meta.resolve(`@fontsource-variable/figtree/files/figtree-${name}-wght-normal.woff2`),
]
/** The files behind each name in addresses. Styles may name those above them. */
const sources: { readonly [name: string]: readonly string[] } = {
  'figtree.woff2': font('latin'),
  'figtree-more.woff2': font('latin-ext'),
  'shop.css': [
    import.meta.resolve('@picocss/pico/css/pico.min.css'),
    ...styles('base', 'frame', 'parts', 'catalog', 'search', 'product', 'cart', 'checkout'),
  ],
  'office.css': styles(
    'office',
    'office-lists',
    'office-pictures',
    'office-keys',
    'office-webhooks',
    'sheets',
  ),
  'cluster.css': styles('cluster'),
  'htmx.js': [import.meta.resolve('htmx.org/dist/htmx.min.js')],
  'shop.js': [own('shop.js'), own('choices.js'), own('cart.js'), own('search.js')],
  'office.js': [own('office.js')],
  'pictures.js': [own('pictures.js')],
  'worker.js': [own('worker.js')],
  'cluster.js': [own('cluster.js')],
  'souk.svg': [own('souk.svg')],
}
/** The back office looks the same in every shop. */
const officeColours = { accent: '#1c5d57', paper: '#f6f6f4' }

class Asset {
  readonly bytes: Uint8Array<ArrayBuffer>
  readonly type: string
  readonly hash: string
  readonly #packed = new Map<Encoding, Promise<Uint8Array<ArrayBuffer>>>()

  constructor(name: string, text: string | Uint8Array) {
    this.bytes = new Uint8Array(Buffer.from(text))
    this.type = types[name.slice(name.lastIndexOf('.') + 1)] ?? ''
    this.hash = createHash('sha256').update(this.bytes).digest('hex').slice(0, 12)
  }

  /** Null for a client that unpacks nothing, and for pictures and fonts, which are packed already. */
  encodingFor(accepted: string | undefined): Encoding | null {
    const isText = this.type.startsWith('text/') || this.type.endsWith('+xml')
    return isText && isWorthPacking(this.bytes) ? encodingOf(accepted) : null
  }

  /** Packed once, when it is first asked for. */
  packed(encoding: Encoding): Promise<Uint8Array<ArrayBuffer>> {
    const packed = this.#packed.get(encoding) ?? packWell(this.bytes, encoding)
    this.#packed.set(encoding, packed)
    return packed
  }
}

const forEver = 'public, max-age=31536000, immutable'
/** Of files with the same address in each release. */
const keep = 'public, max-age=86400'

const logoNames = {
  'image/svg+xml': 'logo.svg',
  'image/png': 'logo.png',
  'image/webp': 'logo.webp',
  'image/jpeg': 'logo.jpg',
} as const satisfies { readonly [type in LogoType]: string }

type Files = ReadonlyMap<string, Asset>

let shipped: Files | null = null

/** Read once, when the first page needs them. */
function shippedFiles(): Files {
  const read = (urls: readonly string[]): Buffer =>
    Buffer.concat(urls.map((url) => readFileSync(fileURLToPath(url))))
  shipped ??= new Map(Object.entries(sources).map(([name, urls]) => [name, new Asset(name, read(urls))]))
  return shipped
}

/** With a hash of the content, so browsers ask for each only once. */
function addressOf(files: Files, name: string): string {
  const hash = files.get(name)?.hash
  return hash === undefined ? `/assets/${name}` : `/assets/${name.replace(/\.\w+$/, `-${hash}$&`)}`
}

/** All files, with what the merchant has chosen. */
function filesFor({ brand, words }: Look): Files {
  const files = new Map(shippedFiles())
  const textOf = (name: string): string => Buffer.from(files.get(name)?.bytes ?? '').toString()
  const put = (name: string, text: string | Uint8Array): void => void files.set(name, new Asset(name, text))
  const addresses = (css: string): string =>
    css.replace(/\/assets\/([\w.-]+)/g, (_, name: string) => addressOf(files, name))
  put('shop.css', addresses(textOf('shop.css')) + paletteStyles(brand))
  put('office.css', textOf('office.css') + paletteStyles(officeColours))
  put('worker.js', `const waitingPage = ${JSON.stringify(waitingPage(brand, words))}\n${textOf('worker.js')}`)
  if (brand.logo !== undefined) put(logoNames[brand.logo.type], Buffer.from(brand.logo.base64, 'base64'))
  return files
}

export class Assets {
  readonly #look: Look
  #made: Files | null = null

  constructor(look: Look) {
    this.#look = look
    look.changed.on(() => (this.#made = null))
  }

  get #files(): Files {
    this.#made ??= filesFor(this.#look)
    return this.#made
  }

  /** The address for pages. */
  url(name: string): string {
    return addressOf(this.#files, name)
  }

  /** The merchant's logo, or Souk's sign. */
  logoUrl(): string {
    const { logo } = this.#look.brand
    return this.url(logo === undefined ? 'souk.svg' : logoNames[logo.type])
  }

  find(address: string): { readonly asset: Asset; readonly cacheControl: string } | null {
    const plain = this.#files.get(address)
    if (plain !== undefined) return { asset: plain, cacheControl: keep }
    const [, stem = '', hash, ending = ''] = /^(.+)-([0-9a-f]{12})(\.\w+)$/.exec(address) ?? []
    const asset = this.#files.get(stem + ending)
    if (asset === undefined) return null
    // A node of another release has another content. The next request may reach one that has the right one.
    return { asset, cacheControl: asset.hash === hash ? forEver : 'no-cache' }
  }
}
