import { defineModule } from '#node/core/module.ts'
import { collectionsModule } from '#node/shop/collections/module.ts'
import { ordersModule } from '#node/shop/orders/module.ts'
import { settingsKind } from '#node/shop/records/commands.ts'
import { searchModule } from '#node/shop/search/module.ts'
import { settingsModule } from '#node/shop/settings/module.ts'
import { DictionaryTable } from './dictionary-table.ts'
import { EditRecorder } from './edits.ts'
import { toKindName } from './entry-ids.ts'

const invoiceLanguageSql = `SELECT json ->> 'invoiceLanguage' FROM records WHERE kind = ? AND id = 'languages'`
/** The id of a message's entry is the message's key. So this range of ids has the messages of documents. */
const documentKeysSql = `SELECT id FROM records WHERE kind = ? AND id > 'sheet.' AND id < 'sheet/'`

/**
 * Keeps the translations of a text when the merchant edits the text, and lets commands issue invoices and
 * credit notes in an order's language.
 */
export const languagesModule = defineModule({
  name: 'languages',
  needs: [settingsModule, searchModule, collectionsModule, ordersModule],
  rows(database, rows) {
    const dictionaries = new DictionaryTable(database, rows)
    return { dictionaries, textEdits: new EditRecorder(dictionaries, rows) }
  },
  observe: (rows, command) => rows.textEdits.observe(rows, command),
  readDocumentLanguage(connection, rows, locale, wordings) {
    const { dictionaries } = rows as { dictionaries: DictionaryTable }
    const keys = connection.column<string>(documentKeysSql, toKindName(locale))
    return {
      isUsedForInvoices: connection.oneValue<string>(invoiceLanguageSql, settingsKind) !== 'shop',
      texts: dictionaries.readMessages(locale, wordings, [...keys, ...Object.keys(wordings)]),
      translate: (text, context) => dictionaries.find(locale, text, context) ?? text,
    }
  },
  create: ({ shop }) => ({ dictionaries: shop.dictionaries, textEdits: shop.textEdits }),
})
