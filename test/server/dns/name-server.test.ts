import { createSocket } from 'node:dgram'
import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { connect } from 'node:net'
import { buffer } from 'node:stream/consumers'
import packet from 'dns-packet'
import { expect, onTestFinished, test, vi } from 'vitest'
import type { ZoneAnswer } from '#node/ops/balancer/port.ts'
import { NameServer, listDnsHosts, nameServerLimits, uncertainDelayMs } from '#server/dns/name-server.ts'
import { publishAnswers } from '#server/dns/publish.ts'
import { systemClock, systemLogger } from '#server/runtime/system.ts'
import { claimBasePort } from '#test/fixtures/ports.ts'

const host = '127.0.0.1'
const answer: ZoneAnswer = {
  zone: 'nodes.shop.test',
  nameServers: ['a.shop.test'],
  addresses: ['192.0.2.1'],
  isUncertain: false,
}
const query = (id: number) => ({
  id,
  type: 'query' as const,
  questions: [{ name: answer.zone, type: 'A' as const }],
})

async function claimPort() {
  const { port, release } = await claimBasePort()
  onTestFinished(release)
  const resolve = () => {
    const resolver = new Resolver({ timeout: 5_000, tries: 1 })
    resolver.setServers([`${host}:${port}`])
    return resolver.resolve4(answer.zone).catch(({ code }) => code)
  }
  return { port, resolve }
}

async function start() {
  const { port, resolve } = await claimPort()
  const server = Object.assign(new NameServer(), { answer })
  onTestFinished(() => server.close())
  expect(await server.listen([host], port)).toEqual(new Map())
  return { server, port, resolve }
}

test('past the rate limit, a query over UDP gets a truncated response, and a resolver still gets its answer over TCP', async () => {
  const { port, resolve } = await start()
  // Stop the clock, so that all queries fall into one second.
  const now = vi.spyOn(performance, 'now').mockReturnValue(0)
  onTestFinished(() => now.mockRestore())
  await using socket = createSocket('udp4')
  const truncated: boolean[] = []
  for (let id = 0; id <= nameServerLimits.queriesPerNetworkAndSecond; id += 1) {
    socket.send(packet.encode(query(id)), port, host)
    truncated.push(packet.decode((await once(socket, 'message'))[0]).flag_tc)
  }
  expect(truncated.indexOf(true)).toBe(nameServerLimits.queriesPerNetworkAndSecond)
  expect(await resolve()).toEqual(answer.addresses)
})

test('a connection may carry several queries, in any pieces, and gets its responses after it has closed its side', async () => {
  const { server, port } = await start()
  server.answer = { ...answer, isUncertain: true }
  const socket = connect(port, host).setNoDelay()
  for (const byte of Buffer.concat([1, 2].map((id) => packet.streamEncode(query(id)))))
    await new Promise((resolve) => socket.write(Buffer.of(byte), resolve))
  const responses = await buffer(socket.end())
  const halves = [responses, responses.subarray(responses.length / 2)]
  expect(halves.map((bytes) => packet.streamDecode(bytes).id)).toEqual([1, 2])
})

test('idle connections make room for a new one', async () => {
  const { port } = await start()
  const idle = []
  for (let count = 0; count < nameServerLimits.connectionsPerNetwork; count += 1) {
    idle.push(connect(port, host).resume())
    await once(idle.at(-1)!, 'connect')
  }
  const closed = once(idle[0]!, 'close')
  const response = await buffer(connect(port, host).end(packet.streamEncode(query(1))))
  expect(packet.streamDecode(response).answers).toMatchObject([{ data: '192.0.2.1' }])
  await closed
})

test('an uncertain answer is held back', async () => {
  const { server, resolve } = await start()
  server.answer = { ...answer, isUncertain: true }
  const startMs = performance.now()
  expect(await resolve()).toEqual(answer.addresses)
  expect(performance.now() - startMs).toBeGreaterThan(uncertainDelayMs - 50)
})

test('an address that is in use is reported, and is bound once it is free', async () => {
  const { server, port, resolve } = await start()
  const second = Object.assign(new NameServer(), { answer: { ...answer, addresses: ['192.0.2.2'] } })
  onTestFinished(() => second.close())
  expect((await second.listen([host], port)).get(host)).toContain('EADDRINUSE')
  await server.listen([], port)
  await expect.poll(() => second.listen([host], port)).toEqual(new Map())
  expect(await resolve()).toEqual(['192.0.2.2'])
})

test('a wildcard leaves the loopback addresses to systemd-resolved', () => {
  expect(listDnsHosts('::').filter((address) => /^(127\.|::1$|fe80:)/.test(address))).toEqual([])
  expect(listDnsHosts(host)).toEqual([host])
})

test('the thread’s port is open only while the node has an answer and keeps sending it', async () => {
  const { port, resolve } = await claimPort()
  const system = systemClock()
  let isHung = false
  const clock = Object.create(system, {
    timer: { value: (delayMs: number, work: () => void) => system.timer(delayMs, () => isHung || work()) },
    monotonicMs: { value: () => performance.now() },
  })
  let current: ZoneAnswer | null = answer
  const thread = publishAnswers(
    { clock, logger: systemLogger({ level: 'error', base: {} }) },
    { host, port },
    () => current,
  )
  onTestFinished(() => thread.terminate())
  const waitFor = (expected: unknown) => expect.poll(resolve, { timeout: 20_000 }).toEqual(expected)
  await waitFor(answer.addresses)
  current = null
  await waitFor('ECONNREFUSED')
  current = answer
  await waitFor(answer.addresses)
  isHung = true
  await waitFor('ECONNREFUSED')
})
