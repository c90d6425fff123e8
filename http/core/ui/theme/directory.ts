/** Loads the `--theme` directory, and publishes it to the cluster. */

import { readFileSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import type { NodeApi } from '../../../../node/api.ts'
import { findImageNames } from '../../../../node/util/image.ts'
import { requireFits, type Setting } from '../../../../node/shop/settings/setting.ts'
import type { Logger } from '../../../../node/util/clock.ts'
import { SoukError, isSoukError } from '../../../../node/util/errors.ts'
import { invalidRequest } from '../../../../node/util/field-errors.ts'
import { brandDefaultsSetting, type Brand } from '../../../../node/util/theme/brand.ts'
import { parseThemeFiles, themeFilePattern } from './files.ts'
import { checkChanges, defaultTheme, splitFields, themeDefaultsSetting, type ThemeFields } from '../../../../node/util/theme/theme.ts'

/**
 * The backoff range for retrying to store the theme in the replicated settings. An election can block that write for
 * seconds, and a lost quorum for much longer.
 */
const retryMinMs = 1_000
const retryMaxMs = 60_000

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

/** Reads and validates a theme directory. @throws `invalid-request` or `too-large`, naming the file or field at fault */
export function readTheme(directory: string): ThemeDirectory {
  const read = (path: string) => [path, readOrThrow(path, () => readFileSync(join(directory, path)))] as const
  const { brand, fields } = parseThemeFiles(new Map(listThemeFiles(directory).map(read)))
  const [shared, theme] = splitFields(checkChanges(defaultTheme, fields))
  const json = JSON.stringify(theme)
  if (findImageNames(json).length > 0)
    throw invalidRequest('a theme with uploaded images can only be imported in the admin')
  requireFits(themeDefaultsSetting, json)
  requireFits(brandDefaultsSetting, JSON.stringify({ ...brand, ...shared }))
  return { brand: { ...brand, ...shared }, theme }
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
  #directory: ThemeDirectory | null = null

  constructor(settings: NodeApi['settings'], logger: Logger) {
    this.#settings = settings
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
    for (
      let delayMs = retryMinMs;
      this.#directory === directory;
      delayMs = Math.min(2 * delayMs, retryMaxMs)
    ) {
      try {
        const written = [
          await this.#write(brandDefaultsSetting, directory.brand),
          await this.#write(themeDefaultsSetting, directory.theme),
        ]
        if (!written.includes(true)) return
        this.#logger.info({}, 'published the theme to all nodes')
      } catch (error) {
        if (!isSoukError(error)) throw error
        this.#logger.debug({ reason: error.message }, 'could not publish the theme; retrying')
        await sleep(delayMs, null, { ref: false })
      }
    }
  }

  /** Returns whether the setting had another value. */
  async #write<Value>(setting: Setting<Value>, next: Value): Promise<boolean> {
    const { value, revision } = this.#settings.read(setting)
    if (isDeepStrictEqual(value, next)) return false
    await this.#settings.write(setting, next, revision)
    return true
  }
}
