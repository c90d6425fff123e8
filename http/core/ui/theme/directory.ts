/** Loads the `--theme` directory, and publishes it to the cluster. */

import { readFileSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { NodeApi } from '../../../../node/api.ts'
import type { Brand } from '../../../../node/shop/theme/schema/brand.ts'
import { defaultTheme, splitFields, type ThemeFields } from '../../../../node/shop/theme/schema/theme.ts'
import type { Logger } from '../../../../node/util/clock.ts'
import { SoukError, isSoukError } from '../../../../node/util/errors.ts'
import { invalidRequest } from '../../../../node/util/field-errors.ts'
import { findImageNames } from '../../../../node/util/image.ts'
import { requireFits } from '../../../../node/util/stored-size.ts'
import { exponentialDelayMs } from '../../../../node/util/timing.ts'
import { checkChanges } from './checks.ts'
import { parseThemeFiles, themeFilePattern } from './files.ts'

/**
 * The backoff range for retrying to store the theme in the replicated settings. An election can block that
 * write for seconds, and a lost quorum for much longer.
 */
const retryBackoff = { minMs: 1_000, maxMs: 60_000 }

/** The defaults that a directory sets. Field by field, what staff have set overrides them. */
export type ThemeDirectory = { readonly brand: Brand; readonly theme: ThemeFields }

function listThemeFiles(directory: string): string[] {
  const list = (path: string): string[] =>
    readOrThrow(path || 'the directory', () => readdirSync(join(directory, path)))
  return list('')
    .flatMap((name) => (name === 'fonts' ? list(name).map((font) => `fonts/${font}`) : name))
    .filter((path) => themeFilePattern.test(path))
    .sort()
}

/**
 * Reads and validates a theme directory.
 * @throws `invalid-request` or `too-large`, naming the file or field at fault
 */
export function readTheme(directory: string): ThemeDirectory {
  const read = (path: string) => [path, readOrThrow(path, () => readFileSync(join(directory, path)))] as const
  const { brand, fields } = parseThemeFiles(new Map(listThemeFiles(directory).map(read)))
  const [shared, theme] = splitFields(checkChanges(defaultTheme, fields))
  const json = JSON.stringify(theme)
  if (findImageNames(json).length > 0)
    throw invalidRequest('a theme with uploaded images can only be imported in the admin')
  requireFits({ name: 'theme', isLarge: true }, json)
  requireFits({ name: 'brand' }, JSON.stringify({ ...brand, ...shared }))
  return { brand: { ...brand, ...shared }, theme }
}

function readOrThrow<T>(what: string, read: () => T): T {
  try {
    return read()
  } catch (cause) {
    throw new SoukError('invalid-request', `${what} can’t be read`, {}, { cause })
  }
}

/**
 * Writes this node's theme to the replicated settings, retrying until it succeeds or a newer theme replaces
 * it.
 */
export class ThemePublisher {
  readonly #themes: NodeApi['themes']
  readonly #logger: Logger
  #directory: ThemeDirectory | null = null

  constructor(themes: NodeApi['themes'], logger: Logger) {
    this.#themes = themes
    this.#logger = logger
  }

  publish(directory: ThemeDirectory): void {
    this.#directory = directory
    void this.#publishWithRetry(directory)
  }

  /** Cancels pending retries. */
  stop(): void {
    this.#directory = null
  }

  async #publishWithRetry(directory: ThemeDirectory): Promise<void> {
    for (let attempt = 1; this.#directory === directory; attempt += 1) {
      try {
        if (!(await this.#themes.setDefaults(directory.brand, directory.theme))) return
        this.#logger.info({}, 'published the theme to all nodes')
      } catch (error) {
        if (!isSoukError(error)) throw error
        this.#logger.debug({ reason: error.message }, 'could not publish the theme; retrying')
        await sleep(exponentialDelayMs(attempt, retryBackoff), null, { ref: false })
      }
    }
  }
}
