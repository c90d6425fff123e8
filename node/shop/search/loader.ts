import type { Clock, Logger } from '#util/clock.ts'
import { yieldToEventLoop, yieldToTimers } from '#util/timing.ts'
import type { StructureCache } from './cache/cache.ts'
import type { TextIndex } from './index/text-index.ts'
import type { ProductLists } from './lists.ts'
import { loadLanguage, toLanguageCode } from './text/languages.ts'

/** How long the text index may be behind before searches that accept partial results stop waiting for it. */
const indexWaitMs = 1_000

/**
 * Time limit for one step of loading the columns. A step normally takes half as long, and reaches the limit
 * only when it waits for the disk.
 */
const listsStepMsMax = 20

/** A step that takes longer has loaded a very large product. */
const longStepMs = 50

/**
 * Runs `step` at most once per event loop tick, until `step` returns false. A long step is never the last,
 * so that those who wait for the task don't add their own work to its tick.
 */
class SteppedTask {
  readonly #clock: Clock
  readonly #step: () => boolean
  #wasLong = false
  /** Resolves when the steps have ended. Null while none are running. */
  running: Promise<void> | null = null

  constructor(clock: Clock, step: () => boolean) {
    this.#clock = clock
    this.#step = () => {
      const startMs = clock.monotonicMs()
      const hasMore = step()
      this.#wasLong = clock.monotonicMs() - startMs > longStepMs
      return hasMore || this.#wasLong
    }
  }

  /** Performs the first step at once, unless the task is running. Returns `running`. */
  start(): Promise<void> | null {
    if (this.running !== null || !this.#step()) return this.running
    this.running = this.#finish()
    return this.running
  }

  async #finish(): Promise<void> {
    do await (this.#wasLong ? yieldToTimers : yieldToEventLoop)(this.#clock)
    while (this.#step())
    this.running = null
  }
}

type Caches = { readonly columns?: StructureCache; readonly texts?: StructureCache }

/**
 * Loads changed products into memory in steps: first the columns, which all lists need, and then the text
 * index.
 */
export class ProductLoader {
  readonly #clock: Clock
  readonly #index: TextIndex
  readonly #logger: Logger
  readonly #lists: SteppedTask
  readonly #textIndexing: SteppedTask
  readonly #caches: Caches
  #languageCode = 'en'
  #loadingLanguage: Promise<void> | null = null
  /**
   * The current load, or null. `done` resolves when everything is loaded. `doneOrOverdue` also resolves once
   * the load has taken `indexWaitMs`.
   */
  #loading: { readonly done: Promise<void>; readonly doneOrOverdue: Promise<void> } | null = null

  constructor(clock: Clock, logger: Logger, lists: ProductLists, index: TextIndex, caches: Caches) {
    this.#caches = caches
    this.#clock = clock
    this.#index = index
    this.#logger = logger
    this.#lists = new SteppedTask(clock, () => {
      const endMs = clock.monotonicMs() + listsStepMsMax
      return lists.prepare(() => clock.monotonicMs() >= endMs)
    })
    this.#textIndexing = new SteppedTask(clock, () => this.#lists.running === null && index.prepare())
  }

  /** Returns a promise while the columns are being loaded, otherwise null. */
  loadingLists(): Promise<void> | null {
    return this.#caches.columns?.restore()?.then(() => this.startLists() ?? undefined) ?? this.#lists.running
  }

  /**
   * Starts loading the changed products. Returns null if they were all loaded immediately, and otherwise a
   * promise that resolves when the load is complete.
   */
  load(): Promise<void> | null {
    const pending = this.#start()
    if (pending === null) return null
    this.#loading ??= this.#follow(pending)
    return this.#loading.done
  }

  /**
   * Like `load`, but waits at most `indexWaitMs` for the text index. It still waits for the columns and the
   * language.
   */
  loadBriefly(): Promise<void> | null {
    if (this.load() === null) return null
    const loadingOthers = (): Promise<void> | undefined =>
      (this.startLists() ?? this.#loadingLanguage)?.then(loadingOthers)
    return this.#loading!.doneOrOverdue.then(loadingOthers)
  }

  /**
   * Performs one step of loading the changed products into the columns, and continues in the background if
   * more remains. Returns a promise for that remaining work, or null.
   */
  startLists(): Promise<void> | null {
    return this.#caches.columns?.restore() ?? this.#lists.start()
  }

  /**
   * Starts the next unfinished stage of loading, and returns a promise for it, or null if all are done. The
   * text index is restored only after the language has loaded, because its cache file must match that
   * language.
   */
  #start(): Promise<void> | null {
    return (
      this.startLists() ??
      this.#loadingLanguage ??
      this.#caches.texts?.restore() ??
      this.#textIndexing.start()
    )
  }

  #follow(first: Promise<void>) {
    const overdue = Promise.withResolvers<void>()
    const cancel = this.#clock.timer(indexWaitMs, () => {
      this.#index.markOverdue()
      overdue.resolve()
    })
    const finish = async (): Promise<void> => {
      for (let pending: Promise<void> | null = first; pending !== null; pending = this.#start()) await pending
      cancel()
      this.#loading = null
    }
    const done = finish()
    return { done, doneOrOverdue: Promise.race([done, overdue.promise]) }
  }

  /** Loads the stemmer for a locale, and rebuilds the text index if the language has changed. */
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
