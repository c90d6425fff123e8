import type { Schema } from '#node/core/sqlite/open.ts'

/**
 * The schema of `log.db`: the node's identity, its term and vote, the Raft log, and incarnations (runs of a
 * node).
 */
export const logSchema: Schema = {
  title: 'log.db',
  applicationId: 0x536f756b, // "Souk" in ASCII.
  migrations: {
    core: [
      `CREATE TABLE node (
        id INTEGER PRIMARY KEY CHECK (id = 1),
        crc INTEGER NOT NULL,
        member_id TEXT NOT NULL,
        private_key BLOB NOT NULL,
        cluster_id TEXT,
        term INTEGER NOT NULL,
        vote TEXT,
        snapshot_index INTEGER NOT NULL,
        snapshot_term INTEGER NOT NULL,
        snapshot_config TEXT NOT NULL,
        stale_reason TEXT,
        recovery_records TEXT NOT NULL
      );
      CREATE TABLE entries (
        "index" INTEGER PRIMARY KEY,
        term INTEGER NOT NULL,
        kind TEXT NOT NULL,
        header_crc INTEGER NOT NULL,
        data_crc INTEGER NOT NULL,
        data TEXT NOT NULL
      );
      CREATE TABLE incarnations (starts INTEGER PRIMARY KEY, id TEXT NOT NULL UNIQUE, age INTEGER NOT NULL);
      CREATE TABLE peer_incarnations (
        peer TEXT PRIMARY KEY,
        starts INTEGER NOT NULL,
        id TEXT NOT NULL,
        age INTEGER NOT NULL,
        last_term INTEGER NOT NULL,
        last_index INTEGER NOT NULL
      ) WITHOUT ROWID;`,
      'ALTER TABLE node DROP COLUMN recovery_records;',
    ],
  },
}
