/**
 * The rule for every batch that reads stored records, such as an export or a background job: an item that
 * fails is skipped and reported, and the batch goes on. docs/internals/batches.md lists the batches.
 */

import { dayMs, minuteMs } from './durations.ts'
import type { Environment } from './environment.ts'
import { hasErrorCode, isStorageFailure } from './errors.ts'
import { withValues } from './message.ts'
import type { Trouble } from './troubles.ts'
import { truncate } from './unicode.ts'

/** The most failures that a node remembers. It forgets the oldest first. */
const rememberedMax = 1_000
/** How many items the trouble names. The log names all of them. */
const namedMax = 5
/** How long a job waits before it tries a failed item again, and the log before it repeats the error. */
const retryDelayMs = 10 * minuteMs

/** Returns whether an error concerns the node or the cluster, so that any other item would have failed too. */
function isOutage(error: unknown): boolean {
  return (
    isStorageFailure(error) ||
    hasErrorCode(error, 'no-primary', 'outcome-unknown', 'overloaded', 'behind', 'storage-failed')
  )
}

/**
 * The items that have failed on this node. They raise the trouble `item-failed`, until each has succeeded
 * here, or has not failed for a day.
 *
 * An item is identified by its name, such as `INV-000001.pdf` or `orders.csv: S-000001`. The cluster's status
 * shows the name, so the name must not contain personal data or a secret.
 */
export class FailedItems {
  readonly #context: Pick<Environment, 'clock' | 'logger'>
  /** The monotonic time of each item's last failure, oldest first. */
  readonly #failedAtMs = new Map<string, number>()

  constructor(context: Pick<Environment, 'clock' | 'logger'>) {
    this.#context = context
  }

  /**
   * Returns the result of `work`. If `work` throws, reports the item and returns undefined.
   * @throws Like `report`.
   */
  attempt<Result>(item: string, work: () => Result): Result | undefined {
    try {
      const result = work()
      this.clear(item)
      return result
    } catch (error) {
      return this.report(item, error)
    }
  }

  /** Like `attempt`, for asynchronous work. */
  attemptAsync<Result>(item: string, work: () => Promise<Result>): Promise<Result | undefined> {
    return Promise.try(work).then(
      (result) => this.attempt(item, () => result),
      (error: unknown) => this.report(item, error),
    )
  }

  /**
   * Logs and remembers that an item has failed.
   * @throws The error itself if the item is not its cause, such as `no-primary` or a full disk.
   */
  report(item: string, error: unknown): undefined {
    const { clock, logger } = this.#context
    if (isOutage(error)) throw error
    // Log an item that keeps failing only now and then, because some batches run every few seconds.
    // A node that is stopping interrupts its own work, which is no fault of the item.
    if (this.isFailing(item) || clock.isStopped) return
    logger.error(
      { item, reason: (error instanceof Error && error.stack) || String(error) },
      'an item has failed',
    )
    this.clear(item)
    this.#failedAtMs.set(item, clock.monotonicMs())
    if (this.#failedAtMs.size > rememberedMax) this.clear(this.#failedAtMs.keys().next().value!)
  }

  /** Forgets an item's failure, because the item has succeeded. */
  clear(item: string): void {
    this.#failedAtMs.delete(item)
  }

  /** Returns whether an item has failed in the last `withinMs`, and has not succeeded since. */
  isFailing(item: string, withinMs = retryDelayMs): boolean {
    return this.#context.clock.monotonicMs() - (this.#failedAtMs.get(item) ?? -Infinity) < withinMs
  }

  /**
   * Runs the next batch of a background job, and returns whether the job should go on at once. If the batch
   * fails, each of its items is run alone, to find the items that cause the failure.
   *
   * @param listDue Returns the ids that are due, except for the `skipped` ones, which have recently failed.
   * Otherwise the failing items would stay at the head of the list, and could fill every batch.
   * @param run Returns whether it has made progress. It must be safe to repeat.
   * @throws Like `report`.
   */
  async runDue<Id extends string>(
    job: string,
    listDue: (skipped: string[]) => Id[],
    run: (ids: Id[]) => Promise<boolean>,
  ): Promise<boolean> {
    const prefix = `${job}: `
    const failing = this.#list(retryDelayMs).filter((item) => item.startsWith(prefix))
    const ids = listDue(failing.map((item) => item.slice(prefix.length)))
    try {
      const hasProgressed = ids.length > 0 && (await run(ids))
      for (const id of ids) this.clear(prefix + id)
      return hasProgressed
    } catch (error) {
      if (isOutage(error)) throw error
      for (const id of ids) await this.attemptAsync(prefix + id, () => run([id]))
      // Leave the next batch to the job's next poll. If every item fails, this limits the rate of failures.
      return false
    }
  }

  /** Returns the trouble that names the newest failed items of this `node`, if there are any. */
  listTroubles(node: string): Trouble[] {
    const all = this.#list(dayMs)
    if (all.length === 0) return []
    const items = all.slice(-namedMax).map((item) => truncate(item, 150))
    const sentence = withValues('Souk has skipped these items because of an error: {items}.', {
      items: items.join(', ') + (all.length > namedMax ? ', …' : ''),
    })
    const remedy = withValues(
      'Everything else goes on. The log of {node} has the error; report it as a bug.',
      {
        node,
      },
    )
    return [{ kind: 'item-failed', nodes: [], subject: node, sentence, remedy }]
  }

  #list(withinMs: number): string[] {
    return [...this.#failedAtMs.keys()].filter((item) => this.isFailing(item, withinMs))
  }
}
