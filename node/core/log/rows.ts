import type { RaftConfig } from '#node/core/raft/types.ts'
import type { Connection, Durability } from '#node/core/sqlite/connection.ts'
import { Meta } from '#node/core/sqlite/meta.ts'
import { Emitter } from '#util/emitter.ts'
import type { Generations } from '#util/generations.ts'
import type { ClusterId, LogIndex, Term } from '#util/ids.ts'
import { initialCalendar, type Calendar } from './calendar.ts'
import { VersionTable } from './catalog-versions.ts'
import { DeduplicationTable } from './deduplication.ts'
import { isInEffect, type ClusterLevel, type Feature } from './feature-level.ts'

/** The last applied log entry, and the Raft configuration as of that entry. */
export type AppliedState = { index: LogIndex; term: Term; config: RaftConfig }
/** The applied state of an empty database. */
const nothingApplied: AppliedState = { index: 0, term: 0, config: { voters: [], learners: [] } }

/** The kind of a command whose `apply` threw an exception, and when that happened. */
type FailedCommand = { readonly kind: string; readonly atMs: number }

/** The log's own state in `shop.db`: the applied index, cluster time, stored results and catalog versions. */
export class LogRows {
  protected readonly connection: Connection
  protected readonly meta: Meta
  readonly results: DeduplicationTable
  readonly versions: VersionTable
  /** Emitted synchronously when a snapshot has replaced the rows. */
  readonly replaced = new Emitter<[by: 'full' | 'catalog']>()

  constructor(connection: Connection, metaKeys: readonly string[]) {
    this.connection = connection
    this.meta = new Meta(connection, metaKeys)
    this.results = new DeduplicationTable(connection)
    this.versions = new VersionTable(connection, this.meta)
  }

  /** Runs `work` atomically. An exception rolls back only the writes of `work`. */
  transaction<T>(work: (rows: this) => T, durability?: Durability): T {
    return this.connection.transaction(() => work(this), durability)
  }

  /** Like `flushed`, but blocks. */
  flush(): void {
    this.connection.flush()
  }

  /**
   * Resolves once the applied rows are durable. Await it before log compaction deletes the entries that could
   * redo them.
   */
  async flushed(): Promise<void> {
    await this.connection.flushed()
  }

  /** See `Connection.pendingRestart`. */
  pendingRestart(): Promise<void> | null {
    return this.connection.pendingRestart()
  }

  clusterId(): ClusterId | null {
    return this.meta.clusterId()
  }

  setClusterId(clusterId: ClusterId): void {
    this.meta.setClusterId(clusterId)
  }

  applied(): AppliedState {
    return this.meta.get('applied', nothingApplied)
  }

  setApplied({ index, term, config }: AppliedState): void {
    this.meta.set('applied', { index, term, config })
  }

  /** Returns the checksum of the applied entries. See `extendChecksum`. */
  logChecksum(): number {
    return this.meta.get('log_checksum', 0)
  }

  setLogChecksum(checksum: number): void {
    this.meta.set('log_checksum', checksum)
  }

  /**
   * Returns the generations of the applied entries, including those before a restore. A generation is the
   * random id of a Raft term, by which forked logs are told apart.
   */
  generations(): Generations {
    return this.meta.get<Generations>('generations', [])
  }

  setGenerations(generations: Generations): void {
    if (generations !== this.generations()) this.meta.set('generations', generations)
  }

  /**
   * Returns the log index and time of the last applied command that was not routine maintenance
   * (`isHousekeeping`), or zeros.
   */
  lastChange(): { readonly index: LogIndex; readonly atMs: number } {
    return this.meta.get('last_change', { index: 0, atMs: 0 })
  }

  setLastChange(index: LogIndex, atMs: number): void {
    this.meta.set('last_change', { index, atMs: Math.floor(atMs) })
  }

  /** Returns the cluster's feature level, or null before `cluster.create`. */
  clusterLevel(): ClusterLevel | null {
    return this.meta.get<ClusterLevel | null>('cluster_level', null)
  }

  /**
   * Returns whether the cluster's feature level enables a feature. If so, every member can read what the
   * feature writes, and no member can be downgraded to a release that can't.
   */
  supports(feature: Feature): boolean {
    return isInEffect(feature, this.clusterLevel())
  }

  setClusterLevel(level: ClusterLevel | null): void {
    this.meta.set('cluster_level', level)
  }

  /** Returns the last command whose `apply` threw an exception, or null. */
  failedCommand(): FailedCommand | null {
    return this.meta.get<FailedCommand | null>('failed_command', null)
  }

  setFailedCommand(kind: string): void {
    this.meta.set('failed_command', { kind, atMs: this.calendarMs() })
  }

  /**
   * Returns the index of the last log entry of version 1 (a command instead of rows) that was applied to
   * these rows, or 0. The migration to the `baseline` stored this index.
   *
   * The entries through this index can't be replayed. So the backup bucket needs a full backup that was taken
   * after it, and the shop may not have finished taking one before its upgrade.
   */
  replayBarrier(): LogIndex {
    return this.meta.get('replay_barrier', 0)
  }

  clearApplied(): void {
    this.meta.delete('applied')
    this.meta.delete('log_checksum')
    this.meta.delete('generations')
  }

  /**
   * Returns how this node receives changes: from the log (voters and learners) or by broadcast (all other
   * members).
   */
  replicationMode(): 'log' | 'broadcast' {
    return this.meta.get<'log' | 'broadcast'>('replication_mode', 'broadcast')
  }

  setReplicationMode(mode: 'log' | 'broadcast'): void {
    this.meta.set('replication_mode', mode)
  }

  /**
   * Returns the reason why these rows were marked as differing from the other members' rows, or null if they
   * are not marked. Installing a full snapshot clears the mark.
   */
  diverged(): string | null {
    return this.meta.get<string | null>('diverged', null)
  }

  setDiverged(reason: string): void {
    this.meta.set('diverged', reason)
  }

  /**
   * Returns the persisted cluster time (the replicated clock by which rows expire), or 0 if there is none.
   */
  clusterTimeMs(): number {
    return this.meta.get('cluster_time_ms', 0)
  }

  setClusterTimeMs(timeMs: number): void {
    this.meta.set('cluster_time_ms', timeMs)
  }

  calendar(): Calendar {
    return this.meta.get('calendar', initialCalendar)
  }

  setCalendar(calendar: Calendar): void {
    this.meta.set('calendar', calendar)
  }

  /** Returns the calendar's time as of the last applied command, to within a second. */
  calendarMs(): number {
    return this.clusterTimeMs() + this.calendar().offsetMs
  }
}
