import type { Clock, Logger } from '../../../util/clock.ts'
import type { TextIndex } from './index/text-index.ts'
import type { ProductLists } from './lists.ts'
import { loadLanguage, toLanguageCode } from './text/languages.ts'

/** Runs `step` once per event loop tick, until it returns false. */
class SteppedTask {
  readonly #clock: Clock
  readonly #step: () => boolean
  /** Resolves when the steps have ended. Null while none are running. */
  running: Promise<void> | null = null

  constructor(clock: Clock, step: () => boolean) {
    this.#clock = clock
    this.#step = step
  }

  /** Performs the first step at once, unless the task is running. Returns `running`. */
  start(): Promise<void> | null {
    if (this.running !== null || !this.#step()) return this.running
    this.running = new Promise((resolve) => {
      const next = (): void => {
        if (this.#step()) return this.#clock.defer(next)
        this.running = null
        resolve()
      }
      this.#clock.defer(next)
    })
    return this.running
  }
}

/** Loads changed products into memory in steps: first the columns, which all lists need, and then the text index. */
export class ProductLoader {
  readonly #index: TextIndex
  readonly #logger: Logger
  readonly #lists: SteppedTask
  readonly #texts: SteppedTask
  #languageCode = 'en'
  #loadingLanguage: Promise<void> | null = null

  constructor(clock: Clock, logger: Logger, lists: ProductLists, index: TextIndex) {
    this.#index = index
    this.#logger = logger
    this.#lists = new SteppedTask(clock, () => lists.prepare())
    this.#texts = new SteppedTask(clock, () => this.#lists.running === null && index.prepare())
  }

  /** Returns a promise while the columns are being loaded, otherwise null. */
  loadingLists(): Promise<void> | null {
    return this.#lists.running
  }

  /** Starts to load what has changed. Returns null if that took one step, and otherwise a promise of being up to date. */
  load(): Promise<void> | null {
    const pending = this.#lists.start() ?? this.#loadingLanguage ?? this.#texts.start()
    return pending?.then(async () => (await this.load()) ?? undefined) ?? null
  }

  /** Loads the stemmer for a locale, and rebuilds the text index if its language is another. */
  setLocale(locale: string): void {
    const code = toLanguageCode(locale)
    if (code === this.#languageCode) return
    this.#languageCode = code
    const loading: Promise<void> = loadLanguage(code)
      .then((language) => {
        if (this.#loadingLanguage === loading) this.#index.setLanguage(language)
      })
      .catch((error: unknown) =>
        this.#logger.error({ locale, reason: String(error) }, "the search can't load the shop's language"),
      )
      .finally(() => {
        if (this.#loadingLanguage === loading) this.#loadingLanguage = null
      })
    this.#loadingLanguage = loading
  }
}
