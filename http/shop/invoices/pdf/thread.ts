import type { XmlContent } from '#http/shop/invoices/e-invoice.ts'
import type { Sheet } from '#http/shop/invoices/sheet.ts'
import { Semaphore } from '#util/concurrency.ts'
import { dayMs } from '#util/durations.ts'
import { LruMap } from '#util/lru.ts'
import { Thread } from '#util/thread.ts'

/** A logo. `bytes` are its RGB pixels of three bytes each, compressed by `PdfThread.compress`. */
export type PdfLogo = { width: number; height: number; bytes: Uint8Array }

/** The texts of a PDF in one locale. */
export type PdfTexts = {
  readonly sheet: Sheet
  readonly eInvoice: XmlContent | null
  readonly locale: string
  /** A note that is added at the end of the PDF if a symbol was left out because the font lacks it. */
  readonly unprintableNotice: string
}

/** All the input that the worker thread needs to render a PDF. */
export type PdfRequest = PdfTexts & {
  /**
   * The same texts in English, as a fallback. The PDF uses the English texts if the font lacks fewer of their
   * characters. For example, English writes `AZN 50.00` instead of `50,00 ₼`.
   */
  readonly english?: PdfTexts
  readonly logo: PdfLogo | null
  readonly issuedAt: string
  /** PDFKit's name of the paper size. */
  readonly paper: string
}

/** Who has requested a PDF. Each kind of caller has its own queue. */
export type PdfCaller = 'shopper' | 'staff' | 'mail'

/**
 * The thread stays alive for three idle days, so that even a shop with few orders rarely restarts it.
 * Starting the thread takes as long as rendering 50 PDFs.
 */
const defaultTimeouts = { renderMs: 40_000, idleMs: 3 * dayMs }
/**
 * V8 lets garbage fill up to half of this limit before it collects, so a higher limit costs memory on every
 * node. The thread needs about 15 MB at rest, and 50 MB for 500 lines with the longest titles.
 */
const heapSizeMbMax = 96

function createQueue(waitingMax: number): Semaphore {
  return new Semaphore(1, { waitingMax, message: 'too many PDFs are being rendered; try again' })
}

/**
 * Renders PDFs one at a time on a worker thread. The thread is started on demand, and stopped when it has
 * been idle for long or a PDF fails.
 */
export class PdfThread {
  /**
   * One queue for each kind of caller. Only the first request of each queue competes for the thread
   * (`#turns`), so that a backlog of emails, for example, doesn't delay shoppers.
   */
  readonly #queues = { shopper: createQueue(8), staff: createQueue(64), mail: createQueue(64) }
  /**
   * One queue for each owner of requests, such as an order or an IP address. Only an owner's first request is
   * in its caller's queue, so that one owner can't fill that queue.
   */
  readonly #ownerQueues = new LruMap<string, Semaphore>(1_000)
  readonly #turns = new Semaphore(1)
  readonly #thread: Thread<PdfRequest | Uint8Array, Uint8Array>
  readonly #renderMs: number

  constructor({ renderMs, idleMs } = defaultTimeouts) {
    const resourceLimits = { maxOldGenerationSizeMb: heapSizeMbMax }
    this.#thread = new Thread(new URL('./worker.ts', import.meta.url), { resourceLimits, idleMs })
    this.#renderMs = renderMs
  }

  get isRunning(): boolean {
    return this.#thread.isRunning
  }

  /**
   * Returns the bytes of a PDF, or no bytes if the font lacks a letter of the document. The request first
   * waits for the earlier requests of each of its `owners`.
   * @throws `overloaded` if the queue of the caller or of an owner is full, or the thread's error
   */
  render(request: PdfRequest, caller: PdfCaller, owners: readonly string[] = []): Promise<Uint8Array> {
    const [owner, ...others] = owners
    if (owner === undefined) return this.#queues[caller].run(() => this.#turns.run(() => this.#call(request)))
    const queue = this.#ownerQueues.getOrInsertComputed(owner, () => createQueue(32))
    return queue.run(() => this.render(request, caller, others))
  }

  /**
   * Compresses bytes with zlib, and returns the same result on every machine. For a logo, that takes several
   * times as long as rendering a PDF, so keep the result.
   * @throws The thread's error
   */
  compress(bytes: Uint8Array): Promise<Uint8Array> {
    return this.#turns.run(() => this.#call(bytes))
  }

  async #call(request: PdfRequest | Uint8Array): Promise<Uint8Array> {
    try {
      return await this.#thread.call(request, AbortSignal.timeout(this.#renderMs))
    } catch (error) {
      // Stop the thread after a failure, so that the next PDF starts a fresh one. The PDF libraries keep
      // state between documents, which the failure may have left inconsistent.
      await this.stop()
      throw error
    }
  }

  /** Stops the worker thread. The next call of `render` starts a new thread. */
  stop(): Promise<void> {
    return this.#thread.terminate()
  }
}
