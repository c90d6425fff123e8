/** Decides which command runs which test files. See "Tiers" in test/README.md. */

import { execFileSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { basename } from 'node:path'

/**
 * Each test file is in one tier: that with the longest folder that contains the file, unless a `@module-tag`
 * comment in the file names a tier. The folders are below `test/`.
 */
export const tiers = [
  { name: 'quick', folders: ['crdt/', 'node/core/raft/', 'util/'] },
  { name: 'gate', folders: ['', 'chaos/checkers/', 'sim/checkers/', 'sim/faults/', 'sim/machines/'] },
  { name: 'extended', folders: ['processes/', 'browser/', 'chaos/', 'sim/'] },
] as const

/** The name of one of the {@link tiers}. */
export type Tier = (typeof tiers)[number]['name']

/** The extended tier is divided into this many shards, which are numbered from 1. */
export const shardCount = 5

/** The files that a run takes. */
export type Selection = {
  readonly tiers: readonly Tier[]
  /** The only shard of the extended tier that runs, or null for the whole tier. */
  readonly shard: number | null
}

/**
 * Returns the shard of a file of the extended tier. Only the file's name counts, so the file stays in its
 * shard when it moves, and when other files are added. Otherwise a file could miss its turn again and again.
 */
export function findShardOfFile(path: string): number {
  // Any hash would work. With SHA-512, the five shards happened to take about the same time.
  return (hash('sha512', basename(path), 'buffer').readUInt32BE() % shardCount) + 1
}

/**
 * Returns the shard that the gate runs for the checked-out commit. The shard follows from the number of
 * commits, and not from the commit's hash. So five commits in a row run all five shards, and a commit that is
 * amended after a failure gets the same shard again.
 *
 * @throws If the directory is not in a Git repository that has a commit.
 */
export function findShardOfCommit(directory = import.meta.dirname): number {
  const commits = execFileSync('git', ['rev-list', '--count', 'HEAD'], { cwd: directory, encoding: 'utf8' })
  return (Number(commits) % shardCount) + 1
}

/**
 * Returns what a run takes, given its `SOUK_TEST_TIER` and `SOUK_TEST_SHARD`. A run of the gate also takes
 * one shard of the extended tier.
 */
export function toSelection(tier: Tier | 'all', shard: number | null = null): Selection {
  if (tier === 'gate') return { tiers: ['gate', 'extended'], shard: shard ?? findShardOfCommit() }
  if (tier === 'extended') return { tiers: [tier], shard }
  return { tiers: tier === 'all' ? tiers.map(({ name }) => name) : [tier], shard: null }
}
