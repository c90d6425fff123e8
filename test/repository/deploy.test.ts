/** Tests that the Dockerfile, Compose file, Kubernetes manifests and systemd unit match the program. */

import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { clusterFlags } from '#cli/client.ts'
import { systemRoutes } from '#http/ops/cluster/api/system.ts'
import { environmentName } from '#server/flags/command-line.ts'
import { nodeFlags } from '#server/flags/flags.ts'
import { runtimeFlags } from '#server/runtime/runtime-flags.ts'
import { linux, needs, program } from '#test/harness/requirements.ts'
import { analyzeFile, repositoryFiles, root } from './sources.ts'

const read = (path: string): string => readFileSync(join(root, path), 'utf8')
const image = 'Dockerfile'
const compose = 'compose.yaml'
const manifests = 'deploy/kubernetes/souk.yaml'
const unit = 'deploy/systemd/souk.service'
const flags = new Set(Object.keys({ ...nodeFlags, ...clusterFlags }).map(environmentName))
const pages = repositoryFiles().filter((path) => path.startsWith('docs/operating/'))
const files = [image, compose, manifests, unit, ...pages.filter((page) => /^ *SOUK_/m.test(read(page)))]

test.each(files)('%s uses only flags and SOUK_ variables that exist', (file) => {
  const variables = read(file).match(/\bSOUK_[A-Z0-9_]+/g) ?? []
  const inUnit = file === unit ? [...read(file).matchAll(/ --([a-z0-9-]+)/g)] : []
  const used = [...variables, ...inUnit.map(([, flag]) => environmentName(flag as string))]
  expect(used).not.toEqual([])
  expect(used.filter((name) => !flags.has(name))).toEqual([])
})

test.each([manifests, 'deploy/kubernetes/restore.yaml', 'deploy/kubernetes/recover.yaml'])(
  '%s mounts the secrets where the Docker image expects them',
  (file) => {
    expect(read(image)).toContain('SOUK_SECRET_FILE=/etc/souk/')
    expect(read(file)).toContain('{ name: secrets, mountPath: /etc/souk,')
    expect(read(file)).toMatch(/name: secrets\s+secret: \{ secretName: souk \}/)
  },
)

test('a checkout and a package run Node.js with the same flags and malloc settings', () => {
  const script = read('scripts/souk').replaceAll(/\\\n */g, '')
  expect(/with-node"? node ((?:--\S+ )*)/.exec(script)?.[1]).toBe(`${runtimeFlags.join(' ')} `)
  const launcher = read('scripts/package/souk')
  // That flag breaks an installation by pnpm.
  expect(runtimeFlags.filter((flag) => !launcher.includes(` ${flag} `))).toEqual(['--preserve-symlinks'])
  const malloc = /^export MALLOC_.*/gm
  expect(launcher.match(malloc)).toEqual(read('scripts/with-node').match(malloc))
})

test('package.json has no script that would break a global installation from a git URL', () => {
  // scripts/package/README.md explains why.
  const { scripts } = JSON.parse(read('package.json')) as { scripts: object }
  const names = Object.keys(scripts)
  expect(names).toContain('package')
  expect(names.filter((name) => /^(prepare|prepack|build|(pre|post)?install)$/.test(name))).toEqual([])
})

test('a node inherits the malloc settings, and the operator can override them', () => {
  const env = { PATH: process.env['PATH'], MALLOC_ARENA_MAX: '8' }
  const { stdout } = spawnSync(join(root, 'scripts/with-node'), ['env'], { env, encoding: 'utf8' })
  expect(stdout.match(/^MALLOC_.*/gm)?.sort()).toEqual([
    'MALLOC_ARENA_MAX=8',
    'MALLOC_MMAP_THRESHOLD_=1048576',
    'MALLOC_TRIM_THRESHOLD_=4194304',
  ])
})

test('health checks use existing paths on the served port', () => {
  const paths = systemRoutes.map(({ path }) => path)
  const request = [...read(image).matchAll(/127\.0\.0\.1:(\d+)(\/\w+)/g)].map(([, port, path]) => [
    port,
    path,
  ])
  const probed = [...read(manifests).matchAll(/httpGet: \{ path: (\/\w+)/g)].map(([, path]) => path)
  expect(request).toEqual([['8080', '/healthz']])
  expect(probed).toEqual(['/healthz', '/healthz', '/readyz'])
  expect(paths).toEqual(expect.arrayContaining(probed))
  const ports = [image, manifests, unit].map((file) => [...new Set(read(file).match(/\b[89]080\b/g))].sort())
  expect(ports).toEqual(Array(3).fill(['8080', '9080']))
})

test('every deployment’s stop timeout is longer than a graceful shutdown can take', () => {
  const secondsOf = (file: string, name: RegExp): number => Number(name.exec(read(file))?.[1])
  const restSeconds = secondsOf('server/lifecycle/stop.ts', /stopTimeoutMs = (\d+)_000/)
  const usualDelay = Number.parseInt(nodeFlags['stop-delay'].fallback)
  const graces: [number, number][] = [
    [
      secondsOf(manifests, /terminationGracePeriodSeconds: (\d+)/),
      secondsOf(manifests, /STOP_DELAY, value: (\d+)s/),
    ],
    [secondsOf(compose, /stop_grace_period: (\d+)s/), usualDelay],
    [secondsOf(unit, /TimeoutStopSec=(\d+)s/), usualDelay],
    [secondsOf('docs/operating/docker.md', /--stop-timeout (\d+)/), usualDelay],
  ]
  for (const [grace, delay] of graces) expect(grace).toBeGreaterThan(delay + restSeconds)
})

/** Returns the entry point of `souk` and all files that it imports. */
function programFiles(): string[] {
  const entry = /\$root\/([\w/-]+\.ts)/.exec(read('scripts/souk'))?.[1] as string
  const found = new Set([entry])
  for (const path of found)
    for (const { target, typeOnly } of analyzeFile(path).imports)
      if (!typeOnly && /^\w[\w/-]*\/[\w/.-]+\.tsx?$/.test(target)) found.add(target)
  return [...found]
}

test('.dockerignore lets every file of the program into the Docker image', () => {
  const kept = [...read('.dockerignore').matchAll(/^!(.+)$/gm)].map(([, path]) => path as string)
  const isKept = (path: string): boolean => kept.some((one) => path === one || path.startsWith(`${one}/`))
  const needed = programFiles()
  expect(needed.length).toBeGreaterThan(100)
  const scripts = ['scripts/package/main.ts', 'scripts/with-node', 'scripts/node/check.cjs']
  expect([...needed, ...scripts].filter((path) => !isKept(path))).toEqual([])
  const files = repositoryFiles()
  expect(kept.filter((one) => !files.some((path) => `${path}/`.startsWith(`${one}/`)))).toEqual([])
})

test('the systemd unit may write to the backup directory that the operator’s guide uses', () => {
  const directory = /--backup-to (\/[\w/]+)/.exec(read('docs/operating/backups.md'))?.[1]
  expect(read(unit)).toContain(`\nReadWritePaths=-${directory}\n`)
})

test.each([
  ['deploy/nginx.conf', 'ssl_protocols TLSv1.2 TLSv1.3;'],
  ['deploy/nginx.conf', 'ssl_ciphers ECDHE+AESGCM:ECDHE+CHACHA20;'],
  ['deploy/haproxy.cfg', 'ssl-default-bind-options ssl-min-ver TLSv1.2'],
  ['deploy/haproxy.cfg', 'ssl-default-bind-ciphers ECDHE+AESGCM:ECDHE+CHACHA20'],
])('%s restricts TLS with %s', (file, line) => {
  expect(read(file)).toContain(`\n    ${line}\n`)
})

test('the shipped proxies wait an hour for every import and bulk change', () => {
  const routes = read('test/http/core/auth/roles.txt').matchAll(/ POST (\S+\/(?:import|bulk|tracking))$/gm)
  const paths = [...routes].map(([, path]) => path!)
  const listPatterns = (file: string, rule: RegExp) => [...read(file).matchAll(rule)].map(([, one]) => one!)
  const nginx = listPatterns('deploy/nginx.conf', /location ~ (\S+) \{[^}]*proxy_read_timeout 1h/g)
  const backends = listPatterns('deploy/haproxy.cfg', /set-timeout server 1h if \{ path_reg (\S+) \}/g)
  expect(paths).toContain('/api/admin/gift-cards/import')
  expect(backends).toHaveLength(2)
  for (const pattern of [nginx.join('|'), ...backends])
    expect(paths.filter((path) => !new RegExp(pattern).test(path))).toEqual([])
})

test('nginx’s cache is outside the directory that holds a node’s compile cache', () => {
  const own = `/var/cache/${/^CacheDirectory=(.+)/m.exec(read(unit))?.[1]}/`
  const [, path] = /proxy_cache_path (\S+)/.exec(read('deploy/nginx.conf')) ?? []
  expect(path).toBeDefined()
  expect(`${path}/`).not.toContain(own)
})

test.for([
  [{ NODE_COMPILE_CACHE: '/own', CACHE_DIRECTORY: '/unit' }, '/own'],
  [{ CACHE_DIRECTORY: '/unit', XDG_CACHE_HOME: '/xdg' }, '/unit'],
  [{ XDG_CACHE_HOME: '/xdg', HOME: '/ada' }, '/xdg/souk'],
  [{ HOME: '/ada' }, '/ada/.cache/souk'],
  [{}, 'none'],
] as const)('with the environment %o, the packaged `souk` uses the compile cache %s', ([env, expected]) => {
  const directory = mkdtempSync(join(tmpdir(), 'souk-package-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const souk = join(directory, 'bin/souk')
  const node = join(directory, 'runtime/bin/node')
  for (const file of [souk, node]) mkdirSync(dirname(file), { recursive: true })
  writeFileSync(souk, read('scripts/package/souk'))
  writeFileSync(node, '#!/bin/sh\nprintf %s "${NODE_COMPILE_CACHE-none}"\n', { mode: 0o755 })
  expect(spawnSync('/bin/sh', [souk, 'start'], { env, encoding: 'utf8' }).stdout).toBe(expected)
})

test(
  'systemd accepts the units without warnings',
  needs(linux, program('systemd-analyze', 'systemd')),
  () => {
    const directory = mkdtempSync(join(tmpdir(), 'souk-unit-'))
    try {
      const names = ['souk.service', 'souk-configure.socket', 'souk-configure@.service']
      const paths = names.map((name) => join(directory, name))
      // A symlink, because the repository's path may contain spaces.
      const installation = join(directory, 'installation')
      symlinkSync(root, installation)
      for (const name of names)
        writeFileSync(
          join(directory, name),
          read(`deploy/systemd/${name}`).replaceAll('/usr/bin/souk', `${installation}/scripts/souk`),
        )
      const { status, stderr } = spawnSync('systemd-analyze', ['verify', ...paths], { encoding: 'utf8' })
      // systemd also loads this machine's own units, and may warn about them.
      expect(status).toBe(0)
      expect(stderr.split('\n').filter((line) => line.includes('souk'))).toEqual([])
    } finally {
      rmSync(directory, { recursive: true })
    }
  },
)
