/**
 * The cluster's feature level selects the commands and columns that are in use, like Kafka's metadata
 * version and CockroachDB's cluster version. See docs/internals/compatibility.md.
 */

import { z } from 'zod'
import { text } from '#util/id-schemas.ts'
import { seePage } from '#util/pages.ts'

/** Something that an older release can't read. `level` is the feature level of the release that added it. */
export type Feature = { readonly level: number }

/** Validates the version of a release, such as `1.0.0`. */
export const releaseSchema = text().min(1).max(100)

/** Validates the cluster's feature level. */
export const clusterLevelSchema = z.object({
  level: z.int().min(1),
  /** A release that has this level, for messages that say which one to use. */
  release: releaseSchema,
  /** The log index at which the level rose, or 0 if the cluster began with it. */
  index: z.int().min(0),
  /** The cluster time at which the set of the members' releases last changed. */
  upgradedAtMs: z.int().min(0),
})
/** The cluster's feature level. */
export type ClusterLevel = z.infer<typeof clusterLevelSchema>

/** Returns whether a feature is in effect. Before a cluster exists, only those of level 1 are. */
export function isInEffect({ level }: Feature, cluster: ClusterLevel | null): boolean {
  return level <= (cluster?.level ?? 1)
}

/** Returns why a release can't serve a cluster and what to do instead, or null if it can. */
export function findLevelRefusal(releaseLevel: number, cluster: ClusterLevel | null): string | null {
  if (cluster === null || cluster.level <= releaseLevel) return null
  return (
    `the shop has data of Souk ${cluster.release}, which is newer than this release; ` +
    `install ${cluster.release} or later. ${seePage('troubles/upgrade-failed')}`
  )
}
