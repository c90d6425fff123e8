/** Reads this node's copy of what the merchant has set, and changes it through the log. */
import type { Context } from '../cluster/context.ts'
import { Watermark } from '../kit/waits.ts'
import { Fault, isFault } from '../kit/faults.ts'
import type { LogIndex } from '../kit/ids.ts'
import { Signal } from '../kit/signal.ts'
import { NoticeFeed, pageEnd } from '../log/notices.ts'
import type { PeerResponseOf } from '../network/messages.ts'
import { preferencesPerPageMax } from './messages.ts'
import { preferenceLengthMax } from './preference.ts'
import type { Preference, Preferred } from './preference.ts'
import type { PreferenceRows } from './preferences-table.ts'

/** After the answer of the primary, the own copy is waited for. */
const localWaitMs = 2_000
/** Each needs somebody else who was faster. */
const updateAttemptsMax = 8
/** How long the own copy counts as current without a confirmation. Longer than an election or the search for a relay. */
const confirmationLifeMs = 10_000

type Page = PeerResponseOf<'preferences-since'>
type PreferenceContext = Context<{ readonly shop: PreferenceRows }>

export class PreferenceService {
  readonly #context: PreferenceContext
  readonly #changed = new Signal()
  readonly #read = new Map<string, Preferred<unknown>>()
  readonly #newest: Watermark
  readonly #feed: NoticeFeed<Page>
  /** The newest revision according to the primary's last announcement, and the monotonic time of its arrival. */
  #announced: { readonly index: LogIndex; readonly atMs: number }
  /** The arrival of the last announcement that the own copy has caught up with; at first, the start of this node. */
  #confirmedAtMs: number

  constructor(context: PreferenceContext) {
    this.#context = context
    const { stores, consensus, announcer, peers } = context
    this.#confirmedAtMs = context.clock.monotonicMs()
    this.#announced = { index: 0, atMs: this.#confirmedAtMs }
    this.#newest = new Watermark(context.clock, () => stores.shop.preferences.newestIndex())
    this.#feed = new NoticeFeed<Page>(context, {
      title: 'preferences of the merchant',
      watermark: () => this.#watermark(),
      ownPage: (afterIndex) => this.#ownPage(afterIndex),
      ask: (member, afterIndex, options) =>
        peers.ask(member, { kind: 'preferences-since', afterIndex }, options),
      take: async (page) => this.#take(page),
    })
    context.replication.register('settings', this.#feed)
    consensus.applied.on((batch) => {
      if (!batch.some(({ outcome }) => outcome?.preferenceChanged === true)) return
      this.#refresh()
      announcer.soon()
    })
    stores.shop.replaced.on(() => {
      this.#refresh()
      this.#feed.heardOf(0)
    })
    for (const signal of [announcer.heard, announcer.announced])
      signal.on(({ preferencesIndex = 0 }) => {
        this.#announced = { index: preferencesIndex, atMs: context.clock.monotonicMs() }
        this.#confirm()
        this.#feed.heardOf(preferencesIndex)
      })
    peers.answer({ 'preferences-since': async (_from, { afterIndex }) => this.#ownPage(afterIndex) })
  }

  /** This node's copy, which follows within a second. The same object until it changes. */
  read<Value>({ name, schema, initial }: Preference<Value>): Preferred<Value> {
    const known = this.#read.get(name)
    if (known !== undefined) return known as Preferred<Value>
    const row = this.#context.stores.shop.preferences.get(name)
    const parsed = schema.safeParse(row === null ? initial : JSON.parse(row.json))
    if (!parsed.success)
      this.#context.logger.warn({ name }, 'a preference was set by another release of Souk')
    const read = { value: parsed.success ? parsed.data : initial, revision: row?.revision ?? 0 }
    this.#read.set(name, read)
    return read
  }

  /**
   * Resolves with the new revision once this node has it too. Faults `precondition-failed` when `revision` is not the newest one,
   * `too-large`, `no-primary`, `outcome-unknown`, and `conflict` while a member runs an earlier release.
   */
  async write<Value>({ name, schema }: Preference<Value>, value: Value, revision: number): Promise<number> {
    const json = JSON.stringify(schema.parse(value))
    if (json.length > preferenceLengthMax)
      throw new Fault('too-large', `this is larger than ${preferenceLengthMax / 1_000} kB`)
    const { log } = this.#context
    const answer = await log.run(log.freshCommandId(), { kind: 'preference.set', name, revision, json })
    const { revision: next } = answer as { revision: LogIndex }
    this.#feed.heardOf(next)
    await this.#newest.reached(next, localWaitMs)
    return next
  }

  /**
   * Makes the next document of the newest one, whoever else changes it meanwhile: `change` is called again then. Resolves like
   * `write`, with the document. Also asks the log when nothing is to change, so that an old copy at this node misleads nobody.
   */
  async update<Value>(preference: Preference<Value>, change: (newest: Value) => Value): Promise<Value> {
    for (let attempt = 1; ; attempt += 1) {
      const { value, revision } = this.read(preference)
      const next = change(value)
      try {
        await this.write(preference, next, revision)
        return next
      } catch (error) {
        if (!isFault(error) || error.code !== 'precondition-failed' || attempt === updateAttemptsMax)
          throw error
        const newest = Number(error.data['revision'])
        this.#feed.heardOf(newest)
        await this.#newest.reached(newest, localWaitMs)
      }
    }
  }

  /** Returns whether the own copy matched the primary's within the last 10 seconds. Also true for 10 seconds after a start. */
  isCurrent(): boolean {
    return this.#context.clock.monotonicMs() - this.#confirmedAtMs <= confirmationLifeMs
  }

  #confirm(): void {
    const { index, atMs } = this.#announced
    if (this.#context.stores.shop.preferences.newestIndex() >= index) this.#confirmedAtMs = atMs
  }

  /** Calls the listener after each change at this node. */
  onChange(listener: () => void): void {
    this.#changed.on(listener)
  }

  #refresh(): void {
    const { preferences } = this.#context.stores.shop
    for (const [name, { revision }] of this.#read)
      if ((preferences.get(name)?.revision ?? 0) !== revision) this.#read.delete(name)
    this.#confirm()
    this.#newest.moved()
    this.#changed.tell()
  }

  /** Where the log brings them, nothing is missing. */
  #watermark(): LogIndex {
    const { shop } = this.#context.stores
    return shop.feed() === 'log' ? Number.MAX_SAFE_INTEGER : shop.preferences.newestIndex()
  }

  #take({ items }: Page): void {
    const { shop } = this.#context.stores
    shop.transaction(
      ({ preferences }) => {
        // The node may have become a voter meanwhile.
        if (shop.feed() === 'log') return
        for (const item of items) preferences.put(item)
      },
      // The voters have them on disk.
      { isFlushed: false },
    )
    this.#refresh()
  }

  #ownPage(afterIndex: LogIndex): Page {
    const { preferences } = this.#context.stores.shop
    const items = preferences.since(afterIndex, preferencesPerPageMax)
    const throughIndex = pageEnd(preferences.newestIndex(), [
      { rows: items.map(({ revision }) => ({ index: revision })), limit: preferencesPerPageMax },
    ])
    return { items, throughIndex }
  }
}
