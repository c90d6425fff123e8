/** Tests how `souk configure` learns whether the node took orders before a change. */

import { expect, test } from 'vitest'
import type { Host } from '#cli/host/host.ts'
import { fetchStatusAfterStart } from '#cli/host/service.ts'
import { startServer } from '#test/fixtures/local-server.ts'

/** Returns a host whose node reports twice that orders are waiting, and from then on that it is healthy. */
async function createHost(uptimeMs: number): Promise<Host> {
  const states = ['waiting', 'waiting']
  const port = await startServer(({ url }, response) => {
    const body = url === '/api/cluster' ? { condition: { state: states.shift() ?? 'well' } } : {}
    response.writeHead(200, { 'souk-node': 'n1' }).end(JSON.stringify(body))
  })
  const machine: Partial<Host['machine']> = {
    readRunningSettings: () => ({ SOUK_HTTP: `127.0.0.1:${port}` }),
    readStartMs: () => Date.now() - uptimeMs,
  }
  return { machine } as Host
}

test('reading the status of a node that has just started waits until its first election has ended', async () => {
  const status = await fetchStatusAfterStart(await createHost(1_000))
  expect(status?.condition.state).toBe('well')
})

test('reading the status does not wait for a primary if the node started a minute ago', async () => {
  const status = await fetchStatusAfterStart(await createHost(60_000))
  expect(status?.condition.state).toBe('waiting')
})
