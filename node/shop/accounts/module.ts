import { defineModule } from '../../core/module.ts'
import { cartsModule } from '../carts/module.ts'
import { AccountTable } from './accounts-table.ts'
import { UserService } from './accounts.ts'
import { AddressBook } from './address-book.ts'
import { AddressTable } from './addresses-table.ts'
import { ErasureTable } from './erasures-table.ts'
import { RevocationTable } from './revocations-table.ts'
import { accountsMemberList, revocationChanges, revocationsTopic } from './messages.ts'
import { accountCommands } from './commands.ts'

/** Accounts, addresses and session revocation. */
export const accountsModule = defineModule({
  name: 'accounts',
  needs: [cartsModule],
  fields: [accountsMemberList],
  rows: ({ connection, meta }) => ({
    accounts: new AccountTable(connection, meta),
    addresses: new AddressTable(connection),
    erasures: new ErasureTable(connection),
  }),
  localRows: ({ connection, meta }) => ({ revocations: new RevocationTable(connection, meta) }),
  changes: [revocationChanges],
  topics: [revocationsTopic],
  commands: accountCommands,
  create: (core, { carts }) => ({
    users: new UserService(core, core.homes, carts),
    addresses: new AddressBook(core),
  }),
})
