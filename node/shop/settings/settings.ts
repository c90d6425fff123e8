import type { ChangePuller } from '../../core/log/change-puller.ts'
import type { Core } from '../../core/wiring.ts'
import { Emitter } from '../../util/emitter.ts'
import { isSoukError } from '../../util/errors.ts'
import { requireValid, toFieldErrors } from '../../util/field-errors.ts'
import type { LogIndex } from '../../util/ids.ts'
import { trackReads } from '../../util/read-set.ts'
import { Watermark } from '../../util/timing.ts'
import { setSetting } from './commands.ts'
import { settingChanges } from './messages.ts'
import { parseReadable } from '../records/readable.ts'
import { requireFits, type Rename, type Setting, type SettingValue } from './setting.ts'
import type { SettingRows } from './settings-table.ts'

/** How long to wait for a committed change to reach the local replica. */
const localWaitMs = 2_000
/** The most attempts at a read-modify-write of a setting. An attempt is retried if another writer came first. */
const updateAttemptsMax = 8
/**
 * How long this node trusts its settings after they last matched the primary's. After that, it rejects all API keys. The
 * period outlasts an election, and rerouting around a failed link.
 */
const confirmationTtlMs = 10_000

/** Reads the merchant's settings from the local replica, and changes them through the log. */
export class SettingsService {
  readonly #context: Core<SettingRows>
  readonly #changed = new Emitter()
  readonly #cache = new Map<string, SettingValue<unknown>>()
  /** How often `#cache` was compared with the local replica. */
  #refreshCount = 0
  readonly #readTracked = trackReads({
    version: () => this.#refreshCount,
    read: (setting: Setting<unknown>) => this.#read(setting),
    fingerprint: ({ revision }) => revision,
  })
  readonly #newest: Watermark
  readonly #puller: ChangePuller
  /** The newest settings revision that the primary has announced, and when that arrived (monotonic time). */
  #announced: { readonly index: LogIndex; readonly atMs: number }
  /** When the primary last announced a settings revision that this node now has. Initially the node's start time. */
  #confirmedAtMs: number

  constructor(context: Core<SettingRows>) {
    this.#context = context
    const { stores, announcer, changes } = context
    this.#confirmedAtMs = context.clock.monotonicMs()
    this.#announced = { index: 0, atMs: this.#confirmedAtMs }
    this.#newest = new Watermark(context.clock, () => stores.shop.settings.newestIndex())
    this.#puller = changes.replicate(settingChanges, stores.shop.settings, () => this.#refresh())
    for (const emitter of [announcer.received, announcer.announced])
      emitter.on((message) => {
        const index = settingChanges.announcement.read(message)[settingChanges.field] ?? 0
        this.#announced = { index, atMs: context.clock.monotonicMs() }
        this.#confirm()
      })
  }

  /** Returns the local value, which normally lags by under a second. It is the same object until the setting changes. */
  read<Value>(setting: Setting<Value>): SettingValue<Value> {
    return this.#readTracked(setting) as SettingValue<Value>
  }

  #read({ name, schema, initial, isDivisible = false }: Setting<unknown>): SettingValue<unknown> {
    const known = this.#cache.get(name)
    if (known !== undefined) return known
    const { shop, logger } = this.#context
    const row = shop.settings.get(name)
    const stored: unknown = row === null ? initial : JSON.parse(row.json)
    const parsed = schema.safeParse(stored)
    const readable = !parsed.success && isDivisible ? parseReadable(schema, stored) : undefined
    if (!parsed.success)
      logger.warn(
        { name },
        `a setting written by another release is invalid here; using ${readable ? 'its valid parts' : 'its default'}`,
      )
    const read = { value: parsed.success ? parsed.data : (readable ?? initial), revision: row?.revision ?? 0 }
    this.#cache.set(name, read)
    return read
  }

  /**
   * Writes a setting if `revision` is current, waits briefly for the local replica, and returns the new revision. The old
   * handles in `renames` get redirects.
   * @throws SoukError `invalid-request`, `precondition-failed`, `too-large`, `no-primary` or `outcome-unknown`.
   */
  async write<Value>(
    setting: Setting<Value>,
    value: NoInfer<Value>,
    revision: number,
    renames: Rename[] = [],
  ): Promise<number> {
    const { name, schema } = setting
    const { data, error } = schema.safeParse(value)
    requireValid(toFieldErrors(error))
    const json = JSON.stringify(data)
    requireFits(setting, json)
    const { revision: next } = await this.#context.log.submit(setSetting, {
      name,
      revision,
      json,
      ...(renames.length > 0 && { renames }),
    })
    await this.waitForRevision(next)
    return next
  }

  /** Returns the revision of the latest change that the local replica has. */
  newestRevision(): LogIndex {
    return this.#context.stores.shop.settings.newestIndex()
  }

  /** Waits up to two seconds for the local replica to have a committed revision. */
  async waitForRevision(revision: LogIndex): Promise<void> {
    this.#puller.pullThrough(revision)
    await this.#newest.reached(revision, localWaitMs)
  }

  /**
   * Performs an optimistic read-modify-write, calling `change` again after a conflict, and returns the new value. An
   * unchanged value is also proposed, because the local replica may be stale. Throws like `write`.
   */
  async update<Value>(setting: Setting<Value>, change: (newest: Value) => Value): Promise<Value> {
    return await this.readModifyWrite(
      () => this.read(setting),
      async ({ value, revision }) => {
        const next = change(value)
        await this.write(setting, next, revision)
        return next
      },
    )
  }

  /** Calls `write` with the local value, and again with a newer one while it fails on another writer's revision. */
  async readModifyWrite<Value, Result>(
    read: () => SettingValue<Value>,
    write: (current: SettingValue<Value>) => Promise<Result>,
  ): Promise<Result> {
    for (let attempt = 1; ; attempt += 1) {
      try {
        return await write(read())
      } catch (error) {
        const revision = isSoukError(error) && error.code === 'precondition-failed' && error.data['revision']
        if (typeof revision !== 'number' || attempt === updateAttemptsMax) throw error
        await this.waitForRevision(revision)
      }
    }
  }

  /** Returns true if the local replica matched the primary's in the last 10 seconds, or the node started that recently. */
  isCurrent(): boolean {
    return this.#context.clock.monotonicMs() - this.#confirmedAtMs <= confirmationTtlMs
  }

  #confirm(): void {
    const { index, atMs } = this.#announced
    if (this.#context.stores.shop.settings.newestIndex() >= index) this.#confirmedAtMs = atMs
  }

  /** Calls `listener` after each change to the local replica. */
  onChange(listener: () => void): void {
    this.#changed.on(listener)
  }

  #refresh(): void {
    const { settings } = this.#context.stores.shop
    for (const [name, { revision }] of this.#cache)
      if ((settings.get(name)?.revision ?? 0) !== revision) this.#cache.delete(name)
    this.#refreshCount += 1
    this.#confirm()
    this.#newest.notify()
    this.#changed.emit()
  }
}
