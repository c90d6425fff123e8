import { defineModule } from '#node/core/module.ts'
import { settingsKind } from '#node/shop/records/commands.ts'
import { settingsModule } from '#node/shop/settings/module.ts'
import { toEntryId, toKindName } from './entry-ids.ts'

/** Reads a field of a setting, or one of the `detailFields` of a record. */
const fieldSql = "SELECT iif(details = '', json, details) ->> ? FROM records WHERE kind = ? AND id = ?"

/**
 * Lets commands issue invoices and credit notes in an order's language. It reads the records of the
 * dictionary and of the setting `languages` from the database, because a command's result may depend on
 * nothing else.
 */
export const languagesModule = defineModule({
  name: 'languages',
  needs: [settingsModule],
  readDocumentLanguage(connection, locale) {
    const kind = toKindName(locale)
    // The id of a message's entry is the message's key. So this range of ids selects all messages that
    // invoices and credit notes use.
    const messages = connection.all<{ id: string; translation: string }>(
      `SELECT id, details ->> 'translation' AS translation FROM records
        WHERE kind = ? AND id > 'sheet.' AND id < 'sheet/'`,
      kind,
    )
    const read = (field: string, ...key: [kind: string, id: string]) =>
      connection.oneValue<string>(fieldSql, field, ...key)
    return {
      isUsedForInvoices: read('invoiceLanguage', settingsKind, 'languages') !== 'shop',
      texts: Object.fromEntries(messages.map(({ id, translation }) => [id, translation])),
      translate: (text, context) => read('translation', kind, toEntryId(text, context)) ?? text,
    }
  },
  create: () => ({}),
})
