/** Failover, retries and confirmations in the CLI's client, against stub servers. */

import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeAll, expect, onTestFinished, test } from 'vitest'
import { ClusterClient } from '#cli/client.ts'
import { loadCommands } from '#cli/commands.ts'
import { command as remove } from '#cli/commands/remove.ts'
import { CliError, ConfirmationRequiredError } from '#cli/errors.ts'
import { followEvents } from '#cli/follow.ts'
import { removeMember } from '#cli/members.ts'
import { importFile } from '#cli/upload.ts'
import { startServer } from '#test/fixtures/local-server.ts'
import { watchTimers } from '#test/fixtures/timers.ts'

let tokenFile = ''
beforeAll(() => {
  const directory = mkdtempSync(join(tmpdir(), 'souk-client-'))
  tokenFile = join(directory, 'token')
  writeFileSync(tokenFile, 'the token\n')
  return () => rmSync(directory, { recursive: true })
})

type Handler = (request: IncomingMessage, response: ServerResponse) => void
type Node = { readonly url: string; readonly requests: string[]; readonly stop: () => void }

const healthy = { troubles: [], sentence: 'The cluster is healthy.', remedy: null }
let names = 0

/**
 * Starts a stub node that lists `others` as members, and passes every request except `/api/cluster` to the
 * handler.
 */
async function node(
  answering: Handler,
  others: readonly Node[] = [],
  condition: object = healthy,
): Promise<Node> {
  const name = `n${++names}`
  const requests: string[] = []
  const server = createServer((request, response) => {
    response.setHeader('Souk-Node', name)
    if (request.url === '/api/cluster') {
      const members = others.map(({ url }, index) => ({ node: `other${index}`, url, alive: true }))
      return void response.end(JSON.stringify({ node: name, condition, members }))
    }
    requests.push(`${request.method} ${request.url}`)
    answering(request, response)
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const stop = (): void => {
    server.close()
    server.closeAllConnections()
  }
  onTestFinished(stop)
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, requests, stop }
}

const done: Handler = (_request, response) => void response.end('{}')
const busy =
  (status: number, headers = {}): Handler =>
  (_request, response) =>
    void response.writeHead(status, headers).end('{"detail":"not now"}')

test('the CLI client fails over to the next node when the first is unreachable', async () => {
  const second = await node(done)
  const first = await node(done, [second])
  const client = new ClusterClient(first.url, tokenFile)
  await client.fetchStatus()
  first.stop()
  await client.getJson('/api/x')
  await client.write('/api/y', { method: 'POST' })
  expect(second.requests).toEqual(['GET /api/x', 'POST /api/y'])
})

test('the CLI client retries a write while the node is busy, and stops at an error that is not retryable', async () => {
  let isBusy = true
  const passing = await node((request, response) => {
    busy(isBusy ? 503 : 200, { 'retry-after': '0' })(request, response)
    isBusy = false
  })
  await new ClusterClient(passing.url, tokenFile).write('/api/x', { method: 'PUT' })
  expect(passing.requests).toEqual(['PUT /api/x', 'PUT /api/x'])
  const lasting = await node(busy(503))
  const refused = new ClusterClient(lasting.url, tokenFile).write('/api/x', { method: 'PUT' })
  await expect(refused).rejects.toThrow(new CliError('not now'))
  expect(lasting.requests).toHaveLength(1)
})

test('the CLI client sends no write while the cluster has no quorum, and reports how to fix that', async () => {
  const condition = {
    troubles: [{ kind: 'no-majority' }],
    sentence: 'Orders are waiting.',
    remedy: 'Start n2.',
  }
  const survivor = await node(done, [], condition)
  const refused = new ClusterClient(survivor.url, tokenFile).write('/api/x', { method: 'PUT' })
  await expect(refused).rejects.toThrow('Orders are waiting. Start n2.')
  expect(survivor.requests).toEqual([])
})

test('the CLI client throws a confirmation error for a risky action unless --yes was passed', async () => {
  const careful = await node((request, response) => {
    if (request.url === '/api/x?confirm=one-disk') return void response.end('{}')
    response.writeHead(409).end('{"confirm":"one-disk","consequence":"orders would be on one disk"}')
  })
  const client = new ClusterClient(careful.url, tokenFile)
  await expect(client.write('/api/x', { method: 'DELETE' })).rejects.toThrow(ConfirmationRequiredError)
  await client.write('/api/x', { method: 'DELETE' }, true)
  expect(careful.requests).toHaveLength(3)
})

test('removing a member succeeds even if the response to the first attempt was lost', async () => {
  const others = [await node(busy(404))]
  const first = await node((request) => {
    others.pop()
    request.socket.destroy()
  }, others)
  await removeMember(new ClusterClient(first.url, tokenFile), 'other0', false)
  expect(first.requests).toEqual(['DELETE /api/admin/cluster/members/other0'])
})

test('the CLI does not report that a removed node has handed off its data if that node is unreachable', async () => {
  const shut = await node(done)
  shut.stop()
  const { url } = await node(done, [shut])
  const flags = { url, adminTokenFile: tokenFile, json: false, wait: 1, yes: false }
  const result = await remove.run({ flags, operands: ['other0'], variables: {}, commands: loadCommands })
  expect(result).toMatchObject({ text: expect.stringContaining('Wait a minute') })
})

test('`souk remove` waits until a node that was still starting has handed off its data', async () => {
  const answer =
    (body: object): Handler =>
    (_request, response) =>
      void response.setHeader('Souk-Node', 'any').end(JSON.stringify(body))
  const listen = async (handler: Handler): Promise<string> => `http://127.0.0.1:${await startServer(handler)}`
  let requests = 0
  const starting = await listen((request, response) => {
    if (++requests === 1) request.socket.destroy()
    else answer({ node: 'n2', settled: true, members: [] })(request, response)
  })
  const members = [{ node: 'n2', url: starting, alive: true, draining: true }]
  const url = await listen(answer({ node: 'n1', condition: healthy, members }))
  const flags = { url, adminTokenFile: tokenFile, json: false, wait: 1, yes: false }
  const result = await remove.run({ flags, operands: ['n2'], variables: {}, commands: loadCommands })
  expect(result).toMatchObject({ text: 'n2 left the cluster. Stop it now.' })
})

test('the CLI client fails if the URL leads to a closed port or to a server that is not a Souk node', async () => {
  const foreignServer = createServer((_request, response) => void response.end('{"members":[]}')).listen(0)
  await once(foreignServer, 'listening')
  onTestFinished(() => void foreignServer.close())
  const { port } = foreignServer.address() as AddressInfo
  await expect(new ClusterClient(`http://127.0.0.1:${port}`).fetchStatus()).rejects.toThrow(
    'no node responds at',
  )
  await expect(new ClusterClient('http://127.0.0.1:1').fetchStatus()).rejects.toThrow('no node responds at')
})

test('following cluster events resumes on another node after a failure, without duplicates', async () => {
  const event = (second: number, sentence: string): string => {
    const at = `2026-01-01T00:00:0${second}.000Z`
    return `id: ${at}\nevent: event\ndata: ${JSON.stringify({ at, sentence })}\n\n`
  }
  const sinces: unknown[] = []
  const second = await node((request, response) => {
    sinces.push(request.headers['last-event-id'])
    response.write(event(2, 'n1 died') + event(3, 'n2 leads'))
  })
  const first = await node((_request, response) => void response.write(event(1, 'n1 died')), [second])
  const sentences: string[] = []
  // `followEvents` only ends by throwing.
  const enough = new Error('enough')
  const following = followEvents(new ClusterClient(first.url), ({ sentence }) => {
    sentences.push(sentence)
    if (sentence === 'n2 leads') throw enough
    first.stop()
  })
  await expect(following).rejects.toBe(enough)
  expect(sentences).toEqual(['n1 died', 'n2 leads'])
  expect(sinces).toEqual(['2026-01-01T00:00:01.000Z'])
})

test('following cluster events moves to another node if the stream stays silent', async () => {
  const timers = watchTimers()
  const send =
    (sentence: string): Handler =>
    (_request, response) =>
      void response.write(`data: ${JSON.stringify({ at: '2026-01-01T00:00:00Z', sentence })}\n\n`)
  const second = await node(send('n2 leads'))
  const first = await node(send('n1 leads'), [second])
  const enough = new Error('enough')
  const following = followEvents(new ClusterClient(first.url), ({ sentence }) => {
    if (sentence === 'n2 leads') throw enough
    timers.expire(40_000)
  })
  await expect(following).rejects.toBe(enough)
})

test('the CLI retries a failed import on the next node with the same idempotency key', async () => {
  const keys: unknown[] = []
  const taking =
    (job: (response: ServerResponse) => void): Handler =>
    (request, response) => {
      if (request.url === '/api/admin/imports') return void response.end('{}')
      if (request.method === 'GET') return job(response)
      keys.push(request.headers['idempotency-key'])
      request.resume().on('end', () => response.writeHead(202, { location: '/api/admin/imports/1' }).end())
    }
  const job = JSON.stringify({ endedAt: 'now', answer: { created: 1 } })
  const second = await node(
    taking((response) => void response.writeHead(keys.length === 2 ? 200 : 404).end(job)),
  )
  const first = await node(
    taking(() => first.stop()),
    [second],
  )
  const upload = { path: tokenFile, type: 'text/csv', isDryRun: false, by: null } as const
  expect(await importFile(new ClusterClient(first.url, tokenFile), upload)).toEqual({ created: 1 })
  expect(keys).toEqual([expect.any(String), keys[0]])
})
