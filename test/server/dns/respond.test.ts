import packet, { type Packet, type Question } from 'dns-packet'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import type { ZoneAnswer } from '#node/ops/balancer/port.ts'
import { respond, type Channel } from '#server/dns/respond.ts'

const zone: ZoneAnswer = {
  zone: 'nodes.shop.test',
  nameServers: ['a.shop.test', 'b.shop.test'],
  addresses: ['192.0.2.1', '192.0.2.2', '2001:db8::1'],
  isUncertain: false,
}
const edns = {
  name: '.',
  type: 'OPT',
  udpPayloadSize: 4_096,
  extendedRcode: 0,
  ednsVersion: 0,
  flags: 0,
  flag_do: false,
  options: [],
} as const

const toQuery = (name: string, type: string, more: object = {}): Buffer =>
  packet.encode({ id: 7, type: 'query', questions: [{ name, type } as Question], ...(more as Packet) })

function ask(query: Buffer, answer = zone, channel: Channel = 'udp') {
  const response = packet.decode(respond(query, answer, channel)!)
  const listData = (records: Packet['answers'] = []) =>
    records.map((record) => (record.type === 'SOA' ? 'SOA' : (record as { data: string }).data)).toSorted()
  const { rcode } = response as { rcode?: string }
  const summary = [rcode, response.flag_aa && 'aa', response.flag_tc && 'tc'].filter(Boolean).join(' ')
  return {
    response,
    summary,
    answers: listData(response.answers),
    authorities: listData(response.authorities),
  }
}

describe('a query', () => {
  test.each([
    ['nodes.shop.test', 'A', 'NOERROR aa', ['192.0.2.1', '192.0.2.2'], []],
    ['nodes.shop.test', 'AAAA', 'NOERROR aa', ['2001:db8::1'], []],
    ['nodes.shop.test', 'NS', 'NOERROR aa', zone.nameServers, []],
    ['nodes.shop.test', 'SOA', 'NOERROR aa', ['SOA'], []],
    ['nodes.shop.test', 'ANY', 'NOERROR aa', ['SOA'], []],
    ['nodes.shop.test', 'CAA', 'NOERROR aa', [], ['SOA']],
    ['nodes.shop.test', 'UNKNOWN_65', 'NOERROR aa', [], ['SOA']],
    ['x.nodes.shop.test', 'A', 'NXDOMAIN aa', [], ['SOA']],
    ['nodes.shop.test', 'AXFR', 'REFUSED', [], []],
    ['xnodes.shop.test', 'A', 'REFUSED', [], []],
    ['shop.test', 'A', 'REFUSED', [], []],
    ['.', 'NS', 'REFUSED', [], []],
  ])('for %s %s gets %s', (name, type, summary, answers, authorities) => {
    const result = ask(toQuery(name, type, { flags: packet.RECURSION_DESIRED }))
    expect(result).toMatchObject({ summary, answers, authorities })
    expect(result.response).toMatchObject({
      id: 7,
      flag_rd: true,
      flag_ra: false,
      questions: [{ name, type }],
    })
  })

  test('gets its own letter case back, and answers that live for ten seconds', () => {
    const { response } = ask(toQuery('NoDeS.sHop.test', 'AAAA'))
    expect(response.answers).toMatchObject([{ name: 'NoDeS.sHop.test', ttl: 10 }])
    expect(ask(toQuery('nodes.shop.test', 'MX')).response.authorities).toMatchObject([
      { ttl: 10, data: { minimum: 10 } },
    ])
  })

  test('whose name is no text gets that name back byte for byte', () => {
    const query = toQuery('abc.nodes.shop.test', 'A')
    query.set([0xff, 0, 0x2e], 13)
    expect(ask(query).summary).toBe('NXDOMAIN aa')
    expect(respond(query, zone, 'udp')!.subarray(12, query.length)).toEqual(query.subarray(12))
  })

  test('with EDNS gets EDNS 0 with its DO flag, and BADVERS for a later version', () => {
    const withEdns = (more: object) => ask(toQuery(zone.zone, 'A', { additionals: [{ ...edns, ...more }] }))
    expect(withEdns({ flags: 0xffff }).response.additionals).toMatchObject([
      { udpPayloadSize: 1_232, flags: 0x8000 },
    ])
    expect(withEdns({ ednsVersion: 1 })).toMatchObject({
      answers: [],
      response: { additionals: [{ ednsVersion: 0, extendedRcode: 1 }] },
    })
    expect(ask(toQuery(zone.zone, 'A')).response.additionals).toEqual([])
  })

  test('of another class, opcode or form gets an error', () => {
    expect(ask(toQuery('', '', { questions: [{ name: zone.zone, type: 'A', class: 'CH' }] })).summary).toBe(
      'REFUSED',
    )
    expect(ask(toQuery(zone.zone, 'SOA', { flags: 5 << 11 })).summary).toBe('NOTIMP')
    expect(ask(toQuery('', '', { questions: [] })).summary).toBe('FORMERR')
    expect(ask(toQuery(zone.zone, 'A', { additionals: [edns, edns] })).summary).toBe('FORMERR')
    expect(ask(toQuery(zone.zone, 'A').subarray(0, -1)).summary).toBe('FORMERR')
  })
})

describe('the size of a response', () => {
  test('is four addresses at most, and each host gets its turn', () => {
    const addresses = Array.from({ length: 12 }, (_, index) => `192.0.2.${index}`)
    const answers = Array.from(
      { length: 200 },
      () => ask(toQuery(zone.zone, 'A'), { ...zone, addresses }).answers,
    )
    expect(new Set(answers.map(({ length }) => length))).toEqual(new Set([4]))
    expect(new Set(answers.flat())).toEqual(new Set(addresses))
  })

  test('is truncated over UDP if it exceeds what the client takes', () => {
    const large = { ...zone, nameServers: Array.from({ length: 20 }, (_, index) => `host${index}.shop.test`) }
    expect(ask(toQuery(zone.zone, 'NS'), large)).toMatchObject({ summary: 'NOERROR aa tc', answers: [] })
    expect(ask(toQuery(zone.zone, 'NS', { additionals: [edns] }), large).answers).toHaveLength(20)
    expect(ask(toQuery(zone.zone, 'NS'), large, 'tcp').answers).toHaveLength(20)
  })
})

test('a damaged query never throws, is never amplified past the rate limit, and a response gets no response', async () => {
  const valid = toQuery(zone.zone, 'A', {
    additionals: [{ ...edns, options: [{ code: 8, ip: '192.0.2.0', sourcePrefixLength: 24 }] }],
  })
  const edit = fc.tuple(fc.nat(valid.length - 1), fc.nat(255))
  const damaged = fc
    .tuple(fc.array(edit, { maxLength: 4 }), fc.nat(2 * valid.length))
    .map(([edits, length]) => {
      const message = Buffer.from(valid)
      for (const [at, byte] of edits) message[at] = byte
      return message.subarray(0, length)
    })
  const noise = fc.uint8Array({ maxLength: 80 }).map((bytes) => Buffer.from(bytes))
  await fc.assert(
    fc.property(fc.oneof({ arbitrary: damaged, weight: 9 }, { arbitrary: noise, weight: 1 }), (message) => {
      const response = respond(message, zone, 'udp')
      expect(response === null).toBe(message.length < 12 || message[2]! >= 0x80)
      if (response === null) return
      expect(packet.decode(response).id).toBe(message.readUInt16BE(0))
      expect(respond(response, zone, 'udp')).toBeNull()
      expect(respond(message, zone, 'limited-udp')!.length).toBeLessThanOrEqual(message.length)
    }),
    { numRuns: 5_000 },
  )
})
