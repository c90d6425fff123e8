/**
 * The first words between two nodes. The proof signs both peer ids with the cluster secret, and noise has authenticated them.
 * So a recorded proof is worth nothing on any other connection, and need not be fresh. The hello then tells about the node.
 */
import { z } from 'zod'
import { Fault } from '../kit/faults.ts'
import type { Signal } from '../kit/signal.ts'
import { clusterIdSchema, lifeIdSchema, memberIdSchema, text } from '../kit/id-schemas.ts'
import type { ClusterId, MemberId } from '../kit/ids.ts'

/**
 * The versions of the peer protocol that this program speaks. Two nodes work together if they have one in common, so each release
 * speaks the newest one of the release before, too.
 */
export const peerProtocol = { oldest: 3, newest: 5 } as const
/** From this version on, a peer takes gossip from the lane, too. */
export const laneGossipProtocol = 4
/** From this version on, a peer responds to `ping` frames and handles `relay` frames. */
export const relayProtocol = 5
/** Each hello carries the newest successions. Members of a cluster from before that many recoveries are not told. */
export const successionsMax = 4

const term = z.int().min(0)
const index = z.int().min(0)

const successionSchema = z.object({
  from: clusterIdSchema,
  to: clusterIdSchema,
  by: memberIdSchema,
  signature: text().max(128),
  addresses: z.array(text().max(300)).max(1_000).readonly(),
})

type Versions = { readonly oldest: number; readonly newest: number }

function named({ oldest, newest }: Versions): string {
  return oldest === newest ? `version ${newest}` : `versions ${oldest} to ${newest}`
}

/** The first frame, both ways. It says nothing about the node. */
export const proofSchema = z.object({
  /** The newest version that the sender speaks, and the oldest. */
  protocol: z.int(),
  oldestProtocol: z.int().optional(),
  /** A signature by each key of the sender's keyring. */
  signatures: z.array(text().max(64)).max(16),
})
export type Proof = z.infer<typeof proofSchema>

/** A node tells a peer that has proved the secret about itself, and tells it again when it has joined a cluster. */
export const helloSchema = z.object({
  /** Null: a node that belongs to no cluster yet; it may only ask to join. */
  clusterId: clusterIdSchema.nullable(),
  /** The cluster with which the shop began, before any restore or recovery (cluster/timelines/). Nodes of 0.5 omit it and `url`. */
  origin: clusterIdSchema.optional(),
  node: text().max(63),
  url: text().max(300).optional(),
  /** Starts of this node so far, and the random id of this one: on disk before the first hello. */
  starts: z.int().min(1),
  life: lifeIdSchema,
  /** The newest life of the receiver that the sender has met, so that a restored copy is noticed. */
  knows: z.object({ id: lifeIdSchema, age: index }).nullable(),
  /** The clusters before this one, which it continues (cluster/lives/succession-rules.ts). */
  successions: z.array(successionSchema).max(successionsMax).readonly(),
  /** Its log's last entry, so that a member that went back in time is noticed. */
  lastTerm: term,
  lastIndex: index,
})
export type Hello = z.infer<typeof helloSchema>

/** The part of the keyring that proofs need. */
export type ProofSigner = {
  /** A signature by each key of the secret. */
  sign(label: 'hello', payload: string): readonly string[]
  /** One of the signatures is by one of its keys. */
  verify(label: 'hello', payload: string, signatures: readonly string[]): boolean
  /** The keys have changed. */
  readonly changed: Signal
}

/** The versions are signed, too, so nobody between two nodes can make them speak an older one. */
function payload(from: MemberId, to: MemberId, { oldest, newest }: Versions): string {
  return JSON.stringify([newest, oldest, from, to])
}

export function makeProof(
  signer: ProofSigner,
  from: MemberId,
  to: MemberId,
  versions: Versions = peerProtocol,
): Proof {
  const signatures = [...signer.sign('hello', payload(from, to, versions))]
  return { protocol: versions.newest, oldestProtocol: versions.oldest, signatures }
}

/** Throws the Fault that says why the proof of `from`, received by `to`, is not acceptable. */
export function checkProof(signer: ProofSigner, proof: Proof, from: MemberId, to: MemberId): void {
  const { protocol: newest, oldestProtocol: oldest = newest } = proof
  if (newest < peerProtocol.oldest || oldest > peerProtocol.newest)
    throw new Fault(
      'conflict',
      `the peer speaks ${named({ oldest, newest })} of the peer protocol and this node ${named(peerProtocol)}; see docs/upgrading.md`,
    )
  if (!signer.verify('hello', payload(from, to, { oldest, newest }), proof.signatures))
    throw new Fault(
      'forbidden',
      "the peer does not hold this cluster's secret; the secret files of two nodes must have a key in common",
    )
}

/** A node without a cluster may meet any; two clusters never mix. */
export function checkCluster(hello: Hello, ownCluster: ClusterId | null): void {
  if (ownCluster === null || hello.clusterId === null || hello.clusterId === ownCluster) return
  throw new Fault(
    'forbidden',
    `the peer belongs to cluster ${hello.clusterId} and this node to cluster ${ownCluster}; a node can't be moved between clusters, empty its data directory to let it join another`,
  )
}
