import { collectionRecords } from '#node/shop/collections/collection.ts'
import { pageRecords } from '#node/shop/content/content-page.ts'
import type { Batch } from '#node/shop/records/batch.ts'
import type { RecordService } from '#node/shop/records/records.ts'
import type { SettingValue } from '#node/shop/settings/setting.ts'
import type { SettingsService } from '#node/shop/settings/settings.ts'
import { SoukError } from '#util/errors.ts'
import type { FieldError } from '#util/field-errors.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { isSameJson } from '#util/json.ts'
import { withValues } from '#util/message.ts'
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

  /**
   * Returns the brand and its revision. In a shop that used the flag `--theme` of 1.0.0-rc.3, the brand
   * includes what that flag has stored, so that the shop keeps its name, language and logo.
   */
  readBrand(): SettingValue<Brand> {
    const { value: own, revision } = this.#settings.read(brandSetting)
    const value = { ...this.#settings.read(brandDefaultsSetting).value }
    // The directory's logo for dark mode does not belong to a logo that staff have uploaded.
    if (own.logo !== undefined) delete value.darkLogo
    const texts = value.texts && { texts: { ...value.texts, ...own.texts } }
    return { value: { ...value, ...own, ...texts }, revision }
  }

  /**
   * Replaces the whole brand, including the part that `--theme` has stored.
   * @throws like `SettingsService.write`
   */
  async writeBrand(brand: Brand, revision: number): Promise<void> {
    await this.#settings.write(brandSetting, brand, revision)
    if (!isSameJson(this.#settings.read(brandDefaultsSetting).value, {}))
      await this.#settings.update(brandDefaultsSetting, () => ({}))
  }

  /** Returns the brand and the other fields of the published theme, without Souk's defaults. */
  sources(): ThemeSources {
    const { value: fromDirectory } = this.#settings.read(themeDefaultsSetting)
    return [this.readBrand().value, { ...fromDirectory, ...this.#settings.read(themeSetting).value }]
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
