/** Brings decisions of the log to members that don't apply it, or were away. Each asks for everything after its watermark. */
import type { Environment } from '../kit/environment.ts'
import { isFault } from '../kit/faults.ts'
import { Lag } from '../kit/lag.ts'
import { nextTurn } from '../kit/waits.ts'
import type { LogIndex, MemberId } from '../kit/ids.ts'
import type { CancelTimer } from '../kit/clock.ts'
import type { LogClient } from './client.ts'

const pullTimeoutMs = 2_000
/** The wait after a pull that nobody could answer. */
const againDelayMs = 1_000

/** `throughIndex`: nothing that was decided up to it is missing. */
type NoticePage = { readonly throughIndex: LogIndex }

type NoticeContext = Environment & {
  readonly log: Pick<LogClient, 'primary'>
  readonly members: { list(): readonly { readonly id: MemberId; readonly eligible: boolean }[] }
  readonly presence: { alive(member: MemberId): boolean }
}

interface Notices<Page extends NoticePage> {
  /** For log lines. */
  readonly title: string
  watermark(): LogIndex
  /** From the own rows, as far as they go. */
  ownPage(afterIndex: LogIndex): Page
  ask(member: MemberId, afterIndex: LogIndex, options: { timeoutMs: number; lane: 'bulk' }): Promise<Page>
  /** Resolves when the page and the watermark are on this disk. */
  take(page: Page): Promise<void>
}

/** Where a page ends: rows are in log order, and a full list ends at its last row, any other at the newest decision. */
export function pageEnd(
  newest: LogIndex,
  lists: readonly { readonly rows: readonly { readonly index: LogIndex }[]; readonly limit: number }[],
): LogIndex {
  return Math.min(
    ...lists.map(({ rows, limit }) => (rows.length >= limit ? (rows.at(-1)?.index ?? newest) : newest)),
  )
}

export class NoticeFeed<Page extends NoticePage> {
  readonly #context: NoticeContext
  readonly #notices: Notices<Page>
  readonly #lag: Lag
  #target: LogIndex = 0
  #isPulling = false
  #cancel: CancelTimer = () => undefined

  constructor(context: NoticeContext, notices: Notices<Page>) {
    this.#context = context
    this.#notices = notices
    this.#lag = new Lag(context.clock)
  }

  /** Returns how many log entries this node is behind, for `cluster/replication.ts`. */
  backlog(): { pending: number; isBehind: boolean } {
    return this.#lag.measure(this.#notices.watermark(), this.#target)
  }

  /** Something was decided that is not known here yet. */
  isBehind(): boolean {
    return this.#notices.watermark() < this.#target
  }

  /** Something was decided through `index`, as far as anybody knows. */
  heardOf(index: LogIndex): void {
    this.#target = Math.max(this.#target, index)
    if (this.#isPulling || this.#target <= this.#notices.watermark()) return
    this.#isPulling = true
    this.#cancel()
    this.#pull().then(
      (isDone) => {
        this.#isPulling = false
        if (!isDone) this.#againLater()
        // More may have been decided meanwhile.
        else this.#context.clock.defer(() => this.heardOf(0))
      },
      (error: unknown) => {
        this.#isPulling = false
        const { title } = this.#notices
        this.#context.logger.warn(
          { reason: String(error) },
          `${title} could not be stored; this node tries again soon`,
        )
        this.#againLater()
      },
    )
  }

  #againLater(): void {
    this.#cancel = this.#context.clock.timer(againDelayMs, () => this.heardOf(0))
  }

  /** False when nobody could bring this node to the target. */
  async #pull(): Promise<boolean> {
    while (!this.#context.clock.isStopped && this.#notices.watermark() < this.#target) {
      const page = await this.#page(this.#notices.watermark())
      if (page === null) return false
      if (!this.#context.clock.isStopped) await this.#notices.take(page)
      // Reading a page from the own rows and storing it may both be synchronous.
      if (this.isBehind()) await nextTurn(this.#context.clock)
    }
    return true
  }

  /** From the own store if it is far enough, else from the primary, else from any member that has more. */
  async #page(afterIndex: LogIndex): Promise<Page | null> {
    const own = this.#notices.ownPage(afterIndex)
    if (own.throughIndex > afterIndex) return own
    for (const member of this.#sources()) {
      try {
        const page = await this.#notices.ask(member, afterIndex, { timeoutMs: pullTimeoutMs, lane: 'bulk' })
        if (page.throughIndex > afterIndex) return page
      } catch (error) {
        if (!isFault(error)) throw error
        this.#context.counters.add('peer_requests_failed_total')
        const { title } = this.#notices
        this.#context.logger.debug({ member, code: error.code }, `a peer gave no ${title}`)
      }
    }
    return null
  }

  /** The primary, then the others in turn, so that load spreads and no dead one is asked for ever. */
  #sources(): MemberId[] {
    const { log, members, presence, selfId, random } = this.#context
    const primary = log.primary()?.id
    const others = members
      .list()
      .filter(({ id, eligible }) => eligible && id !== selfId && id !== primary && presence.alive(id))
      .map(({ id }) => id)
    const first = Math.floor(random.next() * Math.max(1, others.length))
    const turned = [...others.slice(first), ...others.slice(0, first)]
    return primary === undefined || primary === selfId ? turned : [primary, ...turned]
  }
}
