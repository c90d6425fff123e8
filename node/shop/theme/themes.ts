import type { Batch } from '#node/shop/records/batch.ts'
import type { RecordService } from '#node/shop/records/records.ts'
import type { SettingValue } from '#node/shop/settings/setting.ts'
import type { SettingsService } from '#node/shop/settings/settings.ts'
import { SoukError, forbidden } from '#util/errors.ts'
import type { FieldError } from '#util/field-errors.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { isSameJson } from '#util/json.ts'
import { withValues } from '#util/message.ts'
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

/**
 * What the caller of a theme change provides: which fields the staff member may change, and how to validate
 * overrides of the storefront's texts.
 */
export type ThemeEditor = {
  readonly mayChange: (field: ThemeField) => boolean
  /**
   * Called with the keys of the payment instructions that would change, if there are any. It throws to refuse
   * the change.
   */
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
 * Manages the published theme and its draft. The draft holds only the fields that differ from the published
 * theme. Each change is one log entry, and can also throw the errors of `RecordService.write`.
 */
export function createThemeService(records: RecordService, settings: SettingsService) {
  /**
   * Returns the brand (name, logo, colors and so on) and its revision. The values of `brandDefaultsSetting`
   * are included as defaults, so that an upgraded shop keeps its name, language and logo.
   */
  function readBrand(): SettingValue<Brand> {
    const { value: own, revision } = settings.read(brandSetting)
    const value = { ...settings.read(brandDefaultsSetting).value }
    // If staff have uploaded their own logo, drop the dark-mode logo that `--theme` stored, because it
    // belongs to the old logo.
    if (own.logo !== undefined) delete value.darkLogo
    const texts = value.texts && { texts: { ...value.texts, ...own.texts } }
    return { value: { ...value, ...own, ...texts }, revision }
  }

  /** Returns the brand and the other fields of the published theme, without Souk's defaults. */
  function sources(): ThemeSources {
    const { value: fromDirectory } = settings.read(themeDefaultsSetting)
    return [readBrand().value, { ...fromDirectory, ...settings.read(themeSetting).value }]
  }

  function readPublished(): Theme {
    return resolveTheme(sources()).theme
  }

  return {
    sources,
    readBrand,

    /**
     * Replaces the whole brand, and clears the defaults that the former flag `--theme` stored.
     * @throws like `SettingsService.write`
     */
    async writeBrand(brand: Brand, revision: number): Promise<void> {
      await settings.write(brandSetting, brand, revision)
      if (!isSameJson(settings.read(brandDefaultsSetting).value, {}))
        await settings.update(brandDefaultsSetting, () => ({}))
    },

    /**
     * Returns the unpublished changes, the theme with those changes applied, and the draft's revision, which
     * `publishDraft` and `discardDraft` take.
     */
    readDraft() {
      const { value, revision } = settings.read(draftSetting)
      const published = readPublished()
      const changes = dropUnchanged(published, value)
      return { changes, theme: applyFields(published, changes), revision }
    },

    /**
     * Edits the draft. `change` receives the current draft theme and returns the fields to change. It is
     * called again if a concurrent write conflicts.
     *
     * @throws `forbidden`, `invalid-request`, and the errors of `change`
     */
    async editDraft(editor: ThemeEditor, change: (theme: Theme) => ThemeFields): Promise<void> {
      await settings.update(draftSetting, (draft) => {
        const published = readPublished()
        const theme = applyFields(published, draft)
        const changes = change(theme)
        const fields = Object.keys(dropUnchanged(theme, changes)).filter(
          (name) => !editor.mayChange(name as ThemeField),
        )
        if (fields.length > 0)
          throw forbidden(withValues('only an owner or a manager may change {fields}', { fields }))
        const checked = checkChanges(editor, theme, changes)
        return dropUnchanged(published, { ...draft, ...checked })
      })
    },

    /**
     * Publishes those changes in the draft that `editor` is allowed to make. The others stay in the draft. A
     * null `revision` accepts any draft.
     *
     * @throws `precondition-failed`, `forbidden`, `invalid-request`
     */
    async publishDraft(editor: ThemeEditor, revision: number | null): Promise<void> {
      await records.write((batch) => {
        const changes = takeChanges(settings, batch, editor, revision)
        const checked = checkChanges(editor, readPublished(), changes)
        const [ofBrand, others] = splitFields(checked)
        settings.edit(batch, brandSetting, (brand) => ({ ...brand, ...ofBrand }))
        settings.edit(batch, themeSetting, (theme) => ({ ...theme, ...others }))
      })
    },

    /**
     * Discards those changes in the draft that `editor` is allowed to make. The others stay in the draft.
     *
     * @throws `precondition-failed`
     */
    async discardDraft(editor: ThemeEditor, revision: number | null): Promise<void> {
      await records.write((batch) => takeChanges(settings, batch, editor, revision))
    },
  }
}

/** Removes from the draft the changes that `editor` may make, and returns them. */
function takeChanges(
  settings: SettingsService,
  batch: Batch,
  { mayChange }: ThemeEditor,
  revision: number | null,
): ThemeFields {
  const draft = settings.read(draftSetting)
  const own = filterFields(draft.value, mayChange)
  // Check the revision only if the draft still has changes that this editor may make. If it has none, this
  // request is a retry, or somebody else has already published or discarded those changes. The request then
  // succeeds without doing anything.
  if (revision !== null && revision !== draft.revision && Object.keys(own).length > 0)
    throw new SoukError('precondition-failed', 'the draft has changed since you saw it')
  settings.edit(batch, draftSetting, (fields) => filterFields(fields, (name) => !mayChange(name)))
  return own
}
