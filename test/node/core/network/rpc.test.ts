import { expect, test } from 'vitest'
import { z } from 'zod'
import { defineApplication } from '#node/core/application.ts'
import { defineModule } from '#node/core/module.ts'
import { rpc } from '#node/core/network/messages.ts'
import { RpcRouter } from '#node/core/network/rpc.ts'
import type { Logger } from '#util/clock.ts'
import type { MemberId } from '#util/ids.ts'

const schemas = { request: z.object({}), response: z.object({}) }

test('an application rejects an RPC kind that is defined twice', () => {
  const module = defineModule({
    name: 'echo',
    rpcs: [rpc('ping', schemas)],
    tables: {},
    meta: {},
    create: () => ({}),
  })
  expect(() => defineApplication({ featureLevel: 1, modules: [module] })).toThrow('ping is defined twice')
})

test('every listed RPC needs a handler, and every handled RPC must be listed', () => {
  const echo = rpc('echo', schemas)
  const router = new RpcRouter(
    'n1' as MemberId,
    { publish: () => undefined, request: async () => ({}) },
    console as Logger,
  )
  expect(() => router.checkComplete({ rpcs: { echo }, topics: {} })).toThrow('echo')
  router.handle(echo, async () => ({}))
  router.checkComplete({ rpcs: { echo }, topics: {} })
  expect(() => router.checkComplete({ rpcs: {}, topics: {} })).toThrow('echo')
})
