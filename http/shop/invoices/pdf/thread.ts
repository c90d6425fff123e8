import type { Invoice as Ubl } from '@e-invoice-eu/core'
import type { Sheet } from '#http/shop/invoices/sheet.ts'
import { Semaphore } from '#util/concurrency.ts'
import { dayMs } from '#util/durations.ts'
import { Thread } from '#util/thread.ts'

/** A logo as RGB pixels of three bytes each. */
export type PdfLogo = { width: number; height: number; bytes: Uint8Array }

/** What a PDF says, in one locale. */
export type PdfTexts = {
  readonly sheet: Sheet
  readonly eInvoice: Ubl | null
  readonly locale: string
  /** Printed if the font lacks a character. */
  readonly unprintableNotice: string
}

/** All that a PDF is made of. */
export type PdfRequest = PdfTexts & {
  /** Printed instead if the font lacks fewer of its characters, as with `AZN 50.00` for `50,00 ₼`. */
  readonly english?: PdfTexts
  readonly logo: PdfLogo | null
  readonly issuedAt: string
  /** PDFKit's name of the paper size. */
  readonly paper: string
}

/** Who waits for a PDF. */
export type PdfCaller = 'shopper' | 'staff' | 'mail'

/** Starting the thread costs as much as 50 PDFs, so even a shop with few orders keeps it. */
const defaultTimeouts = { renderMs: 40_000, idleMs: 3 * dayMs }
const heapSizeMbMax = 256

function createQueue(waitingMax: number): Semaphore {
  return new Semaphore(1, { waitingMax, message: 'too many PDFs are being rendered; try again' })
}

/**
 * Renders PDFs one at a time on a worker thread, which starts with the first, and ends when it is idle or
 * fails.
 */
export class PdfThread {
  /** Only the first of each queue waits for a turn, so that one caller's backlog delays no other. */
  readonly #queues = { shopper: createQueue(8), staff: createQueue(64), mail: createQueue(64) }
  readonly #turns = new Semaphore(1)
  readonly #thread: Thread<PdfRequest, Uint8Array>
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
   * Returns the bytes of a PDF.
   * @throws `overloaded` if the caller's queue is full, or the thread's error
   */
  render(request: PdfRequest, caller: PdfCaller): Promise<Uint8Array> {
    return this.#queues[caller].run(() => this.#turns.run(() => this.#render(request)))
  }

  async #render(request: PdfRequest): Promise<Uint8Array> {
    try {
      return await this.#thread.call(request, AbortSignal.timeout(this.#renderMs))
    } catch (error) {
      // The libraries keep state between documents, which a failure may have left inconsistent.
      await this.stop()
      throw error
    }
  }

  /** Ends the thread. The next PDF starts another. */
  stop(): Promise<void> {
    return this.#thread.terminate()
  }
}
