import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import packet, { type Answer } from 'dns-packet'
import { expect, onTestFinished, test } from 'vitest'
import { readDelegation } from '#server/dns/delegation.ts'

const zone = 'nodes.shop.test'
const names = ['www.shop.test', 'shop.test', 'old.test']
const parentRecords = `shop.test NS ns.provider.test, ns.provider.test A 127.0.0.1, shop.test A 192.0.2.1,
  www.shop.test CNAME NODES.shop.test, old.test CNAME elsewhere.test, a.shop.test A 192.0.2.1,
  a.shop.test AAAA 2001:db8::1, b.other.test A 192.0.2.2`
const delegation = `${zone} NS b.other.test, ${zone} NS A.shop.test, ${zone} NS gone.shop.test`

/** Starts one server that is both the system's resolver and the parent zone's name server. */
async function read(lines: string, { failing = '' } = {}) {
  const records = lines.split(/,\s*/).map((line) => {
    const [name, type, data] = line.split(' ')
    return { name, type, data, ttl: type === 'NS' ? 3_600 : 60 } as Answer
  })
  const asked: string[] = []
  const socket = createSocket('udp4', (message, from) => {
    const { id, questions = [], flag_rd: isRecursive } = packet.decode(message)
    const { name, type } = questions[0]!
    if (isRecursive) asked.push(name)
    const found = records.filter((record) => record.name === name && record.type === type)
    const rcode = name === failing ? 2 : records.some((record) => record.name === name) ? 0 : 3
    const sections = name === zone ? { authorities: found } : { answers: found }
    socket.send(
      packet.encode({ id, type: 'response', flags: rcode, questions, ...sections }),
      from.port,
      from.address,
    )
  })
  await once(socket.bind(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void socket.close())
  const { port } = socket.address()
  const result = await readDelegation(zone, names, { resolvers: [`127.0.0.1:${port}`], port })
  expect(asked).not.toContain(zone)
  return result
}

test('a delegation has the name servers’ addresses, each with the longest life of its records, and the names that lead to it', async () => {
  expect(await read(`${parentRecords}, ${delegation}`)).toEqual({
    nameServers: ['a.shop.test', 'b.other.test', 'gone.shop.test'],
    records: [
      { name: 'a.shop.test', address: '192.0.2.1', ttlSeconds: 3_600 },
      { name: 'a.shop.test', address: '2001:db8::1', ttlSeconds: 3_600 },
      { name: 'b.other.test', address: '192.0.2.2', ttlSeconds: 3_600 },
    ],
    balancedNames: ['www.shop.test'],
    fixedRecords: [{ name: 'shop.test', address: '192.0.2.1', ttlSeconds: 60 }],
    unreadNames: [],
  })
})

test('a name without NS records is not delegated', async () => {
  expect(await read(parentRecords)).toMatchObject({ nameServers: [], records: [] })
})

test.each([zone, 'a.shop.test', 'shop.test'])(
  'a failed lookup of %s gives no delegation, and not a part of it',
  async (failing) => {
    expect(await read(`${parentRecords}, ${delegation}`, { failing })).toBeNull()
  },
)

test('a name of the shop whose lookup fails does not hide the delegation', async () => {
  expect(await read(`${parentRecords}, ${delegation}`, { failing: 'old.test' })).toMatchObject({
    records: { length: 3 },
    balancedNames: ['www.shop.test'],
    unreadNames: ['old.test'],
  })
})

test.each([
  ['www.shop.test', ['www.shop.test', 'old.test']],
  ['old.test', ['www.shop.test']],
])(
  'a chain of CNAME records through %s is followed to its end, or to a limit',
  async (name, balancedNames) => {
    const records = `${parentRecords}, ${delegation}, elsewhere.test CNAME ${name}`
    expect(await read(records)).toMatchObject({ balancedNames })
  },
)
