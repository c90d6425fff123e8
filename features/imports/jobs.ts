import { randomUUID } from 'node:crypto'
import { EventEmitter } from 'node:events'
import { roles, type Role, type Staff } from '#http/core/auth/roles.ts'
import { defineService, type Services } from '#http/core/context.ts'
import { toProblemOrInternal } from '#http/core/routes/problems.ts'
import type { NodeApi } from '#node/api.ts'
import type { Logger } from '#util/clock.ts'
import { descending } from '#util/comparators.ts'
import { ignoreExpected, SoukError, requireFound } from '#util/errors.ts'
import { initialCounts } from './batches.ts'
import { createPreviewFiles } from './preview-files.ts'
import { columnChoiceSchema, type ColumnChoice, type ImportReport, type ImportJob } from './schemas.ts'

/**
 * The most concurrent imports per node. All imports write to the same Raft log, so more would not be faster.
 */
const concurrentImportsMax = 2
/** How many import jobs a node retains, with their results. */
const retainedImportJobsMax = 20

/** The progress counters of an import. `products` is 0 until the whole file has been read. */
type Progress = Pick<ImportJob, 'state' | 'kind' | 'read' | 'products' | 'columns'> & typeof initialCounts
/**
 * The staff member who imports a file. The permissions of `role` are checked once the file's kind is known.
 */
export type Importer = { readonly by: string; readonly role: Role }
/** An uploaded file that is ready to be imported. */
export type ImportTask = Pick<ImportJob, 'type' | 'dryRun' | 'by'> & {
  readonly run: (onProgress: (progress: Partial<Progress>) => void) => Promise<ImportReport>
  /** Deletes the spooled file. */
  readonly drop: () => Promise<void>
  /**
   * Creates the follow-up task for the same file: the real import, or another preview if `choice` is given.
   * Set only for a dry run whose file is retained.
   */
  readonly next?: (importer: Importer, choice?: ColumnChoice) => ImportTask
}
/** The retained file of a dry run. */
type PreviewFile = Required<Pick<ImportTask, 'next' | 'drop'>>

type PreviewRequest = Parameters<NodeApi['imports']['importPreviewed']>[1]
type Started = { readonly id: string; readonly ended: Promise<ImportReport> }

const initialProgress: Progress = { state: 'reading', read: 0, products: 0, ...initialCounts }
/** How often to poll an import that runs on another node. */
const pollIntervalMs = 1_000

/** Strips the lists from a job's result, which would make a list of jobs megabytes long. */
function withoutDetails({ columns: _map, ...job }: ImportJob): ImportJob {
  if (job.answer === null) return job
  const {
    diff: _diff,
    warnings: _warnings,
    questions: _questions,
    ignoredColumns: _columns,
    ignoredValues: _values,
    ignoredDetails: _details,
    ...answer
  } = job.answer
  return { ...job, answer: { ...answer, rejected: [] } }
}

/** Runs this node's imports and looks up the imports of all nodes. Jobs are held in memory only. */
class ImportJobs {
  readonly #clusterImports: NodeApi['imports']
  readonly #logger: Logger
  readonly #now: () => number
  /** This node's import jobs by id, oldest first. */
  readonly #jobs = new Map<string, ImportJob>()
  /**
   * Emits an event named after a job's id whenever that job changes. It needs no listener limit, because the
   * number of event streams is already limited.
   */
  readonly #changes = new EventEmitter().setMaxListeners(0)
  readonly #files = createPreviewFiles<PreviewFile>()
  #running = 0

  constructor({ node, logger, now }: Services) {
    this.#clusterImports = node.imports
    this.#logger = logger
    this.#now = now
    node.imports.register((id) => {
      if (id === null) return [...this.#jobs.values()].map(withoutDetails)
      const job = this.#jobs.get(id)
      return job === undefined ? [] : [job]
    }, this.#importLocalPreview.bind(this))
  }

  /**
   * Imports a previewed file on the node that stores the file, and returns the new job's id. If `choice` (a
   * different file kind or column mapping) is given, the new job is another preview instead of a real import.
   * @throws `not-found` if no node has the file anymore
   */
  async importPreviewed(preview: string, { name: by, role }: Staff, choice?: ColumnChoice): Promise<string> {
    return requireFound(
      await this.#clusterImports.importPreviewed(preview, { by, role, ...(choice && { choice }) }),
      'the previewed file has expired',
    )
  }

  /**
   * Imports the file that this node retained from a dry run, and returns the new job's id. A retry returns
   * the same id. Returns null if this node does not hold the file.
   */
  async #importLocalPreview(preview: string, request: PreviewRequest): Promise<string | null> {
    const role = roles.find((known) => known === request.role) ?? 'reader'
    const choice = request.choice && columnChoiceSchema.parse(request.choice)
    const { importedAs, previewedAs, state } = this.#jobs.get(preview) ?? {}
    if (importedAs !== undefined) return importedAs
    // If this preview was already replaced by a newer preview of the same file, pass the request on to the
    // newer preview, which now owns the file. Staff can submit an outdated preview by double-clicking or by
    // using the browser's Back button.
    if (choice !== undefined && previewedAs !== undefined)
      return (await this.#importLocalPreview(previewedAs, request)) ?? previewedAs
    const file = choice === undefined && state === 'failed' ? null : this.#files.take(preview)
    if (!file) return null
    try {
      const { id } = await this.start(() => Promise.resolve(file.next({ by: request.by, role }, choice)))
      if (this.#jobs.has(preview)) this.#change(preview, choice ? { previewedAs: id } : { importedAs: id })
      return id
    } catch (error) {
      this.#files.add(preview, file)
      throw error
    }
  }

  async stop(): Promise<void> {
    await this.#files.stop()
  }

  /**
   * Returns a job from any node.
   * @throws `not-found` if the job has been evicted or its node is down
   */
  async get(id: string): Promise<ImportJob> {
    const [job] = await this.#find(id)
    return requireFound(job, 'there is no such import')
  }

  async newestFirst(): Promise<ImportJob[]> {
    return (await this.#find(null)).toSorted(descending(({ startedAt }) => Date.parse(startedAt)))
  }

  async #find(id: string | null): Promise<ImportJob[]> {
    return (await this.#clusterImports.find(id)) as ImportJob[]
  }

  /**
   * Calls `listener` when the job changes, polling if it runs on another node. Returns the unsubscribe
   * function.
   */
  subscribe(id: string, listener: (job: ImportJob) => void): () => void {
    if (this.#jobs.has(id)) {
      this.#changes.on(id, listener)
      return () => this.#changes.off(id, listener)
    }
    let lastText = ''
    const poll = async (): Promise<void> => {
      const [job] = await this.#find(id)
      const text = JSON.stringify(job)
      if (job === undefined || text === lastText) return
      lastText = text
      if (job.endedAt !== null) clearInterval(timer)
      listener(job)
    }
    const timer = setInterval(() => {
      // Ignore a SoukError: the node that runs the import may be busy or down, and the next poll tries again.
      poll().catch(ignoreExpected)
    }, pollIntervalMs).unref()
    return () => clearInterval(timer)
  }

  /**
   * Starts an import. Resolves once the upload is received; `ended` settles when the import finishes.
   * @throws `overloaded` if too many imports are running
   */
  async start(receive: () => Promise<ImportTask>): Promise<Started> {
    if (this.#running >= concurrentImportsMax)
      throw new SoukError('overloaded', 'too many imports are running')
    this.#running += 1
    try {
      const task = await receive()
      const { type, dryRun, by } = task
      const id = randomUUID()
      const startedAt = new Date(this.#now()).toISOString()
      const job = { id, ...initialProgress, type, dryRun, by, startedAt }
      this.#change(id, { ...job, endedAt: null, answer: null, problem: null })
      const ended = this.#run(id, task)
      // Avoids an unhandled rejection. The job records the error for clients that poll.
      ended.catch(() => undefined)
      return { id, ended }
    } catch (error) {
      this.#running -= 1
      throw error
    }
  }

  /** Runs the job, then deletes its file, unless it is a preview that staff can confirm or correct. */
  async #run(id: string, { run, drop, next }: ImportTask): Promise<ImportReport> {
    const end = (change: Partial<ImportJob>): void =>
      this.#change(id, { ...change, endedAt: new Date(this.#now()).toISOString() })
    try {
      const result = await run((progress) => this.#change(id, progress))
      const report = { ...result, ...(next && { preview: id }) }
      end({ state: 'done', answer: report })
      return report
    } catch (error) {
      const { message, body } = toProblemOrInternal(this.#logger, error, { import: id })
      end({ state: 'failed', problem: { message, body } })
      throw error
    } finally {
      this.#running -= 1
      const { state, columns } = this.#jobs.get(id) ?? {}
      if (next !== undefined && (state === 'done' || columns !== undefined))
        this.#files.add(id, { next, drop })
      else await drop()
    }
  }

  #change(id: string, change: Partial<ImportJob>): void {
    const job = { ...this.#jobs.get(id), ...change } as ImportJob
    this.#jobs.set(id, job)
    const finished = [...this.#jobs.values()].filter(({ endedAt }) => endedAt !== null)
    for (const old of finished.slice(0, Math.max(0, this.#jobs.size - retainedImportJobsMax)))
      this.#jobs.delete(old.id)
    this.#changes.emit(id, job)
  }
}

/** Returns the node's import jobs. */
export const getImportJobs = defineService((shop) => new ImportJobs(shop))
