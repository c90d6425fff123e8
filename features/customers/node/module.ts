import { defineModule } from '#node/core/module.ts'
import { baseline } from '#node/core/sqlite/migrations.ts'
import { ordersModule } from '#node/shop/orders/module.ts'
import { CustomerService } from './customers.ts'
import { importCustomers } from './import.ts'
import { addNote, deleteNote, NoteTable } from './notes.ts'

/** Customers by email address, and the notes of staff on them and on orders. */
export const customersModule = defineModule({
  name: 'customers',
  needs: [ordersModule],
  tables: { staff_notes: 'voters' },
  migrations: {
    shop: baseline(
      { version: 3, readableSince: 3 },
      `CREATE TABLE staff_notes (id INTEGER PRIMARY KEY, subject TEXT NOT NULL, json TEXT NOT NULL);
      CREATE INDEX staff_notes_by_subject ON staff_notes (subject);`,
    ),
  },
  triggers: [
    {
      after: 'DELETE ON order_contacts',
      run: `DELETE FROM staff_notes WHERE subject = (SELECT id FROM orders WHERE log_index = old.log_index)`,
    },
    {
      after: 'UPDATE OF contact ON order_contacts',
      when: `lower(old.contact ->> '$.email') IS NOT lower(new.contact ->> '$.email')`,
      run: `UPDATE staff_notes SET subject = ifnull((SELECT id FROM order_contacts
          CROSS JOIN orders USING (log_index)
          WHERE is_erasure_pending IS NULL AND lower(contact ->> '$.email') > ''
            AND lower(contact ->> '$.email') = lower(old.contact ->> '$.email')
            ORDER BY log_index DESC LIMIT 1), subject)
        WHERE subject = (SELECT id FROM orders WHERE log_index = old.log_index)
          AND json ->> 'isAboutCustomer'`,
    },
    {
      after: 'UPDATE OF subject ON staff_notes',
      run: `UPDATE staff_notes SET json = json_set(json, '$.subject', new.subject) WHERE id = new.id`,
    },
    {
      after: 'DELETE ON accounts',
      run: `DELETE FROM staff_notes WHERE subject = old.id`,
    },
    {
      after: 'INSERT ON replaced_accounts',
      run: `UPDATE staff_notes SET subject = new.successor WHERE subject = new.user`,
    },
  ],
  rows: (database) => ({ notes: new NoteTable(database) }),
  commands: [addNote, deleteNote, importCustomers],
  create: (core) => ({ customers: new CustomerService(core) }),
})
