import { defineModule } from '../../core/module.ts'
import { ordersModule } from '../orders/module.ts'
import { CustomerService } from './customers.ts'
import { importCustomers } from './import.ts'
import { addNote, deleteNote, NoteTable } from './notes.ts'

/** Customers by e-mail address, and the notes of staff on them and on orders. */
export const customersModule = defineModule({
  name: 'customers',
  needs: [ordersModule],
  tables: { staff_notes: 'voters' },
  migrations: {
    shop: [
      `CREATE TABLE staff_notes (id INTEGER PRIMARY KEY, subject TEXT NOT NULL, json TEXT NOT NULL);
      CREATE INDEX staff_notes_by_subject ON staff_notes (subject);
      CREATE TRIGGER order_notes_erased AFTER DELETE ON order_contacts BEGIN
        DELETE FROM staff_notes WHERE subject = (SELECT id FROM orders WHERE log_index = old.log_index);
      END;
      CREATE TRIGGER customer_notes_kept AFTER UPDATE OF contact ON order_contacts
      WHEN lower(old.contact ->> '$.email') IS NOT lower(new.contact ->> '$.email') BEGIN
        UPDATE staff_notes SET subject = ifnull((SELECT id FROM order_contacts
          CROSS JOIN orders USING (log_index)
          WHERE is_erasure_pending IS NULL AND lower(contact ->> '$.email') > ''
            AND lower(contact ->> '$.email') = lower(old.contact ->> '$.email')
            ORDER BY log_index DESC LIMIT 1), subject)
        WHERE subject = (SELECT id FROM orders WHERE log_index = old.log_index)
          AND json ->> 'isAboutCustomer';
      END;
      CREATE TRIGGER note_moved AFTER UPDATE OF subject ON staff_notes BEGIN
        UPDATE staff_notes SET json = json_set(json, '$.subject', new.subject) WHERE id = new.id;
      END;
      CREATE TRIGGER account_notes_erased AFTER DELETE ON accounts BEGIN
        DELETE FROM staff_notes WHERE subject = old.id;
      END;`,
      `CREATE TRIGGER account_notes_kept AFTER INSERT ON replaced_accounts BEGIN
        UPDATE staff_notes SET subject = new.successor WHERE subject = new.user;
      END;`,
      `DROP TRIGGER order_notes_erased;
      DROP TRIGGER customer_notes_kept;
      DROP TRIGGER note_moved;
      DROP TRIGGER account_notes_erased;
      DROP TRIGGER account_notes_kept;`,
    ],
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
  rows: ({ connection }) => ({ notes: new NoteTable(connection) }),
  commands: [addNote, deleteNote, importCustomers],
  create: (core) => ({ customers: new CustomerService(core) }),
})
