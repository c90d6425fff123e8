import { baseline } from '#node/core/sqlite/migrations.ts'
import type { Owner } from './layout.ts'

const createMeta = 'CREATE TABLE meta (key TEXT PRIMARY KEY, value TEXT NOT NULL) WITHOUT ROWID;'
const countHome = `INSERT INTO counts VALUES ('home ' || NEW.home, 1) ON CONFLICT (name) DO UPDATE
  SET count = count + 1;`
const uncountHome = `UPDATE counts SET count = count - 1 WHERE name = 'home ' || OLD.home;`

/** The core's own tables and `meta` keys. */
export const coreStorage: Owner = {
  name: 'core',
  tables: {
    members: { scope: 'every-node', backup: false },
    removed_members: { scope: 'every-node', backup: false },
    // Not scrubbed (compared between nodes), because nodes retain different numbers of catalog versions.
    catalog_versions: { scope: 'every-node', backup: false, scrub: false, catalog: 'derived' },
    // Not scrubbed (compared between voters), because different releases may word the same result
    // differently.
    command_results: { scope: 'voters', backup: false, scrub: false },
    idempotency_results: { scope: 'voters', scrub: false },
  },
  meta: {
    catalog: { scope: 'every-node', catalog: 'derived' },
    cluster_id: { scope: 'every-node', backup: false },
    members_version: { scope: 'every-node', backup: false },
    placements: { scope: 'every-node', backup: false },
    cluster_level: 'every-node',
    failed_command: { scope: 'voters', backup: false },
    timelines: 'every-node',
    former_members: 'every-node',
    // Not scrubbed (compared between nodes), because these keys change with every log entry or describe the
    // node itself.
    cluster_time_ms: { scope: 'every-node', scrub: false },
    calendar: { scope: 'voters', scrub: false },
    applied: { scope: 'voters', backup: false, scrub: false },
    log_checksum: { scope: 'voters', backup: false, scrub: false },
    generations: { scope: 'voters', scrub: false },
    replay_barrier: { scope: 'voters', backup: false, scrub: false },
    last_change: { scope: 'voters', backup: false, scrub: false },
    replication_mode: { scope: 'voters', backup: false, scrub: false },
    diverged: { scope: 'voters', scrub: false },
    // Nothing writes this key, but a stored shop may have it, and the scrubber must then skip it.
    state_digests: { scope: 'voters', backup: false, scrub: false },
  },
  local: {
    tables: ['home_assignments', 'counts', 'erased_users'],
    meta: ['cluster_id', 'crashes', 'hold'],
  },
  migrations: {
    shop: baseline(
      { version: 2, readableSince: 2 },
      `${createMeta}
      CREATE TABLE members (id TEXT PRIMARY KEY, joined_index INTEGER NOT NULL,
        json TEXT NOT NULL) WITHOUT ROWID;
      CREATE TABLE removed_members (id TEXT PRIMARY KEY, position INTEGER NOT NULL) WITHOUT ROWID;
      CREATE TABLE catalog_versions (version INTEGER PRIMARY KEY, size_bytes INTEGER NOT NULL,
        json TEXT NOT NULL);
      CREATE TABLE command_results (id TEXT PRIMARY KEY, "index" INTEGER NOT NULL,
        json TEXT NOT NULL) WITHOUT ROWID;
      CREATE INDEX command_results_by_index ON command_results ("index");
      CREATE TABLE idempotency_results (
        number INTEGER PRIMARY KEY, id TEXT NOT NULL UNIQUE, cluster_time_ms INTEGER NOT NULL,
        json TEXT NOT NULL
      );`,
    ),
    local: [
      `${createMeta}
      -- Tombstones, so that a stale replica cannot bring back an erased user's data.
      CREATE TABLE erased_users (user TEXT PRIMARY KEY) WITHOUT ROWID;
      CREATE TABLE home_assignments (
        user TEXT PRIMARY KEY, epoch INTEGER NOT NULL, home TEXT NOT NULL, last_active_at_ms REAL NOT NULL
      ) WITHOUT ROWID;
      -- Row counts, such as the users per home server. Every choice of a home server needs them, and counting
      -- 100,000 rows takes about 10 ms.
      CREATE TABLE counts (name TEXT PRIMARY KEY, count INTEGER NOT NULL) WITHOUT ROWID;
      CREATE TRIGGER home_assignments_inserted AFTER INSERT ON home_assignments BEGIN ${countHome} END;
      CREATE TRIGGER home_assignments_moved AFTER UPDATE OF home ON home_assignments WHEN OLD.home <> NEW.home
        BEGIN ${uncountHome} ${countHome} END;
      CREATE TRIGGER home_assignments_deleted AFTER DELETE ON home_assignments BEGIN ${uncountHome} END;`,
    ],
  },
}
