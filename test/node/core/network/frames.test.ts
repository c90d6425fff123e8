import { describe, expect, test } from 'vitest'
import { parseAddress, toMultiaddr } from '#node/core/network/address.ts'
import {
  FrameReader,
  encodeFrame,
  errorFromWire,
  errorToWire,
  parseFrame,
  frameSizeBytesMax,
  type Frame,
} from '#node/core/network/frames.ts'
import { checkCluster, checkProof, makeProof, peerProtocol } from '#node/core/network/handshake.ts'
import { createIdentity, toMemberId, toPeerId, decodePrivateKey } from '#node/core/network/identity.ts'
import { Keyring } from '#server/secrets/keyring.ts'
import { seededRandom } from '#test/sim/machines/random.ts'
import { SoukError } from '#util/errors.ts'
import { parseMemberId } from '#util/ids.ts'
import { clusterA, clusterB, buildHello } from './transport-fixture.ts'

describe('frames', () => {
  test('round-trip however the bytes are chunked', () => {
    const random = seededRandom(11)
    const frames: Frame[] = Array.from({ length: 200 }, (_, id) => ({
      kind: 'response',
      id,
      value: { text: 'ü'.repeat(random.below(3_000)) },
    }))
    const bytes = Buffer.concat(frames.map((frame) => encodeFrame(frame) as Buffer))
    const reader = new FrameReader()
    const seen: unknown[] = []
    for (let at = 0; at < bytes.length;) {
      const size = 1 + random.below(random.pick([3, 100, 20_000]))
      reader.push(bytes.subarray(at, at + size))
      at += size
      for (let text = reader.next(); text !== null; text = reader.next()) {
        const parsed = parseFrame(text)
        seen.push(parsed.ok ? parsed.frame : parsed)
      }
    }
    expect(seen).toEqual(frames)
  })

  test('that are too large are neither sent nor accepted', () => {
    expect(encodeFrame({ kind: 'response', id: 1, value: 'x'.repeat(frameSizeBytesMax) })).toBeNull()
    const reader = new FrameReader()
    reader.push(Buffer.from([0xff, 0xff, 0xff, 0xff]))
    expect(() => reader.next()).toThrow(SoukError)
  })

  test.each([
    ['', 'not JSON', null],
    ['[]', 'not a frame', null],
    ['{"kind":"__proto__"}', 'unknown frame kind', null],
    ['{"kind":"raft","message":{"kind":"heartbeat","term":1.5,"commitIndex":0,"round":0}}', 'raft', null],
    ['{"kind":"request","request":{"kind":"members"}}', 'request: id:', null],
    ['{"kind":"request","id":3,"request":null}', 'request: no kind', 3],
  ])('%s is malformed', (text, reason, requestId) => {
    const parsed = parseFrame(text)
    expect(parsed).toMatchObject({ ok: false, requestId })
    expect(parsed.ok ? '' : parsed.reason).toContain(reason)
  })

  test('a SoukError keeps its code, data and retry delay; other errors reveal no details', () => {
    const error = new SoukError('behind', 'wait', { version: 3 }, { retryAfterSeconds: 1 })
    const parsed = parseFrame(JSON.stringify({ kind: 'error', id: 1, error: errorToWire(error) }))
    if (!parsed.ok || parsed.frame.kind !== 'error') throw new Error('a fault')
    expect(errorFromWire(parsed.frame.error)).toEqual(error)
    expect(errorToWire(new Error('password'))).toMatchObject({ code: 'internal' })
    expect(JSON.stringify(errorToWire(new Error('password')))).not.toContain('password')
  })
})

describe('the handshake', () => {
  const key = (byte: number): string => `${byte}:${Buffer.alloc(32, byte).toString('base64')}`
  const keyring = new Keyring(key(7))
  const one = parseMemberId('one')
  const other = parseMemberId('other')
  const proof = makeProof(keyring, one, other)

  test('a proof of the cluster secret is valid only from its sender to its receiver', () => {
    expect(() => checkProof(keyring, proof, one, other)).not.toThrow()
    expect(() => checkProof(keyring, proof, other, one)).toThrow('does not hold')
    expect(() => checkProof(keyring, proof, one, parseMemberId('third'))).toThrow('does not hold')
    expect(() => checkProof(keyring, proof, parseMemberId('third'), other)).toThrow('does not hold')
  })

  test('two releases work together if they have a version of the protocol in common', () => {
    const { oldest, newest } = peerProtocol
    const check = (versions: { oldest: number; newest: number }) => () =>
      checkProof(keyring, makeProof(keyring, one, other, versions), one, other)
    expect(check({ oldest: newest, newest: newest + 1 })).not.toThrow()
    expect(check({ oldest: oldest - 1, newest: oldest })).not.toThrow()
    expect(check({ oldest: newest + 1, newest: newest + 2 })).toThrow(
      `versions ${newest + 1} to ${newest + 2}`,
    )
    for (const version of [14, 16])
      expect(check({ oldest: version, newest: version })).toThrow(/rc\.2 or earlier.* with 1\.0\.0-rc\.3/)
    // The offered versions are signed, which prevents a downgrade.
    expect(() => checkProof(keyring, { ...proof, oldestProtocol: 1 }, one, other)).toThrow('does not hold')
  })

  test('a proof of the cluster secret is accepted if the two nodes have at least one key in common', () => {
    const both = new Keyring(`${key(8)}\n${key(7)}`)
    expect(() => checkProof(both, proof, one, other)).not.toThrow()
    expect(() => checkProof(keyring, makeProof(both, one, other), one, other)).not.toThrow()
    expect(() => checkProof(new Keyring(key(8)), proof, one, other)).toThrow('does not hold')
  })

  test('a node from another cluster is rejected, and a node that is in no cluster yet is accepted by any cluster', () => {
    expect(() => checkCluster(buildHello('n1'), clusterA)).not.toThrow()
    expect(() => checkCluster(buildHello('n1'), null)).not.toThrow()
    expect(() => checkCluster(buildHello('n1', { clusterId: null }), clusterB)).not.toThrow()
    expect(() => checkCluster(buildHello('n1'), clusterB)).toThrow('belongs to cluster')
  })
})

describe('addresses and identities', () => {
  test.each([
    ['127.0.0.1:9080', '/ip4/127.0.0.1/tcp/9080'],
    ['[::1]:9080', '/ip6/::1/tcp/9080'],
    ['shop-1.example:1', '/dns/shop-1.example/tcp/1'],
  ])('the address %s converts to the multiaddr %s', (text, expected) => {
    expect(toMultiaddr(text).toString()).toBe(expected)
  })

  test.each(['', 'host', 'host:', ':1', 'host:65536', 'host:x', '[::1:1', 'a b:1', 'a/b:1', '[name]:1'])(
    '%j is not an address',
    (text) => {
      expect(() => parseAddress(text)).toThrow('not an address host:port')
    },
  )

  test('an identity is a fresh Ed25519 key whose member id is its peer id', () => {
    const identity = createIdentity()
    expect(identity.memberId).toMatch(/^12D3KooW/)
    expect(createIdentity().memberId).not.toBe(identity.memberId)
    expect(decodePrivateKey(identity).type).toBe('Ed25519')
    expect(toMemberId(toPeerId(identity.memberId))).toBe(identity.memberId)
    expect(() => decodePrivateKey({ ...identity, memberId: createIdentity().memberId })).toThrow('invariant')
    expect(toMultiaddr('127.0.0.1:1', identity.memberId).toString()).toContain(`/p2p/${identity.memberId}`)
  })
})
