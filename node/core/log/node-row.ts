/**
 * The one row of the table `node`. It has a checksum, because a node with a wrong term or vote could elect a
 * second primary.
 */

import { crc32 } from 'node:zlib'
import { emptyConfig } from '#node/core/raft/config.ts'
import type { Connection } from '#node/core/sqlite/connection.ts'
import { CorruptDatabaseError } from '#util/errors.ts'
import type { MemberId } from '#util/ids.ts'

type NodeRow = {
  readonly member_id: string
  readonly private_key: Buffer
  readonly cluster_id: string | null
  readonly term: number
  readonly vote: string | null
  readonly snapshot_index: number
  readonly snapshot_term: number
  readonly snapshot_config: string
  readonly stale_reason: string | null
}

const columns = [
  'member_id',
  'private_key',
  'cluster_id',
  'term',
  'vote',
  'snapshot_index',
  'snapshot_term',
  'snapshot_config',
  'stale_reason',
] as const

function computeCrc(row: NodeRow): number {
  return crc32(JSON.stringify(columns.map((column) => row[column])))
}

function write(connection: Connection, row: NodeRow): void {
  const sql = `INSERT OR REPLACE INTO node (id, crc, member_id, private_key, cluster_id, term, vote,
    snapshot_index,
    snapshot_term, snapshot_config, stale_reason) VALUES (1, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)`
  connection.run(sql, computeCrc(row), ...columns.map((column) => row[column]))
}

/** Writes the identity of a new `log.db`. */
export function createNode(connection: Connection, memberId: MemberId, privateKey: Uint8Array): void {
  write(connection, {
    member_id: memberId,
    private_key: Buffer.from(privateKey),
    cluster_id: null,
    term: 0,
    vote: null,
    snapshot_index: 0,
    snapshot_term: 0,
    snapshot_config: JSON.stringify(emptyConfig),
    stale_reason: null,
  })
}

/**
 * Returns the row.
 * @throws CorruptDatabaseError, after reporting it
 */
export function readNode(connection: Connection): NodeRow {
  const row = connection.one<NodeRow & { crc: number }>('SELECT * FROM node')
  if (row !== undefined && computeCrc(row) === row.crc) return row
  const failure = new CorruptDatabaseError(
    connection.file,
    'damaged: the row with the node’s identity, term and vote is missing or fails its checksum',
  )
  connection.fail(failure)
  throw failure
}

/**
 * Changes some columns of the row. It verifies the row's checksum first, so that a damaged value is never
 * rewritten with a valid checksum. Throws like `readNode`.
 */
export function updateNode(connection: Connection, changes: Partial<NodeRow>): void {
  write(connection, { ...readNode(connection), ...changes })
}
