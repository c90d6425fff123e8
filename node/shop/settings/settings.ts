import type { Batch } from '#node/shop/records/batch.ts'
import { settingsKind } from '#node/shop/records/commands.ts'
import type { Codec } from '#node/shop/records/kind.ts'
import type { RecordService } from '#node/shop/records/records.ts'
import { describeChange } from '#util/audit.ts'
import type { Setting, SettingValue } from './setting.ts'

/** A setting's codec, and its value as it was read last. */
type Known<Value> = { readonly codec: Codec<Value>; last: SettingValue<Value>; readonly initial: Value }

function toCodec<Value>(setting: Setting<Value>): Codec<Value> {
  const { name, isAudited = true, secretFields, toAudited } = setting
  const toFields = (value: Value | undefined): unknown =>
    toAudited === undefined ? (value ?? {}) : toAudited(value ?? setting.initial)
  return {
    ...setting,
    kind: settingsKind,
    describe: (before, after) =>
      isAudited ? describeChange('setting', name, [toFields(before), toFields(after)], secretFields) : [],
  }
}

/** Reads the merchant's settings from the local replica, and changes them through the log. */
export function createSettingsService(records: RecordService) {
  const knownSettings = new WeakMap<object, Known<unknown>>()

  function get<Value>(setting: Setting<Value>): Known<Value> {
    let known = knownSettings.get(setting) as Known<Value> | undefined
    if (known === undefined) {
      const { data: initial = setting.initial } = setting.schema.safeParse(setting.initial)
      known = { codec: toCodec(setting), initial, last: { value: initial, revision: 0 } }
      knownSettings.set(setting, known)
    }
    return known
  }

  /** Adds a change of a setting to a batch of `records.write`, and returns the new value. */
  function edit<Value>(batch: Batch, setting: Setting<Value>, change: (newest: Value) => Value): Value {
    const { codec, initial } = get(setting)
    const stored = batch.get(codec, setting.name)
    const current = stored === undefined ? initial : stored
    const next = change(current)
    if (JSON.stringify(next) !== JSON.stringify(current)) batch.set(codec, setting.name, next)
    return next
  }

  return {
    edit,

    /**
     * Returns the local value, which normally lags by under a second. It is the same object until it changes.
     */
    read<Value>(setting: Setting<Value>): SettingValue<Value> {
      const known = get(setting)
      const { value: stored, revision } = records.read(known.codec, setting.name)
      const fallback = revision === 0 ? known.initial : setting.initial
      const value = stored === undefined ? fallback : stored
      if (value !== known.last.value || revision !== known.last.revision) known.last = { value, revision }
      return known.last
    },

    /**
     * Writes a setting if `revision` is current, waits briefly for the local replica, and returns the new
     * revision. Writing the value that the setting already has succeeds with any revision, so retries are safe.
     *
     * @throws SoukError `invalid-request`, `precondition-failed`, `too-large`, `no-primary` or
     * `outcome-unknown`.
     */
    async write<Value>(setting: Setting<Value>, value: NoInfer<Value>, revision: number): Promise<number> {
      const { codec } = get(setting)
      return (await records.write((batch) => batch.set(codec, setting.name, value, revision))).revision
    },

    /**
     * Performs an optimistic read-modify-write, calling `change` again after a conflict, and returns the new
     * value. An unchanged value is also proposed, because the local replica may be stale. Throws like `write`.
     */
    async update<Value>(setting: Setting<Value>, change: (newest: Value) => Value): Promise<Value> {
      return (await records.write((batch) => edit(batch, setting, change))).value
    },

    /**
     * Calls `write` with the local value. If that fails because another writer changed the value first, waits
     * for the newer value and calls `write` again.
     */
    async readModifyWrite<Value, Result>(
      read: () => SettingValue<Value>,
      write: (current: SettingValue<Value>) => Promise<Result>,
    ): Promise<Result> {
      for (let attempt = 1; ; attempt += 1) {
        try {
          return await write(read())
        } catch (error) {
          await records.waitToRetry(error, attempt)
        }
      }
    },

    /** Waits up to two seconds for the local replica to have a committed revision. */
    async waitForRevision(revision: number): Promise<void> {
      await records.waitForRevision(revision)
    },

    /** Calls `listener` after each change to the local replica, whether of a setting or of any other record. */
    onChange(listener: () => void): void {
      records.onChange(listener)
    },
  }
}

/** The service that `createSettingsService` returns. */
export type SettingsService = ReturnType<typeof createSettingsService>
