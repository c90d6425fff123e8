import { z } from 'zod'
import { defineModule } from '#node/core/module.ts'
import { cartsModule } from '#node/shop/carts/module.ts'
import { omitUndefined, text } from '#util/id-schemas.ts'
import type { UserId } from '#util/ids.ts'
import { addressSchema } from '#util/postal-address.ts'
import { accountEventTypes, accountRecordSchema } from './account.ts'
import { AccountTable } from './accounts-table.ts'
import { createUserService } from './accounts.ts'
import { createAddressBook } from './address-book.ts'
import { AddressTable } from './addresses-table.ts'
import { accountCommands } from './commands.ts'
import { EmailChangeTable } from './email-changes-table.ts'
import { ErasedAddressTable } from './erased-addresses-table.ts'
import { ErasureTable } from './erasures-table.ts'
import { revocationsMemberList, revocationChanges, revocationsTopic } from './messages.ts'
import { RevocationTable } from './revocations-table.ts'

/** Accounts, addresses and session revocation. */
export const accountsModule = defineModule({
  name: 'accounts',
  needs: [cartsModule],
  fields: [revocationsMemberList],
  tables: {
    accounts: 'voters',
    addresses: 'voters',
    linked_guests: 'voters',
    email_changes: 'voters',
    revoked_tokens: 'voters',
    erased_accounts: 'voters',
    replaced_accounts: 'voters',
    erasures: 'voters',
    erasure_jobs: 'voters',
    erased_addresses: 'voters',
  },
  meta: { accounts_digest: { scope: 'voters', scrub: false } },
  jsonColumns: [
    { table: 'accounts', column: 'json', schema: accountRecordSchema },
    { table: 'addresses', column: 'json', schema: addressSchema },
  ],
  migrations: {
    shop: [
      `-- reset_request_times holds the times of the last hour's password reset requests, and reset_client who
      -- made the last.
      CREATE TABLE accounts (
        id TEXT PRIMARY KEY, email_key TEXT NOT NULL UNIQUE, json TEXT NOT NULL, reset_request_times TEXT,
        reset_client TEXT
      ) WITHOUT ROWID;
      -- The accounts that revoked all their sessions. Every node pulls these.
      CREATE INDEX accounts_by_sessions ON accounts (json_extract(json, '$.sessionsSince'))
        WHERE json_extract(json, '$.sessionsSince') IS NOT NULL;
      CREATE TABLE addresses (
        number INTEGER PRIMARY KEY, account TEXT NOT NULL, id TEXT NOT NULL, json TEXT NOT NULL,
        UNIQUE (account, id)
      );
      -- Guests that are linked to an account, which owns their orders.
      CREATE TABLE linked_guests (guest TEXT PRIMARY KEY, account TEXT NOT NULL) WITHOUT ROWID;
      CREATE INDEX linked_guests_by_account ON linked_guests (account);
      -- An erasure sets previous and previous_key to null.
      CREATE TABLE email_changes (
        account TEXT NOT NULL,
        number INTEGER NOT NULL,
        at_ms INTEGER NOT NULL,
        previous TEXT,
        previous_key TEXT,
        PRIMARY KEY (account, number)
      );
      CREATE INDEX email_changes_by_previous ON email_changes (previous_key);
      -- Individually revoked sessions, up to 100 per log entry. A row is retained until its last session
      -- would have expired.
      CREATE TABLE revoked_tokens ("index" INTEGER PRIMARY KEY, expires_at_ms REAL NOT NULL,
        tokens TEXT NOT NULL);
      CREATE INDEX revoked_tokens_by_expiry ON revoked_tokens (expires_at_ms);
      -- Tombstones with only the random id, so that a node that was offline still erases the account's data.
      CREATE TABLE erased_accounts (user TEXT PRIMARY KEY, erased_index INTEGER NOT NULL) WITHOUT ROWID;
      CREATE INDEX erased_accounts_by_index ON erased_accounts (erased_index);
      -- The ids of the guests and orders that a log entry erased.
      CREATE TABLE erasures ("index" INTEGER PRIMARY KEY, guests TEXT NOT NULL, orders TEXT NOT NULL);
      -- Erased accounts with more orders than one entry erases.
      CREATE TABLE erasure_jobs (account TEXT PRIMARY KEY, user TEXT NOT NULL,
        after_index INTEGER NOT NULL) WITHOUT ROWID;`,
      `-- Accounts whose e-mail address a password reset has given to a new account, the successor.
      CREATE TABLE replaced_accounts (
        user TEXT PRIMARY KEY, successor TEXT NOT NULL UNIQUE, replaced_index INTEGER NOT NULL
      ) WITHOUT ROWID;
      CREATE INDEX replaced_accounts_by_index ON replaced_accounts (replaced_index);`,
      { level: 5, additive: 'CREATE TABLE erased_addresses (hash TEXT PRIMARY KEY) WITHOUT ROWID;' },
    ],
    local: [
      `-- Sessions that were revoked at this node must still be proposed to the log, which replicates them to
      -- every node.
      CREATE TABLE revoked_tokens (
        id TEXT PRIMARY KEY, expires_at_ms REAL NOT NULL, is_in_log INTEGER NOT NULL
      ) WITHOUT ROWID;
      CREATE INDEX revoked_tokens_by_expiry ON revoked_tokens (expires_at_ms);
      CREATE INDEX revoked_tokens_uncommitted ON revoked_tokens (id) WHERE is_in_log = 0;
      -- An account's sessions that began before this log index are revoked.
      CREATE TABLE sessions_since (user TEXT PRIMARY KEY, "index" INTEGER NOT NULL) WITHOUT ROWID;`,
    ],
  },
  local: {
    tables: ['revoked_tokens', 'sessions_since'],
    meta: ['revocations_watermark', 'erased_index', 'purged_index'],
  },
  runningDigest: new URL('./digest.ts', import.meta.url),
  snapshotStats: { accounts: 'SELECT count(*) FROM accounts' },
  rows: (database, { events }) => {
    const appendEvent = events.createAppender(accountEventTypes)
    const erasures = new ErasureTable(database)
    return {
      accounts: new AccountTable(database, erasures, appendEvent),
      addresses: new AddressTable(database),
      emailChanges: new EmailChangeTable(database, appendEvent),
      erasures,
      erasedAddresses: new ErasedAddressTable(database),
    }
  },
  localRows: (database) => ({ revocations: new RevocationTable(database) }),
  changes: [revocationChanges],
  topics: [revocationsTopic],
  commands: accountCommands,
  events: {
    types: accountEventTypes,
    payload: {
      /** The account's current state. Absent if it was deleted. */
      account: accountRecordSchema.pick({ id: true, email: true, name: true }),
      /**
       * For `account.email-changed`: the address before the change, which should be notified. Absent if that
       * address was erased.
       */
      previousEmail: text(),
      /**
       * For a password reset: the account's `sessionsSince`. Absent if its sessions were revoked after the
       * request.
       */
      sessionsSince: z.int().min(0),
      /**
       * For `account.verification-requested`: the account's `sessionsSince`. Absent if its sessions were
       * revoked after the request.
       */
      verificationSince: z.int().min(0),
      /** The language of the email about the event. Absent for the shop's own language. */
      accountLocale: text(),
    },
    load: ({ accounts, emailChanges }, { type, subject, subjectVersion }) => {
      const found = accounts.get(subject as UserId)
      if (found === null) return {}
      const { id, email, name, sessionsSince = 0, locale } = found
      const account = omitUndefined({ id, email, name })
      const common = { account, accountLocale: locale }
      if (type === 'account.email-changed')
        return { ...common, previousEmail: emailChanges.getPrevious({ account: id, number: subjectVersion }) }
      if (subjectVersion !== sessionsSince) return { account }
      if (type === 'account.verification-requested') return { ...common, verificationSince: sessionsSince }
      return type === 'account.password-forgotten' ? { ...common, sessionsSince } : { account }
    },
  },
  erasedIndex: ({ accounts }) => accounts.erasedIndex(),
  eraseUser: ({ emailChanges }, user) => emailChanges.deleteAll(user),
  eraseLocalUser: ({ revocations }, user) => revocations.erase(user),
  create: (core, { carts }) => ({
    users: createUserService(core, carts),
    addresses: createAddressBook(core),
  }),
})
