/** The operator's way to make a shop its own: a directory with theme.json, a logo, and texts. */
import { readFileSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import type { Logger } from '../../node/kit/clock.ts'
import { Fault, isFault } from '../../node/kit/faults.ts'
import type { Replica } from '../../node/api.ts'
import { parseJson } from '../kit/input.ts'
import { logoSizeBytesMax, themePreference } from './brand.ts'
import type { Brand, LogoType } from './brand.ts'
import { checkBrand } from './routes.ts'

const logos: { readonly [file: string]: LogoType } = {
  'logo.svg': 'image/svg+xml',
  'logo.png': 'image/png',
  'logo.webp': 'image/webp',
  'logo.jpg': 'image/jpeg',
}
/** An election takes a second or two. Members of an earlier release may take a day. */
const againMs = { min: 1_000, max: 60_000 }

/** Throws Fault `invalid-request` with a sentence that names the file. */
export function readTheme(directory: string): Brand {
  const files = new Set(reading('the directory', () => readdirSync(directory)))
  const read = (name: string): Buffer => reading(name, () => readFileSync(join(directory, name)))
  const json = (name: string): object =>
    files.has(name) ? (parseJson(read(name).toString(), name) as object) : {}
  const [logo, another] = Object.keys(logos).filter((name) => files.has(name))
  if (another !== undefined) throw new Fault('invalid-request', `there are two logos: ${logo} and ${another}`)
  const theme = json('theme.json')
  const texts = json('texts.json')
  if (logo === undefined) return checkBrand({ texts, ...theme })
  const bytes = read(logo)
  if (bytes.length > logoSizeBytesMax)
    throw new Fault('invalid-request', `${logo} has more than ${logoSizeBytesMax / 1024} kB`)
  return checkBrand({ texts, ...theme, logo: { type: logos[logo], base64: bytes.toString('base64') } })
}

function reading<T>(what: string, read: () => T): T {
  try {
    return read()
  } catch (cause) {
    throw new Fault('invalid-request', `${what} can’t be read`, {}, { cause })
  }
}

/** Gives all nodes the theme that this one has read last. */
export class ThemePublisher {
  readonly #preferences: Replica['preferences']
  readonly #logger: Logger
  #theme: Brand | null = null

  constructor(preferences: Replica['preferences'], logger: Logger) {
    this.#preferences = preferences
    this.#logger = logger
  }

  publish(theme: Brand): void {
    this.#theme = theme
    void this.#bring(theme)
  }

  /** Nothing more is published. */
  stop(): void {
    this.#theme = null
  }

  async #bring(theme: Brand): Promise<void> {
    for (let pauseMs = againMs.min; this.#theme === theme; pauseMs = Math.min(2 * pauseMs, againMs.max)) {
      const { value, revision } = this.#preferences.read(themePreference)
      if (isDeepStrictEqual(value, theme)) return
      try {
        await this.#preferences.write(themePreference, theme, revision)
        this.#logger.info({}, 'all nodes have the theme of --theme')
      } catch (error) {
        if (!isFault(error)) throw error
        this.#logger.debug({ reason: error.message }, 'the theme could not be set yet')
        await sleep(pauseMs, null, { ref: false })
      }
    }
  }
}
