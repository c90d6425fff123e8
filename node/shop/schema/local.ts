import { zeroFreePages } from '../../core/sqlite/free-pages.ts'
import type { Migration } from '../../core/sqlite/open.ts'

/** The released migrations of `local.db`. Never edit their SQL: a module declares new ones in `migrations`. */
export const localMigrations: readonly Migration[] = [
  `
    CREATE TABLE meta (key TEXT PRIMARY KEY, value TEXT NOT NULL) WITHOUT ROWID;
    CREATE TABLE carts (
      user TEXT PRIMARY KEY,
      state BLOB NOT NULL,
      hash TEXT NOT NULL,
      delivered TEXT NOT NULL,
      synced_hash TEXT,
      held TEXT NOT NULL,
      updated_at_ms REAL NOT NULL
    );
    CREATE TABLE sessions (
      user TEXT PRIMARY KEY,
      epoch INTEGER NOT NULL,
      home TEXT NOT NULL,
      previous_members TEXT NOT NULL,
      last_active_at_ms REAL NOT NULL
    ) WITHOUT ROWID;
    CREATE INDEX sessions_by_home ON sessions (home);
    CREATE TABLE outbox (
      "order" TEXT PRIMARY KEY,
      user TEXT NOT NULL,
      intent TEXT NOT NULL,
      created_at_ms REAL NOT NULL
    ) WITHOUT ROWID;
    CREATE TABLE revoked_tokens (id TEXT PRIMARY KEY, expires_at_ms REAL NOT NULL) WITHOUT ROWID;
    CREATE INDEX revoked_tokens_by_expiry ON revoked_tokens (expires_at_ms);
    `,
  `
    -- Tombstones, so that a stale replica cannot bring back an erased user's cart.
    CREATE TABLE erased_users (user TEXT PRIMARY KEY) WITHOUT ROWID;
    `,
  `
    -- The number of carts, and of users per home server. Every choice of a home server needs them, and counting 100,000
    -- rows takes about 10 ms.
    CREATE TABLE counts (name TEXT PRIMARY KEY, count INTEGER NOT NULL) WITHOUT ROWID;
    INSERT INTO counts SELECT 'carts', count(*) FROM carts;
    INSERT INTO counts SELECT 'home ' || home, count(*) FROM sessions GROUP BY home;
    CREATE TRIGGER carts_inserted AFTER INSERT ON carts BEGIN
      UPDATE counts SET count = count + 1 WHERE name = 'carts';
    END;
    CREATE TRIGGER carts_deleted AFTER DELETE ON carts BEGIN
      UPDATE counts SET count = count - 1 WHERE name = 'carts';
    END;
    CREATE TRIGGER sessions_inserted AFTER INSERT ON sessions BEGIN
      INSERT INTO counts VALUES ('home ' || NEW.home, 1) ON CONFLICT (name) DO UPDATE SET count = count + 1;
    END;
    CREATE TRIGGER sessions_moved AFTER UPDATE OF home ON sessions WHEN OLD.home <> NEW.home BEGIN
      UPDATE counts SET count = count - 1 WHERE name = 'home ' || OLD.home;
      INSERT INTO counts VALUES ('home ' || NEW.home, 1) ON CONFLICT (name) DO UPDATE SET count = count + 1;
    END;
    CREATE TRIGGER sessions_deleted AFTER DELETE ON sessions BEGIN
      UPDATE counts SET count = count - 1 WHERE name = 'home ' || OLD.home;
    END;
    DROP INDEX sessions_by_home;
    `,
  `
    -- An account's sessions that began before this log index are revoked.
    CREATE TABLE sessions_since (user TEXT PRIMARY KEY, "index" INTEGER NOT NULL) WITHOUT ROWID;
    `,
  `
    -- Sessions that were revoked at this node must still be proposed to the log, which replicates them to every node.
    ALTER TABLE revoked_tokens ADD COLUMN is_in_log INTEGER NOT NULL DEFAULT 1;
    CREATE INDEX revoked_tokens_to_tell ON revoked_tokens (id) WHERE is_in_log = 0;
    `,
  `
    -- A cart change is appended to the edits column, to avoid rewriting the whole document. The small columns come first,
    -- because SQLite reads a row from its beginning.
    ALTER TABLE carts RENAME TO earlier_carts;
    CREATE TABLE carts (
      user TEXT PRIMARY KEY,
      hash TEXT NOT NULL,
      is_unfinished INTEGER NOT NULL,
      delivered TEXT NOT NULL,
      edits BLOB NOT NULL,
      state BLOB NOT NULL
    );
    INSERT INTO carts SELECT user, hash, 1, '{}', x'', state FROM earlier_carts;
    DROP TABLE earlier_carts;
    CREATE INDEX carts_unfinished ON carts (user) WHERE is_unfinished = 1;
    CREATE TRIGGER carts_inserted AFTER INSERT ON carts BEGIN
      UPDATE counts SET count = count + 1 WHERE name = 'carts';
    END;
    CREATE TRIGGER carts_deleted AFTER DELETE ON carts BEGIN
      UPDATE counts SET count = count - 1 WHERE name = 'carts';
    END;
    -- The log now records the earlier placements (cluster/members-table.ts).
    ALTER TABLE sessions DROP COLUMN previous_members;
    DELETE FROM meta WHERE key = 'placements';
    `,
  zeroFreePages,
]
