/**
 * A stub of `souk start` for the launcher's tests (SOUK_ENTRY). It takes the same flags, stores its
 * membership in a file, and serves the endpoints that the launcher calls.
 */

import { appendFileSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { dirname, join } from 'node:path'
import { parseArgs } from 'node:util'
import { targetVoterCount } from '#node/core/cluster/voters.ts'

const string = { type: 'string' } as const
const boolean = { type: 'boolean', default: false } as const
const { values } = parseArgs({
  allowPositionals: true,
  options: {
    name: string,
    data: string,
    http: string,
    shop: string,
    'public-url': string,
    p2p: string,
    'secret-file': string,
    'admin-token-file': string,
    join: string,
    expect: string,
    extension: string,
    'not-eligible': boolean,
  },
})
const { name = '', data = '', http = '' } = values
if (values.extension !== undefined) await import(values.extension)
const cluster = dirname(data)
const database = join(data, 'log.db')
/** What the launcher calls to add the sample's content. */
const samplePaths =
  /^\/api\/admin\/(?:sample|home|(?:collections|discounts)\/.*|checkout-settings|payment-methods)$/

type Member = { node: string; eligible: boolean; index: number }

function members(): Member[] {
  const names = readdirSync(cluster).filter((entry) => existsSync(join(cluster, entry, 'log.db')))
  const all = names.map((node) => ({
    node,
    eligible: readFileSync(join(cluster, node, 'log.db'), 'utf8').includes('eligible=true'),
    index: Number(node.slice(1)),
  }))
  return all.toSorted((one, other) => one.index - other.index)
}

function view(): unknown {
  const all = members()
  const eligible = all.filter((member) => member.eligible)
  const voters = eligible.slice(0, targetVoterCount(eligible.length)).map(({ node }) => node)
  return {
    node: name,
    term: 1,
    primary: voters[0] === undefined ? null : { node: process.env['FAKE_PRIMARY'] ?? voters[0], url: '' },
    catalog: { version: 1 },
    condition: { state: 'well', sentence: 'The cluster is healthy.', remedy: null, troubles: [] },
    settled: true,
    members: all.map((member) => ({ ...member, url: '', voter: voters.includes(member.node) })),
  }
}

function authorized(request: IncomingMessage): boolean {
  const token = readFileSync(values['admin-token-file'] ?? '', 'utf8').trim()
  return request.headers.authorization === `Bearer ${token}`
}

async function handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
  const path = request.url ?? ''
  response.setHeader('Souk-Node', name)
  if (path === '/readyz' || path === '/healthz') return void response.end('ok')
  if (path === '/api/cluster') return void response.end(JSON.stringify(view()))
  if (!authorized(request)) return void response.writeHead(401).end()
  if (path === '/api/admin/imports') return void response.end('{}')
  if (path.startsWith('/api/admin/products')) return void response.end('{"items":[]}')
  // The launcher adds no French to a shop that has a second language already.
  if (path === '/api/languages') return void response.end('{"items":[{"locale":"en"},{"locale":"de"}]}')
  if (path === '/api/admin/languages') return void response.end('{"languages":[{"locale":"de"}]}')
  if (path === '/api/admin/import') {
    let body = ''
    for await (const chunk of request) body += String(chunk)
    appendFileSync(join(cluster, 'n1', 'imported'), `${body.length}\n`)
    const created = body.split('\n').length
    return void response.end(JSON.stringify({ created, updated: 0, unchanged: 0, rejected: [] }))
  }
  if (request.method === 'PATCH' || samplePaths.test(path)) return void response.end('{}')
  if (request.method === 'DELETE') return remove(new URL(path, 'http://node'), response)
  response.writeHead(404).end()
}

function remove({ pathname, searchParams }: URL, response: ServerResponse): void {
  const node = pathname.slice(pathname.lastIndexOf('/') + 1)
  const eligible = members().filter((member) => member.eligible)
  if (
    eligible.length === 2 &&
    eligible.some((member) => member.node === node) &&
    !searchParams.has('confirm')
  ) {
    const problem = { confirm: 'one-disk', consequence: 'orders would be on one disk' }
    return void response.writeHead(409).end(JSON.stringify(problem))
  }
  rmSync(join(cluster, node, 'log.db'), { force: true })
  response.writeHead(204).end()
}

if (!existsSync(database)) {
  if (values.join === undefined || values.expect === undefined) throw new Error('no --join or no --expect')
  const flags = `join=${values.join} expect=${values.expect}`
  writeFileSync(database, `${flags} eligible=${!values['not-eligible']}\n`)
}
const [host, port] = http.split(':')
const server = createServer((request, response) => void handle(request, response))
server.listen(Number(port), host, () => console.log(JSON.stringify({ msg: 'listening', argv: process.argv })))
const [shopHost, shopPort] = (values.shop ?? '').split(':')
const shared = createServer((request, response) => void handle(request, response))
// Without SO_REUSEPORT, only the first stub gets the port.
shared.on('error', () => undefined)
if (process.env['FAKE_SHOP'] !== 'no')
  shared.listen({ host: shopHost, port: Number(shopPort), reusePort: process.platform === 'linux' })
process.on('SIGTERM', () => process.exit(0))
