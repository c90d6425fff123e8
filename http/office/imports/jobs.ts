/** The imports of this node, and how any node tells how far one is. */
import { randomUUID } from 'node:crypto'
import type { Replica } from '../../../node/api.ts'
import type { Logger } from '../../../node/kit/clock.ts'
import { Fault, isFault } from '../../../node/kit/faults.ts'
import type { ImportAnswer, ImportJob } from '../../kit/documents.ts'
import { importJobsKept, importsAtOnceMax } from '../../kit/limits.ts'
import { problemFor } from '../../kit/problems.ts'
import { KeptFiles } from './kept.ts'

/** `products` is 0 until the file has been read whole. */
export type Progress = Pick<
  ImportJob,
  'state' | 'read' | 'products' | 'done' | 'created' | 'updated' | 'unchanged' | 'rejectedLines'
>
export type ImportWork = Pick<ImportJob, 'type' | 'dryRun' | 'by'> & {
  readonly run: (told: (progress: Progress) => void) => Promise<ImportAnswer>
  /** Forgets the file. */
  readonly drop: () => Promise<void>
  /** The file of a preview, kept for the import that may follow. */
  readonly kept?: KeptFile
}
/** A file of which there is a preview. */
type KeptFile = { readonly importFor: (by: string) => ImportWork; readonly drop: () => Promise<void> }
type Started = { readonly id: string; readonly ended: Promise<ImportAnswer> }

const notBegun = { read: 0, products: 0, done: 0, created: 0, updated: 0, unchanged: 0, rejectedLines: 0 }
/** How often a node asks about another node's import. */
const lookEveryMs = 1_000

/** For lists: thousands of lines each would be megabytes. */
function withoutDetails(job: ImportJob): ImportJob {
  if (job.answer === null) return job
  const { diff: _diff, ...answer } = job.answer
  return { ...job, answer: { ...answer, rejected: [] } }
}

export class ImportJobs {
  readonly #everywhere: Replica['imports']
  readonly #logger: Logger
  readonly #now: () => number
  /** The newest last. */
  readonly #jobs = new Map<string, ImportJob>()
  readonly #listeners = new Map<string, Set<(job: ImportJob) => void>>()
  readonly #files = new KeptFiles<KeptFile>()
  #running = 0

  constructor(everywhere: Replica['imports'], logger: Logger, now: () => number) {
    this.#everywhere = everywhere
    this.#logger = logger
    this.#now = now
    everywhere.tell((id) => {
      if (id === null) return [...this.#jobs.values()].map(withoutDetails)
      const job = this.#jobs.get(id)
      return job === undefined ? [] : [job]
    }, this.#importOwn.bind(this))
  }

  /** Imports what a preview has shown, at the node that has its file. Fault `not-found` when none has it any more. */
  async importKept(preview: string, by: string): Promise<string> {
    const id = await this.#everywhere.importKept(preview, by)
    if (id === null) throw new Fault('not-found', 'the file is no longer here')
    return id
  }

  /** The new import; also for a request that is repeated. */
  async #importOwn(preview: string, by: string): Promise<string | null> {
    const before = this.#jobs.get(preview)?.importedAs
    if (before !== undefined) return before
    const file = this.#files.take(preview)
    if (file === null) return null
    try {
      const { id } = await this.start(() => Promise.resolve(file.importFor(by)))
      if (this.#jobs.has(preview)) this.#change(preview, { importedAs: id })
      return id
    } catch (error) {
      this.#files.keep(preview, file)
      throw error
    }
  }

  async stop(): Promise<void> {
    await this.#files.stop()
  }

  /** Fault `not-found` for one that was long ago, or whose node is dead. */
  async get(id: string): Promise<ImportJob> {
    const [job] = await this.#find(id)
    if (job !== undefined) return job
    throw new Fault('not-found', 'no server knows this import')
  }

  async newestFirst(): Promise<ImportJob[]> {
    return (await this.#find(null)).toSorted((a, b) => Date.parse(b.startedAt) - Date.parse(a.startedAt))
  }

  async #find(id: string | null): Promise<ImportJob[]> {
    return (await this.#everywhere.find(id)) as ImportJob[]
  }

  /** Calls the listener with each change that this node hears of. Returns how to stop that. */
  follow(id: string, listener: (job: ImportJob) => void): () => void {
    if (this.#jobs.has(id)) return this.#onChange(id, listener)
    let told = ''
    const look = async (): Promise<void> => {
      const [job] = await this.#find(id)
      const text = JSON.stringify(job)
      if (job === undefined || text === told) return
      told = text
      if (job.endedAt !== null) clearInterval(timer)
      listener(job)
    }
    const timer = setInterval(() => {
      look().catch((error: unknown) => {
        // The node that runs the import may be busy or gone. The next look asks again.
        if (!isFault(error)) throw error
      })
    }, lookEveryMs).unref()
    return () => clearInterval(timer)
  }

  #onChange(id: string, listener: (job: ImportJob) => void): () => void {
    const listeners = this.#listeners.get(id) ?? new Set()
    this.#listeners.set(id, listeners.add(listener))
    return () => {
      listeners.delete(listener)
      if (listeners.size === 0) this.#listeners.delete(id)
    }
  }

  /** Resolves when the file was received; `ended` when it was imported. Fault `overloaded` when others run. */
  async start(receive: () => Promise<ImportWork>): Promise<Started> {
    if (this.#running >= importsAtOnceMax) throw new Fault('overloaded', 'other imports are running')
    this.#running += 1
    try {
      const { run, drop, kept, ...about } = await receive()
      const id = randomUUID()
      const startedAt = new Date(this.#now()).toISOString()
      const job = { id, state: 'reading', ...notBegun, ...about, startedAt } as const
      this.#set({ ...job, endedAt: null, answer: null, problem: null })
      const ended = this.#runAndLeave(id, run, { drop, kept })
      // The job keeps the failure for those who don't wait.
      ended.catch(() => undefined)
      return { id, ended }
    } catch (error) {
      this.#running -= 1
      throw error
    }
  }

  /** Afterwards the file is kept or dropped. One that can’t be read has no preview. */
  async #runAndLeave(
    id: string,
    run: ImportWork['run'],
    { drop, kept }: { readonly drop: ImportWork['drop']; readonly kept: KeptFile | undefined },
  ): Promise<ImportAnswer> {
    try {
      return await this.#run(id, run)
    } finally {
      if (kept !== undefined && this.#jobs.get(id)?.state === 'done') this.#files.keep(id, kept)
      else await drop()
    }
  }

  async #run(id: string, run: ImportWork['run']): Promise<ImportAnswer> {
    const end = (change: Partial<ImportJob>): void =>
      this.#change(id, { ...change, endedAt: new Date(this.#now()).toISOString() })
    try {
      const answer = await run((progress) => this.#change(id, progress))
      end({ state: 'done', answer })
      return answer
    } catch (error) {
      end({ state: 'failed', problem: problemFor(this.#logger, error, { import: id }).body })
      throw error
    } finally {
      this.#running -= 1
    }
  }

  #change(id: string, change: Partial<ImportJob>): void {
    this.#set({ ...(this.#jobs.get(id) as ImportJob), ...change })
  }

  #set(job: ImportJob): void {
    this.#jobs.set(job.id, job)
    const finished = [...this.#jobs.values()].filter(({ endedAt }) => endedAt !== null)
    for (const { id } of finished.slice(0, Math.max(0, this.#jobs.size - importJobsKept)))
      this.#jobs.delete(id)
    for (const listener of this.#listeners.get(job.id) ?? []) listener(job)
  }
}
