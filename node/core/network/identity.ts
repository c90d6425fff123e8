/**
 * A node's identity is an Ed25519 key pair. The member id is its libp2p peer id, which embeds the public key.
 */

import { generateKeyPairSync } from 'node:crypto'
import { privateKeyFromProtobuf, privateKeyFromRaw, privateKeyToProtobuf } from '@libp2p/crypto/keys'
import type { Ed25519PrivateKey, PeerId, PrivateKey } from '@libp2p/interface'
import { peerIdFromPrivateKey, peerIdFromString } from '@libp2p/peer-id'
import { assert } from '#util/errors.ts'
import { parseMemberId, type MemberId } from '#util/ids.ts'

/** Generates an identity. `privateKey` is in libp2p's protobuf encoding. */
export function createIdentity(): { memberId: MemberId; privateKey: Uint8Array } {
  const jwk = generateKeyPairSync('ed25519').privateKey.export({ format: 'jwk' })
  // libp2p's raw key format: the seed followed by the public key (RFC 8032, section 5.1.5).
  const raw = Buffer.concat([
    Buffer.from(jwk.d as string, 'base64url'),
    Buffer.from(jwk.x as string, 'base64url'),
  ])
  const key = privateKeyFromRaw(raw) as Ed25519PrivateKey
  return { memberId: toMemberId(peerIdFromPrivateKey(key)), privateKey: privateKeyToProtobuf(key) }
}

/** Converts a libp2p peer id to a member id. */
export function toMemberId(peer: PeerId): MemberId {
  return parseMemberId(peer.toString())
}

/** Converts a member id to a libp2p peer id. */
export function toPeerId(member: MemberId): PeerId {
  return peerIdFromString(member)
}

/** Decodes the identity's private key and asserts that it matches the member id. */
export function decodePrivateKey(identity: { memberId: MemberId; privateKey: Uint8Array }): PrivateKey {
  const key = privateKeyFromProtobuf(identity.privateKey)
  assert(
    peerIdFromPrivateKey(key).toString() === identity.memberId,
    'the stored private key must belong to the stored member id',
  )
  return key
}
