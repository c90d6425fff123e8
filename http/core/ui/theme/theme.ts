/** Loads the `--theme` directory (theme.json, texts.json and logos) and publishes it to the cluster. */

import { readFileSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import type { NodeApi } from '../../../../node/api.ts'
import type { Logger } from '../../../../node/util/clock.ts'
import { SoukError, isSoukError } from '../../../../node/util/errors.ts'
import { omitUndefined } from '../../../../node/util/id-schemas.ts'
import { parseJson } from '../../routes/input.ts'
import { logoExtensions, logoSizeBytesMax, themeSetting, checkBrand, type Brand } from './brand.ts'

/**
 * The backoff range for retrying to store the theme in the replicated settings. An election can block that write for
 * seconds, and a lost quorum for much longer.
 */
const retryMinMs = 1_000
const retryMaxMs = 60_000

/** Reads and validates a theme directory. @throws `invalid-request`, naming the file or field at fault */
export function readTheme(directory: string): Brand {
  const files = new Set(readOrThrow('the directory', () => readdirSync(directory)))
  const read = (name: string): Buffer => readOrThrow(name, () => readFileSync(join(directory, name)))
  const json = (name: string): object =>
    files.has(name) ? (parseJson(read(name).toString(), name) as object) : {}
  const readLogo = (stem: string): object | undefined => {
    const [found, another] = Object.entries(logoExtensions)
      .map(([type, extension]) => ({ type, name: `${stem}.${extension}` }))
      .filter(({ name }) => files.has(name))
    if (found === undefined) return undefined
    if (another !== undefined)
      throw new SoukError('invalid-request', `there are two logos: ${found.name} and ${another.name}`)
    const bytes = read(found.name)
    if (bytes.length > logoSizeBytesMax)
      throw new SoukError('invalid-request', `${found.name} is larger than ${logoSizeBytesMax / 1024} kB`)
    return { type: found.type, base64: bytes.toString('base64') }
  }
  const logos = omitUndefined({ logo: readLogo('logo'), darkLogo: readLogo('logo-dark') })
  const theme = checkBrand({ texts: json('texts.json'), ...json('theme.json'), ...logos })
  if (theme.darkLogo !== undefined && theme.logo === undefined)
    throw new SoukError('invalid-request', 'there is a logo for dark mode, but no logo')
  return theme
}

function readOrThrow<T>(what: string, read: () => T): T {
  try {
    return read()
  } catch (cause) {
    throw new SoukError('invalid-request', `${what} can’t be read`, {}, { cause })
  }
}

/** Writes this node's theme to the replicated settings, retrying until it succeeds or a newer theme replaces it. */
export class ThemePublisher {
  readonly #settings: NodeApi['settings']
  readonly #logger: Logger
  #theme: Brand | null = null

  constructor(settings: NodeApi['settings'], logger: Logger) {
    this.#settings = settings
    this.#logger = logger
  }

  publish(theme: Brand): void {
    this.#theme = theme
    void this.#publishWithRetry(theme)
  }

  /** Cancels pending retries. */
  stop(): void {
    this.#theme = null
  }

  async #publishWithRetry(theme: Brand): Promise<void> {
    for (let delayMs = retryMinMs; this.#theme === theme; delayMs = Math.min(2 * delayMs, retryMaxMs)) {
      const { value, revision } = this.#settings.read(themeSetting)
      if (isDeepStrictEqual(value, theme)) return
      try {
        await this.#settings.write(themeSetting, theme, revision)
        this.#logger.info({}, 'published the theme to all nodes')
      } catch (error) {
        if (!isSoukError(error)) throw error
        this.#logger.debug({ reason: error.message }, 'could not publish the theme; retrying')
        await sleep(delayMs, null, { ref: false })
      }
    }
  }
}
