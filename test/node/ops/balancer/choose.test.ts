import { describe, expect, test } from 'vitest'
import { chooseAddresses, listPublicAddresses } from '#node/ops/balancer/choose.ts'
import type { HostState } from '#node/ops/balancer/port.ts'

const states = { o: 'takes-orders', r: 'ready', x: 'responds' } satisfies Record<string, HostState>

/**
 * Chooses at the node a. Each witness has a word such as `ao` for each address that it reaches: the address,
 * whose first letter is the node there, and the state.
 */
function choose(
  seen: Record<string, string>,
  { draining = '', addresses = ['a', 'b', 'c'], members = 'abc' } = {},
) {
  const toSighting = (word: string) => ({
    address: word.slice(0, -1),
    node: word[0]!,
    state: states[word.at(-1) as keyof typeof states],
  })
  const { addresses: chosen, isUncertain } = chooseAddresses({
    self: 'a',
    addresses,
    sightings: new Map(
      Object.entries(seen).map(([node, words]) => [node, words.match(/\S+/g)?.map(toSighting) ?? []]),
    ),
    members: new Map(Array.from(members, (node) => [node, { isDraining: draining.includes(node) }])),
  })
  return chosen.join(' ') + (isUncertain ? ', late' : '')
}

describe('choosing the addresses', () => {
  test.each([
    ['all hosts take orders', { a: 'ao bo co', b: 'ao bo co', c: 'ao bo co' }, 'a b c'],
    ['a host is silent', { a: 'ao bo', b: 'ao bo' }, 'a b'],
    ['another host has lost its public link', { a: 'ao bo', b: 'ao bo', c: 'co' }, 'a b'],
    ['this host has lost its public link', { a: 'ao', b: 'bo co', c: 'bo co' }, 'b c'],
    ['this host is cut off from the majority', { a: 'ar bo co' }, 'b c'],
    ['no host takes orders, and all respond', { a: 'ar br cx', b: 'ar br cx' }, 'a b'],
    ['no host has a certificate, and one is silent', { a: 'ax bx', b: 'ax bx' }, 'a b, late'],
    ['this host reaches no other host', { a: 'ar' }, 'a, late'],
    ['a firewall separates the public ports of all hosts', { a: 'ao', b: 'bo', c: 'co' }, 'a'],
    ['no address responds', { a: '' }, 'a b c, late'],
  ])('when %s', (_, seen, expected) => expect(choose(seen)).toBe(expected))

  test('a draining host is given out only if it serves better than the others', () => {
    expect(choose({ a: 'ao bo co', b: 'ao bo co' }, { draining: 'b' })).toBe('a c')
    expect(choose({ a: 'ar bo', b: 'ar bo' }, { draining: 'b' })).toBe('b')
  })

  test('a host without IPv6 gives out the IPv6 addresses that other hosts reach', () => {
    const addresses = ['a', 'b', 'b6', 'c', 'c6']
    expect(choose({ a: 'ao bo co', b: 'ao bo b6o co c6o', c: 'ao bo co c6o' }, { addresses })).toBe(
      'a b c c6',
    )
  })

  test('neither a removed node nor an address that only a peer still knows is given out', () => {
    expect(choose({ a: 'ao bo co', b: 'ao b2o' }, { members: 'ab' })).toBe('a b')
  })

  test('the only member answers at once, also while other name servers are yet to join', () => {
    expect(choose({ a: 'ax' }, { members: 'a' })).toBe('a')
  })
})

describe('the public addresses', () => {
  const delegated = ['8.1.1.1', '2a00::1']

  test('include a further member’s peer address if the members talk over the delegated addresses', () => {
    const peers = ['8.1.1.1', '8.1.1.4', '10.0.0.5', 'f.example']
    expect(listPublicAddresses(delegated, peers)).toEqual([...delegated, '8.1.1.4'])
  })

  test('include no peer address if the members talk over another network', () => {
    expect(listPublicAddresses(delegated, ['10.0.0.1', '9.1.1.4'])).toEqual(delegated)
  })
})
