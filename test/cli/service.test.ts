/** Tests how `souk configure` learns whether the node took orders before a change. */

import { expect, onTestFinished, test, vi } from 'vitest'
import type { Host } from '#cli/host/host.ts'
import { fetchStatusAfterStart } from '#cli/host/service.ts'
import { startServer } from '#test/fixtures/local-server.ts'

/**
 * Returns a host whose node reports twice that orders are waiting, and from then on that it is healthy. Until
 * it is `silentMs` old, it drops each request, and 20 seconds pass.
 */
async function createHost(uptimeMs: number, silentMs = 0): Promise<Host> {
  vi.useFakeTimers({ toFake: ['Date', 'performance'] })
  onTestFinished(() => void vi.useRealTimers())
  const startMs = Date.now() - uptimeMs
  const states = ['waiting', 'waiting']
  const port = await startServer(({ url }, response) => {
    if (Date.now() - startMs < silentMs) {
      vi.advanceTimersByTime(20_000)
      return void response.destroy()
    }
    const body = url === '/api/cluster' ? { condition: { state: states.shift() ?? 'well' } } : {}
    response.writeHead(200, { 'souk-node': 'n1' }).end(JSON.stringify(body))
  })
  const machine: Partial<Host['machine']> = {
    readRunningSettings: () => ({ SOUK_HTTP: `127.0.0.1:${port}` }),
    readStartMs: () => startMs,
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

test('reading the status waits for a node that needs half a minute to respond, and for its election', async () => {
  const status = await fetchStatusAfterStart(await createHost(1_000, 30_000))
  expect(status?.condition.state).toBe('well')
})

test('a node that has run for an hour without responding counts as down', async () => {
  expect(await fetchStatusAfterStart(await createHost(3_600_000, 3_630_000))).toBeNull()
})
