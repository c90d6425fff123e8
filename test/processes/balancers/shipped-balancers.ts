/**
 * Runs nginx and HAProxy with the configurations in deploy/, substituting only addresses, ports and the
 * certificate.
 */

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { makeCertificate } from '#test/fixtures/certificate.ts'
import { until } from '#test/fixtures/real-cluster.ts'
import { shopHost, type WebAddress } from '#test/fixtures/web-client.ts'
import { program, type Requirement } from '#test/harness/requirements.ts'
import { root } from '#test/repository/sources.ts'

export type Balancer = {
  readonly address: WebAddress
  /** The HTTP address that redirects to HTTPS. */
  readonly plain: WebAddress
  close(): Promise<void>
}
type BalancerOptions = {
  /** Three addresses such as `127.0.0.1:8081`. */
  readonly nodes: readonly string[]
  readonly port: number
  readonly plainPort: number
  /** Whether nginx caches, and reports what it did in the header Cache-Status. */
  readonly caches?: boolean
}
type ShippedBalancer = {
  readonly name: string
  readonly requirements: readonly Requirement[]
  start(place: BalancerOptions): Promise<Balancer>
}

type Replacement = readonly [shipped: string, here: string]

/**
 * Returns the shipped file with the replacements applied. Each must match, so that the test cannot drift from
 * the file.
 */
function substitute(file: string, replacements: readonly Replacement[]): string {
  return replacements.reduce(
    (config, [shipped, here]) => {
      if (!config.includes(shipped)) throw new Error(`deploy/${file} has no “${shipped}”`)
      return config.replaceAll(shipped, here)
    },
    readFileSync(join(root, 'deploy', file), 'utf8'),
  )
}

function nodeReplacements(nodes: readonly string[]): Replacement[] {
  return ['a', 'b', 'c'].map((name, index) => [`${name}.example:8080`, nodes[index] as string])
}

function accepts(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(port, '127.0.0.1')
    socket.once('connect', () => resolve(true)).once('error', () => resolve(false))
    socket.once('connect', () => socket.destroy())
  })
}

/** A shell wrapper that kills the program when this process closes the shell's stdin or dies. */
const killOnStdinClose =
  'exec 3<&0; "$@" 3<&- & program=$!; { read -r _ <&3; kill $program; } & wait $program'

async function run(
  command: string,
  args: readonly string[],
  { port, plainPort }: BalancerOptions,
  directory: string,
): Promise<Balancer> {
  const shell = spawn('sh', ['-c', killOnStdinClose, 'sh', command, ...args], {
    stdio: ['pipe', 'ignore', 'pipe'],
  })
  const words = text(shell.stderr)
  const ended = once(shell, 'close')
  const close = async (): Promise<void> => {
    shell.stdin.end()
    await ended
    rmSync(directory, { recursive: true, force: true })
  }
  try {
    await until(`${command} listens`, () => shell.exitCode !== null || accepts(port))
    if (shell.exitCode !== null) throw new Error(`${command} ended with ${shell.exitCode}`)
  } catch (error) {
    await close()
    throw new Error(`${command} does not run: ${await words}`, { cause: error })
  }
  const certificate = readFileSync(join(directory, 'certificate.pem'), 'utf8')
  const host = '127.0.0.1'
  const plain = { name: command, host, port: plainPort }
  return { address: { name: command, host, port, certificate }, plain, close }
}

/** Returns a main configuration like Debian's nginx.conf, with all paths inside `directory`. */
function nginxMainConfig(directory: string): string {
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
    (kind) => `  ${kind}_temp_path ${directory}/${kind};\n`,
  )
  return `${process.getuid?.() === 0 ? 'user root;\n' : ''}daemon off;
pid ${directory}/nginx.pid;
error_log ${directory}/error.log;
worker_processes 2;
events { worker_connections 4096; }
http {
  access_log off;
${temporary.join('')}  include ${directory}/souk.conf;
}
`
}

function cacheReplacements(directory: string): Replacement[] {
  return [
    ['#cache ', ''],
    ['/var/cache/nginx-souk', join(directory, 'cache')],
    [
      'proxy_cache souk_cache;',
      'proxy_cache souk_cache; add_header Cache-Status $upstream_cache_status always;',
    ],
  ]
}

export const nginx: ShippedBalancer = {
  name: 'nginx',
  requirements: [program('nginx'), program('openssl')],
  start: async (place) => {
    const directory = mkdtempSync(join(tmpdir(), 'souk-nginx-'))
    const { key, certificate } = makeCertificate(directory, shopHost)
    const site = substitute('nginx.conf', [
      ...nodeReplacements(place.nodes),
      ['listen 80;', `listen 127.0.0.1:${place.plainPort};`],
      ['listen 443 ', `listen 127.0.0.1:${place.port} `],
      ['/etc/ssl/shop.example/fullchain.pem', certificate],
      ['/etc/ssl/shop.example/privkey.pem', key],
      ...(place.caches === true ? cacheReplacements(directory) : []),
    ])
    writeFileSync(join(directory, 'souk.conf'), site)
    writeFileSync(join(directory, 'nginx.conf'), nginxMainConfig(directory))
    const args = ['-p', directory, '-e', join(directory, 'error.log'), '-c', join(directory, 'nginx.conf')]
    return await run('nginx', args, place, directory)
  },
}

const haproxy: ShippedBalancer = {
  name: 'HAProxy',
  requirements: [program('haproxy'), program('openssl')],
  start: async (place) => {
    const directory = mkdtempSync(join(tmpdir(), 'souk-haproxy-'))
    const { key, certificate } = makeCertificate(directory, shopHost)
    const both = join(directory, 'both.pem')
    writeFileSync(both, readFileSync(certificate, 'utf8') + readFileSync(key, 'utf8'))
    const config = substitute('haproxy.cfg', [
      ...nodeReplacements(place.nodes),
      ['bind :80\n', `bind 127.0.0.1:${place.plainPort}\n`],
      ['bind :443 ', `bind 127.0.0.1:${place.port} `],
      ['/etc/ssl/shop.example.pem', both],
      // Changing the user and writing to syslog require root.
      ['    user haproxy\n    group haproxy\n', ''],
      ['    log /dev/log local0\n', ''],
    ])
    writeFileSync(join(directory, 'haproxy.cfg'), config)
    return await run('haproxy', ['-db', '-f', join(directory, 'haproxy.cfg')], place, directory)
  },
}

export const shippedBalancers: readonly ShippedBalancer[] = [nginx, haproxy]
