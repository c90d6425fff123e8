import { once } from 'node:events'
import { Worker } from 'node:worker_threads'
import type { Invoice as Ubl } from '@e-invoice-eu/core'
import { Semaphore } from '../../../../node/util/concurrency.ts'
import { dayMs } from '../../../../node/util/durations.ts'
import { SoukError } from '../../../../node/util/errors.ts'
import type { Sheet } from '../sheet.ts'

/** A logo as SVG, or as RGB pixels of three bytes each. */
export type PdfLogo = { readonly svg: string } | { width: number; height: number; bytes: Uint8Array }

/** All that a PDF is made of. */
export type PdfRequest = {
  readonly sheet: Sheet
  readonly logo: PdfLogo | null
  readonly eInvoice: Ubl | null
  readonly issuedAt: string
  readonly locale: string
  /** PDFKit's name of the paper size. */
  readonly paper: string
  /** Printed if the font lacks a character. */
  readonly unprintableNotice: string
}

/** Who waits for a PDF. */
export type PdfCaller = keyof typeof waitingMax

const waitingMax = { shopper: 8, staff: 64, mail: 64 }
/** Starting the thread costs as much as 50 PDFs, so even a shop with few orders keeps it. */
const defaultTimeouts = { renderMs: 40_000, idleMs: 3 * dayMs }
const heapSizeMbMax = 256

/** Renders PDFs one at a time on a worker thread, which starts with the first, and ends when it is idle or fails. */
export class PdfThread {
  /** Only the first of each queue waits for a turn, so that one caller's backlog delays no other. */
  readonly #queues = { shopper: new Semaphore(1), staff: new Semaphore(1), mail: new Semaphore(1) }
  readonly #turns = new Semaphore(1)
  readonly #timeouts: typeof defaultTimeouts
  #worker: Worker | null = null
  #idleTimer: NodeJS.Timeout | undefined

  constructor(timeouts = defaultTimeouts) {
    this.#timeouts = timeouts
  }

  get isRunning(): boolean {
    return this.#worker !== null
  }

  /** Returns the bytes of a PDF. @throws `overloaded` if the caller's queue is full, or the thread's error */
  async render(request: PdfRequest, caller: PdfCaller): Promise<Uint8Array> {
    const queue = this.#queues[caller]
    if (queue.waitingCount >= waitingMax[caller])
      throw new SoukError(
        'overloaded',
        'too many PDFs are being rendered; try again',
        {},
        { retryAfterSeconds: 2 },
      )
    return await queue.run(() => this.#turns.run(() => this.#post(request)))
  }

  async #post(request: PdfRequest): Promise<Uint8Array> {
    clearTimeout(this.#idleTimer)
    const worker = (this.#worker ??= this.#start())
    try {
      worker.postMessage(request)
      const [bytes] = await once(worker, 'message', {
        signal: AbortSignal.timeout(this.#timeouts.renderMs),
      })
      this.#idleTimer = setTimeout(() => void this.stop(), this.#timeouts.idleMs).unref()
      return bytes as Uint8Array
    } catch (error) {
      await this.stop()
      throw error
    }
  }

  /** Ends the thread. The next PDF starts another. */
  async stop(): Promise<void> {
    const worker = this.#worker
    this.#worker = null
    clearTimeout(this.#idleTimer)
    await worker?.terminate()
  }

  #start(): Worker {
    const resourceLimits = { maxOldGenerationSizeMb: heapSizeMbMax }
    const worker = new Worker(new URL('./worker.ts', import.meta.url), { resourceLimits })
    // An error without a listener would end the process. `render` reports it.
    worker.on('error', () => {})
    worker.unref()
    return worker
  }
}
