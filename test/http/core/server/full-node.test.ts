/** A node whose connections are all taken still serves shoppers and its operator. */

import { EventEmitter } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { BlockList, type Socket } from 'node:net'
import { expect, test } from 'vitest'
import { defaultTimeouts } from '#http/core/limits.ts'
import { ClientIpResolver } from '#http/core/server/client-ip.ts'
import { ConnectionLimiter, connectionsMax } from '#http/core/server/connection-limiter.ts'
import { silent } from '#test/fixtures/shop.ts'

const proxy = '10.0.0.1'

function createNode(proxyAddress = proxy) {
  const warnings: object[] = []
  const logger = { ...silent, warn: (data: object) => void warnings.push(data) }
  const trustedProxies = new BlockList()
  trustedProxies.addAddress(proxyAddress)
  const clientIps = new ClientIpResolver({ trustedProxies, isPublicUrlSecure: false }, logger)
  const limiter = new ConnectionLimiter({ clientIps, logger }, 1_000, defaultTimeouts, () => 0)
  /** Opens connections, with a request if there are `headers`. Returns a counter of the open ones. */
  const connect = (remoteAddress: string, count: number, headers?: object): (() => number) => {
    let closed = 0
    for (let index = 0; index < count; index += 1) {
      const socket = Object.assign(new EventEmitter(), {
        remoteAddress,
        bytesRead: 0,
        bytesWritten: 0,
        writableLength: 0,
        destroy: () => {
          closed += 1
          socket.emit('close')
        },
      }) as unknown as Socket
      limiter.add(socket)
      if (headers !== undefined) limiter.admit({ socket, headers } as IncomingMessage)
    }
    return () => count - closed
  }
  return { limiter, connect, warnings }
}

test('at the connection limit, the node closes connections of the heaviest IP addresses to admit others, and logs those addresses', () => {
  const { limiter, connect, warnings } = createNode()
  const early = connect('198.51.100.1', 6)
  const fill = () => Array.from({ length: 10 }, (_, index) => connect(`192.0.2.${index}`, 1_000))
  fill()
  const shoppers = Array.from({ length: 10 }, (_, index) => connect(`203.0.113.${index}`, 6))
  fill()
  expect([early, ...shoppers].map((countOpen) => countOpen())).toEqual(Array(11).fill(6))
  expect(limiter.size).toBe(connectionsMax)
  expect(warnings[0]).toMatchObject({ address: expect.stringMatching(/^192\.0\.2\./) })
})

test.each(['127.0.0.1', '::1'])(
  'an operator at %s keeps their connections while a proxy and many clients fill the connection limit',
  (own) => {
    const { limiter, connect } = createNode()
    const ofProxy = connect(proxy, connectionsMax)
    const operator = connect(own, 6)
    for (let index = 0; index < 250; index += 1) connect(`192.0.2.${index}`, 1)
    expect(operator()).toBe(6)
    expect(ofProxy()).toEqual(connectionsMax - 100)
    expect(limiter.size).toEqual(connectionsMax)
  },
)

test('a proxy on localhost can’t take the connections that are reserved for operators on localhost', () => {
  const { connect } = createNode('127.0.0.1')
  const ofProxy = connect('127.0.0.1', connectionsMax + 100, { 'x-forwarded-for': '192.0.2.1' })
  const operator = connect('127.0.0.1', 101, {})
  expect(ofProxy()).toEqual(connectionsMax - 100)
  expect(operator()).toBe(100)
})
