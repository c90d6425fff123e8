import { SoukError } from '../../util/errors.ts'
import type { FieldError } from '../../util/field-errors.ts'
import { omitUndefined } from '../../util/id-schemas.ts'
import { isSameJson } from '../../util/json.ts'
import { withValues } from '../../util/message.ts'
import { collectionRecords } from '../collections/collection.ts'
import { pageRecords } from '../content/content-page.ts'
import type { Batch } from '../records/batch.ts'
import type { RecordService } from '../records/records.ts'
import type { Setting } from '../settings/setting.ts'
import type { SettingsService } from '../settings/settings.ts'
import { followCollection, followPage } from './handles.ts'
import type { Brand } from './schema/brand.ts'
import { listChangedPaymentTexts } from './schema/payment-texts.ts'
import {
  applyFields,
  checkTheme,
  resolveTheme,
  splitFields,
  type Theme,
  type ThemeField,
  type ThemeFields,
  type ThemeSources,
} from './schema/theme.ts'
import {
  brandDefaultsSetting,
  brandSetting,
  draftSetting,
  themeDefaultsSetting,
  themeSetting,
} from './settings.ts'

/** What the caller knows about a change: who makes it, and which texts the storefront has. */
export type ThemeEditor = {
  readonly mayChange: (field: ThemeField) => boolean
  /** Gets the keys of the payment texts that would change, if any do. It throws to refuse that. */
  readonly allowPaymentTexts: (keys: readonly string[]) => void
  readonly listTextErrors: (texts: Brand['texts']) => FieldError[]
}

function filterFields(
  fields: ThemeFields,
  keeps: (name: ThemeField, value: unknown) => boolean,
): ThemeFields {
  const entries = Object.entries(omitUndefined(fields))
  return Object.fromEntries(entries.filter(([name, value]) => keeps(name as ThemeField, value)))
}

function checkChanges(editor: ThemeEditor, theme: Theme, changes: ThemeFields): ThemeFields {
  const keys = listChangedPaymentTexts(theme.texts, changes.texts ?? theme.texts)
  if (keys.length > 0) editor.allowPaymentTexts(keys)
  return checkTheme(theme, changes, editor.listTextErrors(changes.texts))
}

function dropUnchanged(theme: Theme, fields: ThemeFields): ThemeFields {
  return filterFields(fields, (name, value) => !isSameJson(value, theme[name]))
}

/**
 * The published theme and its draft, which holds only the fields that differ. Each change is one log entry,
 * and also throws like `RecordService.write`.
 */
export class ThemeService {
  readonly #records: RecordService
  readonly #settings: SettingsService

  constructor(records: RecordService, settings: SettingsService) {
    this.#records = records
    this.#settings = settings
    for (const [kind, follow] of [
      [collectionRecords, followCollection],
      [pageRecords, followPage],
    ] as const)
      records.follow(kind, (batch, from, to) => {
        for (const setting of [themeSetting, draftSetting])
          settings.edit(batch, setting, (fields) => follow(fields, from, to))
      })
  }

  /** Returns the settings that make up the published look. Each is the same object until it changes. */
  sources(): ThemeSources {
    const read = <Value>(setting: Setting<Value>): Value => this.#settings.read(setting).value
    return [read(brandDefaultsSetting), read(brandSetting), read(themeDefaultsSetting), read(themeSetting)]
  }

  /** Returns the unpublished changes, the theme with them, and the revision to publish or discard. */
  readDraft() {
    const { value, revision } = this.#settings.read(draftSetting)
    const published = this.#published()
    const changes = dropUnchanged(published, value)
    return { changes, theme: applyFields(published, changes), revision }
  }

  /**
   * Adds to the draft what `change` returns for the current draft theme. It may be called again after a
   * conflict.
   * @throws `forbidden`, `invalid-request`, and the errors of `change`
   */
  async editDraft(editor: ThemeEditor, change: (theme: Theme) => ThemeFields): Promise<void> {
    await this.#settings.update(draftSetting, (draft) => {
      const published = this.#published()
      const theme = applyFields(published, draft)
      const changes = change(theme)
      const forbidden = Object.keys(
        filterFields(dropUnchanged(theme, changes), (name) => !editor.mayChange(name)),
      )
      if (forbidden.length > 0)
        throw new SoukError(
          'forbidden',
          withValues('only an owner or a manager may change {fields}', { fields: forbidden }),
        )
      const checked = checkChanges(editor, theme, changes)
      return dropUnchanged(published, { ...draft, ...checked })
    })
  }

  /**
   * Shows shoppers the changes that `editor` may make. A null `revision` accepts any draft.
   * @throws `precondition-failed`, `forbidden`, `invalid-request`
   */
  async publishDraft(editor: ThemeEditor, revision: number | null): Promise<void> {
    await this.#records.write((batch) => {
      const changes = this.#takeChanges(batch, editor, revision)
      const checked = checkChanges(editor, this.#published(), changes)
      const [ofBrand, others] = splitFields(checked)
      this.#settings.edit(batch, brandSetting, (brand) => ({ ...brand, ...ofBrand }))
      this.#settings.edit(batch, themeSetting, (theme) => ({ ...theme, ...others }))
    })
  }

  /**
   * Drops the changes that `editor` may make.
   * @throws `precondition-failed`
   */
  async discardDraft(editor: ThemeEditor, revision: number | null): Promise<void> {
    await this.#records.write((batch) => this.#takeChanges(batch, editor, revision))
  }

  /**
   * Stores what the `--theme` directory sets. Returns false, without a log entry, if this node has just that.
   */
  async setDefaults(brand: Brand, theme: ThemeFields): Promise<boolean> {
    const [oldBrand, , oldTheme] = this.sources()
    if (isSameJson([oldBrand, oldTheme], [brand, theme])) return false
    await this.#records.write((batch) => {
      this.#settings.edit(batch, brandDefaultsSetting, () => brand)
      this.#settings.edit(batch, themeDefaultsSetting, () => theme)
    })
    return true
  }

  #published(): Theme {
    return resolveTheme(this.sources()).theme
  }

  /** Removes from the draft the changes that `editor` may make, and returns them. */
  #takeChanges(batch: Batch, { mayChange }: ThemeEditor, revision: number | null): ThemeFields {
    const draft = this.#settings.read(draftSetting)
    const own = filterFields(draft.value, mayChange)
    // Without changes it is a retry, or somebody else was faster.
    if (revision !== null && revision !== draft.revision && Object.keys(own).length > 0)
      throw new SoukError('precondition-failed', 'the draft has changed since you saw it')
    this.#settings.edit(batch, draftSetting, (fields) => filterFields(fields, (name) => !mayChange(name)))
    return own
  }
}
