/**
 * The handshake: each side sends a proof of the cluster secret, then a hello that describes the node. The
 * proof signs both peer ids, which Noise has authenticated, so no other peer can replay it and it needs no
 * nonce.
 */

import { z } from 'zod'
import { describeOldRelease } from '#node/core/sqlite/format.ts'
import type { Emitter } from '#util/emitter.ts'
import { conflict, forbidden } from '#util/errors.ts'
import { generationsSchema } from '#util/generations.ts'
import { clusterIdSchema, incarnationIdSchema, text } from '#util/id-schemas.ts'
import type { ClusterId, MemberId } from '#util/ids.ts'
import { seePage } from '#util/pages.ts'

/**
 * The supported range of peer protocol versions. Two nodes need one version in common, so each release also
 * supports the previous release's newest.
 */
export const peerProtocol = { oldest: 17, newest: 17 } as const
/**
 * The oldest protocol version of any supported release. Older peers get an error that explains how to
 * upgrade.
 */
const firstSupportedProtocol = 17
/** The maximum number of replaced clusters that one fencing record lists. */
export const replacedClustersMax = 50

const term = z.int().min(0)
const index = z.int().min(0)

/**
 * A fencing record: a signed statement that `cluster`, which a restore or recovery created, replaces the
 * clusters in `replaces`. Their nodes stop when they see it. It has one signature for each key of the cluster
 * secret.
 */
export const fencingRecordSchema = z.object({
  cluster: clusterIdSchema,
  replaces: z.array(clusterIdSchema).max(replacedClustersMax),
  signatures: z.array(text().max(64)).max(16),
})
/**
 * The signed statement that a restored or recovered cluster has replaced earlier clusters, which must
 * therefore stop.
 */
export type FencingRecord = z.infer<typeof fencingRecordSchema>

type Versions = { readonly oldest: number; readonly newest: number }

function formatVersions({ oldest, newest }: Versions): string {
  return oldest === newest ? `version ${newest}` : `versions ${oldest} to ${newest}`
}

/**
 * The first frame in each direction. Proves knowledge of the cluster secret and reveals nothing about the
 * node.
 */
export const proofSchema = z.object({
  /** The sender's newest supported protocol version. */
  protocol: z.int(),
  oldestProtocol: z.int(),
  /** One signature per key in the sender's keyring. */
  signatures: z.array(text().max(64)).max(16),
})
/** A peer's proof that it holds the cluster secret. */
export type Proof = z.infer<typeof proofSchema>

/**
 * The sender's description of itself. Sent only to authenticated peers, and again after joining a cluster.
 */
export const helloSchema = z.object({
  /** Null if the node has not joined a cluster yet. Such a node may only send join and bootstrap requests. */
  clusterId: clusterIdSchema.nullable(),
  /**
   * The id of the original cluster from which the sender's cluster descends by restores and recoveries.
   * Absent before the sender has joined a cluster, and if its cluster was restored as a copy.
   */
  origin: clusterIdSchema.optional(),
  node: text().max(63),
  url: text().max(300).optional(),
  /**
   * `starts` counts the node's starts, and `incarnation` is the random id of its current run. Both are
   * already durable.
   */
  starts: z.int().min(1),
  incarnation: incarnationIdSchema,
  /**
   * The latest process run of the receiver that the sender has seen. If the receiver's data directory does
   * not list that run, the directory is an old copy.
   */
  knows: z.object({ id: incarnationIdSchema, age: index }).nullable(),
  /**
   * The sender's last applied log index and its latest generations (random ids of Raft terms), by which the
   * receiver detects a forked log.
   */
  history: z.object({ index, generations: generationsSchema }).optional(),
  /**
   * A fencing record is a signed statement that one cluster has replaced others, which must stop. Normally
   * this is the record of the sender's own cluster, if a restore or recovery created it. If the sender is
   * stopping because its cluster was replaced, this is the record of the replacing cluster.
   */
  fencing: fencingRecordSchema.optional(),
  /**
   * Whether the sender knows a primary. If a link drops large packets, the receiver gets nothing but
   * handshake messages. This field then tells the receiver that the cluster works without it.
   */
  hasPrimary: z.boolean().optional(),
  /** The sender's last log entry, for detecting a member whose log was rolled back. */
  lastTerm: term,
  lastIndex: index,
})
/** A peer's description of itself in the handshake. */
export type Hello = z.infer<typeof helloSchema>

/** The part of the keyring that the handshake needs. */
export type ProofSigner = {
  /** Returns one signature per key. */
  sign(label: 'hello', payload: string): readonly string[]
  /** Returns whether any signature matches any key. */
  verify(label: 'hello', payload: string, signatures: readonly string[]): boolean
  /** Emits when the keys change. */
  readonly changed: Emitter
}

/** Returns the text to sign. It includes the version range to prevent downgrade attacks. */
function payload(from: MemberId, to: MemberId, { oldest, newest }: Versions): string {
  return JSON.stringify([newest, oldest, from, to])
}

/** Creates the proof of the cluster secret that `from` sends to `to`. */
export function makeProof(
  signer: ProofSigner,
  from: MemberId,
  to: MemberId,
  versions: Versions = peerProtocol,
): Proof {
  const signatures = [...signer.sign('hello', payload(from, to, versions))]
  return { protocol: versions.newest, oldestProtocol: versions.oldest, signatures }
}

/**
 * Verifies the proof that `from` sent to `to`.
 * @throws `conflict` if no protocol version is shared, `forbidden` if no signature is valid.
 */
export function checkProof(signer: ProofSigner, proof: Proof, from: MemberId, to: MemberId): void {
  const { protocol: newest, oldestProtocol: oldest } = proof
  if (newest < firstSupportedProtocol) throw conflict(`the peer is refused: ${describeOldRelease()}`)
  if (newest < peerProtocol.oldest || oldest > peerProtocol.newest)
    throw conflict(
      `the peer speaks ${formatVersions({ oldest, newest })} of the peer protocol and this node ` +
        `${formatVersions(peerProtocol)}. ${seePage('troubles/upgrade-failed')}`,
    )
  if (!signer.verify('hello', payload(from, to, { oldest, newest }), proof.signatures))
    throw forbidden(
      "the peer does not hold this cluster's secret; the secret files of two nodes must have a key in common",
    )
}

/**
 * Checks that the peer does not belong to another cluster. A node without a cluster matches any.
 * @throws `forbidden`
 */
export function checkCluster(hello: Hello, ownCluster: ClusterId | null): void {
  if (ownCluster === null || hello.clusterId === null || hello.clusterId === ownCluster) return
  throw forbidden(
    `the peer belongs to cluster ${hello.clusterId} and this node to cluster ${ownCluster}; ` +
      "a node can't be moved between clusters, empty its data directory to let it join another",
  )
}
