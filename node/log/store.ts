import { InvariantError, assert } from '../kit/faults.ts'
import type { ClusterId, LifeId, LogIndex, MemberId, Term } from '../kit/ids.ts'
import type { HardState, LogEntry, LogReader, RaftConfig } from '../raft/types.ts'
import type { Connection, Durability } from '../sqlite/connection.ts'
import { zeroFreePages } from '../sqlite/free-pages.ts'
import type { Schema } from '../sqlite/open.ts'
import { LogTail, entrySizeBytes } from './tail.ts'
import type { KnownLife, Life, Succession } from './lives.ts'

/** `log.db`: the identity of this node, its term and vote, and the log. */
export const logSchema: Schema = {
  title: 'log.db',
  applicationId: 0x536f756b, // "Souk"
  migrations: [
    `
    CREATE TABLE node (
      id INTEGER PRIMARY KEY CHECK (id = 1),
      member_id TEXT NOT NULL,
      private_key BLOB NOT NULL,
      cluster_id TEXT,
      starts INTEGER NOT NULL,
      term INTEGER NOT NULL,
      vote TEXT,
      snapshot_index INTEGER NOT NULL,
      snapshot_term INTEGER NOT NULL,
      snapshot_config TEXT NOT NULL
    );
    CREATE TABLE entries (
      "index" INTEGER PRIMARY KEY,
      term INTEGER NOT NULL,
      kind TEXT NOT NULL,
      data TEXT NOT NULL
    );
    CREATE TABLE peer_starts (
      peer TEXT PRIMARY KEY,
      starts INTEGER NOT NULL,
      last_term INTEGER NOT NULL,
      last_index INTEGER NOT NULL
    ) WITHOUT ROWID;
    `,
    `
    CREATE TABLE lives (
      starts INTEGER PRIMARY KEY,
      id TEXT NOT NULL UNIQUE,
      age INTEGER NOT NULL
    );
    INSERT INTO lives SELECT starts, lower(hex(randomblob(16))), 0 FROM node WHERE starts > 0;
    DROP TABLE peer_starts;
    CREATE TABLE peer_lives (
      peer TEXT PRIMARY KEY,
      starts INTEGER NOT NULL,
      id TEXT NOT NULL,
      age INTEGER NOT NULL,
      last_term INTEGER NOT NULL,
      last_index INTEGER NOT NULL
    ) WITHOUT ROWID;
    ALTER TABLE node DROP COLUMN starts;
    ALTER TABLE node ADD COLUMN superseded TEXT;
    ALTER TABLE node ADD COLUMN successions TEXT NOT NULL DEFAULT '[]';
    `,
    zeroFreePages,
  ],
}

type NodeRow = {
  member_id: string
  private_key: Uint8Array
  cluster_id: string | null
  term: number
  vote: string | null
  snapshot_index: number
  snapshot_term: number
  snapshot_config: string
  successions: string
}
type Write = {
  hardState: HardState | null
  truncateFrom: LogIndex | null
  append: readonly LogEntry[]
}

export type Identity = {
  readonly memberId: MemberId
  /** Protobuf-encoded libp2p Ed25519 private key. */
  readonly privateKey: Uint8Array
  readonly clusterId: ClusterId | null
}

/** The size is asked for after each batch that is applied, and asking SQLite costs as much as a few entries. */
const measureAfterBytes = 256 * 1024
/**
 * Past lives that a directory remembers, some 60 bytes each: a start a minute for a week. A peer that was away for longer
 * takes the node for a copy, which costs it a join.
 */
const livesMax = 10_000
const noConfig: RaftConfig = { voters: [], learners: [] }
const selectEntry = 'SELECT "index", term, kind, data FROM entries WHERE "index" = ?'

/** Writes the identity of a new `log.db`. */
export function createNode(connection: Connection, memberId: MemberId, privateKey: Uint8Array): void {
  connection.run(
    `INSERT INTO node (id, member_id, private_key, term, snapshot_index, snapshot_term, snapshot_config)
     VALUES (1, ?, ?, 0, 0, 0, ?)`,
    memberId,
    Buffer.from(privateKey),
    JSON.stringify(noConfig),
  )
}

/** The log holds what is after `index`. */
type Start = { readonly index: LogIndex; readonly term: Term; readonly config: RaftConfig }

export function hasWrites({ hardState, truncateFrom, append }: Write): boolean {
  return hardState !== null || truncateFrom !== null || append.length > 0
}

/** `log.db`. All writes but those of `persist` are on disk when they return. Values that are read often are kept in memory. */
export class LogStore implements LogReader {
  readonly #connection: Connection
  readonly #tail = new LogTail()
  #identity: Identity
  #hardState: HardState
  #snapshot: Start
  #lastIndex: LogIndex
  #life: Life
  #successions: readonly Succession[]
  /** Size of the database when it was last asked for, null after something was deleted, and what was written since. */
  #measuredBytes: number | null = null
  #addedBytes = 0

  /** `life`: the id of the life that begins; it is on disk before anything else. Null reads the last life and begins none. */
  constructor(connection: Connection, life: LifeId | null) {
    this.#connection = connection
    if (life !== null) this.#beginLife(life)
    this.#life = connection.one<Life>('SELECT starts, id, age FROM lives ORDER BY starts DESC LIMIT 1') ?? {
      starts: 0,
      id: '' as LifeId,
      age: 0,
    }
    const row = connection.one<NodeRow>('SELECT * FROM node')
    assert(row !== undefined, 'log.db has its identity from the moment it exists')
    this.#identity = {
      memberId: row.member_id as MemberId,
      privateKey: new Uint8Array(row.private_key),
      clusterId: row.cluster_id as ClusterId | null,
    }
    this.#successions = JSON.parse(row.successions) as Succession[]
    this.#hardState = { term: row.term, vote: row.vote as MemberId | null }
    const config = JSON.parse(row.snapshot_config) as RaftConfig
    this.#snapshot = { index: row.snapshot_index, term: row.snapshot_term, config }
    const last = connection.one<{ last: number | null }>('SELECT max("index") AS last FROM entries')
    this.#lastIndex = last?.last ?? this.#snapshot.index
  }

  identity(): Identity {
    return this.#identity
  }

  /** Once. */
  setClusterId(clusterId: ClusterId): void {
    const own = this.#identity.clusterId
    assert(own === null || own === clusterId, 'a node belongs to one cluster for life')
    if (own !== null) return
    this.#connection.run('UPDATE node SET cluster_id = ?', clusterId)
    this.#identity = { ...this.#identity, clusterId }
  }

  /** This node begins a cluster as its only voter: id and first configuration in one write. */
  begin(clusterId: ClusterId): void {
    assert(this.#identity.clusterId === null && this.#lastIndex === 0, 'only a node without data begins')
    const config: RaftConfig = { voters: [this.#identity.memberId], learners: [] }
    this.#connection.transaction(() => {
      this.#connection.run('UPDATE node SET cluster_id = ?', clusterId)
      this.#writeStart({ index: 0, term: 0, config }, 1)
    })
    this.#startsAfter({ index: 0, term: 0, config })
    this.#identity = { ...this.#identity, clusterId }
  }

  hardState(): HardState {
    return this.#hardState
  }

  snapshotIndex(): LogIndex {
    return this.#snapshot.index
  }

  snapshotTerm(): Term {
    return this.#snapshot.term
  }

  snapshotConfig(): RaftConfig {
    return this.#snapshot.config
  }

  lastIndex(): LogIndex {
    return this.#lastIndex
  }

  termAt(index: LogIndex): Term | undefined {
    if (index === this.#snapshot.index) return this.#snapshot.term
    if (index < this.#snapshot.index || index > this.#lastIndex) return undefined
    return this.#tail.get(index)?.term ?? this.#connection.one<LogEntry>(selectEntry, index)?.term
  }

  /** It has the entry, or a snapshot that comes after it. */
  covers({ index, term }: Pick<LogEntry, 'index' | 'term'>): boolean {
    return index <= this.#snapshot.index || this.termAt(index) === term
  }

  entries(from: LogIndex, through: LogIndex, sizeBytesMax: number): readonly LogEntry[] {
    const entries: LogEntry[] = []
    let sizeBytes = 0
    for (
      let index = Math.max(from, this.#snapshot.index + 1);
      index <= Math.min(through, this.#lastIndex);
      index += 1
    ) {
      const entry = this.#tail.get(index) ?? this.#connection.one<LogEntry>(selectEntry, index)
      if (entry === undefined)
        throw new InvariantError(`the log has no entry ${index} between its first and last`)
      sizeBytes += entry.data.length
      if (entries.length > 0 && sizeBytes > sizeBytesMax) break
      entries.push(entry)
    }
    return entries
  }

  /** With `isFlushed: false` it is only on disk once `flushed` has resolved. */
  persist(write: Write, durability?: Durability): void {
    const { hardState, truncateFrom, append } = write
    const lastKept = truncateFrom === null ? this.#lastIndex : Math.min(this.#lastIndex, truncateFrom - 1)
    assert(lastKept >= this.#snapshot.index, 'what a snapshot covers is committed and never truncated')
    append.forEach((entry, position) =>
      assert(entry.index === lastKept + 1 + position, 'the log has no gaps and no entry twice'),
    )
    if (hardState !== null) assert(hardState.term >= this.#hardState.term, 'the term must not go back')
    this.#connection.transaction(() => this.#write(write), durability)
    if (hardState !== null) this.#hardState = hardState
    if (truncateFrom !== null) {
      this.#tail.truncateFrom(truncateFrom)
      this.#measuredBytes = null
    }
    this.#tail.append(append)
    for (const entry of append) this.#addedBytes += entrySizeBytes(entry)
    this.#lastIndex = lastKept + append.length
  }

  #write({ hardState, truncateFrom, append }: Write): void {
    if (hardState !== null)
      this.#connection.run('UPDATE node SET term = ?, vote = ?', hardState.term, hardState.vote)
    if (truncateFrom !== null) this.#connection.run('DELETE FROM entries WHERE "index" >= ?', truncateFrom)
    for (const { index, term, kind, data } of append)
      this.#connection.run('INSERT INTO entries VALUES (?, ?, ?, ?)', index, term, kind, data)
  }

  async flushed(): Promise<void> {
    await this.#connection.flushed()
  }

  compact(index: LogIndex, term: Term, config: RaftConfig): void {
    if (index <= this.#snapshot.index) return
    assert(index <= this.#lastIndex, 'only entries that exist are dropped')
    assert(this.termAt(index) === term, 'the state that covers the dropped entries was applied from them')
    this.#writeStart({ index, term, config }, index + 1)
    this.#startsAfter({ index, term, config })
    this.#tail.dropThrough(index)
  }

  resetTo(index: LogIndex, term: Term, config: RaftConfig): void {
    assert(index >= this.#snapshot.index, 'an installed snapshot is never older than the one before')
    this.#connection.transaction(() => {
      this.#writeStart({ index, term, config }, Number.MAX_SAFE_INTEGER)
      // The snapshot may be of a term that this node has not heard of. At a start no entry may be of a later term than the
      // node's own, and in a new term it has not voted (Raft, section 5.1).
      if (term > this.#hardState.term) this.#connection.run('UPDATE node SET term = ?, vote = NULL', term)
    })
    this.#startsAfter({ index, term, config })
    if (term > this.#hardState.term) this.#hardState = { term, vote: null }
    this.#tail.clear()
    this.#lastIndex = index
  }

  #writeStart({ index, term, config }: Start, keepFrom: LogIndex): void {
    this.#connection.transaction(() => {
      this.#connection.run('DELETE FROM entries WHERE "index" < ?', keepFrom)
      this.#connection.run(
        'UPDATE node SET snapshot_index = ?, snapshot_term = ?, snapshot_config = ?',
        index,
        term,
        JSON.stringify(config),
      )
    })
  }

  /** Called once the transaction is on disk. A full disk takes it back. */
  #startsAfter(start: Start): void {
    this.#snapshot = start
    this.#measuredBytes = null
  }

  #beginLife(id: LifeId): void {
    this.#connection.transaction(() => {
      this.#connection.run('INSERT INTO lives SELECT coalesce(max(starts), 0) + 1, ?, 0 FROM lives', id)
      this.#connection.run('DELETE FROM lives WHERE starts <= (SELECT max(starts) FROM lives) - ?', livesMax)
    })
  }

  life(): Life {
    return this.#life
  }

  hasLived({ id, age }: { id: LifeId; age: number }): boolean {
    return this.#connection.one('SELECT 1 FROM lives WHERE id = ? AND age >= ?', id, age) !== undefined
  }

  knownLife(peer: MemberId): KnownLife | null {
    const sql =
      'SELECT starts, id, age, last_term AS lastTerm, last_index AS lastIndex FROM peer_lives WHERE peer = ?'
    return this.#connection.one<KnownLife>(sql, peer) ?? null
  }

  keepLives(isOlder: boolean, known: ReadonlyMap<MemberId, KnownLife | null>): void {
    const { starts } = this.#life
    const age = this.#life.age + (isOlder ? 1 : 0)
    this.#connection.transaction(() => {
      if (isOlder) this.#connection.run('UPDATE lives SET age = ? WHERE starts = ?', age, starts)
      for (const [peer, life] of known) {
        if (life === null) {
          this.#connection.run('DELETE FROM peer_lives WHERE peer = ?', peer)
          continue
        }
        this.#connection.run(
          `INSERT OR REPLACE INTO peer_lives (peer, starts, id, age, last_term, last_index)
           VALUES (?, ?, ?, ?, ?, ?)`,
          peer,
          life.starts,
          life.id,
          life.age,
          life.lastTerm,
          life.lastIndex,
        )
      }
    })
    this.#life = { ...this.#life, age }
  }

  successions(): readonly Succession[] {
    return this.#successions
  }

  setSuccessions(successions: readonly Succession[]): void {
    this.#connection.run('UPDATE node SET successions = ?', JSON.stringify(successions))
    this.#successions = successions
  }

  supersede(reason: string): void {
    this.#connection.run('UPDATE node SET superseded = ?', reason)
  }

  writtenRows(): number {
    return this.#connection.writtenRows()
  }

  sizeBytes(): number {
    if (this.#measuredBytes === null || this.#addedBytes >= measureAfterBytes) {
      this.#measuredBytes = this.#connection.sizeBytes()
      this.#addedBytes = 0
    }
    return this.#measuredBytes + this.#addedBytes
  }

  /** Removes the bytes of deleted rows from the files, as `Connection.wipe`. */
  async wipe(pause: () => Promise<void>): Promise<void> {
    await this.#connection.wipe(pause)
  }

  close(): void {
    this.#connection.close()
  }
}
