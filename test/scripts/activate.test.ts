/**
 * The Debian package's way to a new release and back, with fakes of systemd and of the releases' programs.
 */

import {
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { temporaryDirectory } from '#test/fixtures/stores.ts'
import { linux, needs } from '#test/harness/requirements.ts'
import { runProgram } from '#test/harness/run-program.ts'
import { root } from '#test/repository/sources.ts'

const systemctl = `#!/bin/sh
cd "$HOST"
case $1 in
  show) cat "\${2#--property=}" ;;
  stop) echo inactive >ActiveState; rm -f proc/1/cmdline ;;
  restart)
    echo x >>InvocationID
    rm -f proc/1/cmdline
    usr/bin/souk start && rm -f usr/lib/souk/previous && echo active >ActiveState && exit
    echo activating >ActiveState
    [ "$2" = --no-block ] ;;
esac`

/**
 * What is wrong with a release. One that `migrates` crashes after it has made the data unusable for the
 * others.
 */
type Fault =
  | 'none'
  | 'crashes'
  | 'is never ready'
  | 'has no working command'
  | 'refuses the data'
  | 'migrates'

const createProgram = (fault: Fault): string => `#!/bin/sh
fault='${fault}'
[ "$fault" != 'has no working command' ] || exit 1
case $* in
  start)
    [ "$fault" != migrates ] || touch "$HOST/migrated"
    [ "$fault" != crashes ] && [ ! -e "$HOST/migrated" ] || exit 1
    readlink -f "$0" >"$HOST/proc/1/cmdline" ;;
  'restart --check') [ "$fault" != 'refuses the data' ] || { echo 'souk: the steps' >&2; exit 1; } ;;
  restart*)
    [ "$2" = --yes ] || [ ! -e "$HOST/indispensable" ] || exit 3
    systemctl restart || exit 1
    [ ! -e "$HOST/power-fails" ] || kill -KILL $PPID
    ! grep -q "^fault='is never ready'" "$(cat "$HOST/proc/1/cmdline")" ;;
esac`

/** A host whose node runs release 1. */
async function startHost() {
  const host = realpathSync(temporaryDirectory())
  const write = (path: string, text = ''): void => {
    mkdirSync(dirname(join(host, path)), { recursive: true })
    // Like dpkg, this replaces a file without changing its other hard links.
    rmSync(join(host, path), { force: true })
    writeFileSync(join(host, path), text, { mode: 0o755 })
  }
  const read = (name: string): string => readFileSync(join(root, 'deploy/debian', name), 'utf8')
  const env = { ...process.env, HOST: host, PATH: `${host}/bin:${process.env['PATH']}` }
  const run = (path: string, ...args: string[]) => runProgram(join(host, path), args, { env })
  const install = (version: string, fault: Fault = 'none') => {
    write('usr/lib/souk/package/bin/souk', createProgram(fault))
    write('usr/lib/souk/activate', read('activate').replace('@RELEASE@', `${version}-abc`))
    return run('usr/lib/souk/activate', 'install')
  }
  const toVersion = (release: string): string => basename(release).replace('-abc', '')
  write('bin/systemctl', systemctl)
  write('bin/journalctl', '#!/bin/sh\necho the reason')
  write('usr/bin/souk', read('souk'))
  write('usr/lib/souk/environment', read('environment'))
  for (const path of ['run/systemd/system/unit', 'proc/1/cmdline', 'InvocationID']) write(path)
  write('ActiveState', 'inactive')
  write('MainPID', '1')
  await install('1')
  await run('bin/systemctl', 'restart')
  return {
    install,
    write,
    remove: (path: string) => rmSync(join(host, path), { force: true }),
    souk: (...args: string[]) => run('usr/bin/souk', ...args),
    systemctl: (verb: string) => run('bin/systemctl', verb),
    countStarts: () => readFileSync(join(host, 'InvocationID'), 'utf8').length / 2,
    /** Returns the release of the node's process, that of its next start, and all that have files. */
    inspect() {
      const cmdline = join(host, 'proc/1/cmdline')
      const trial = join(host, 'run/souk-trial')
      return {
        running: existsSync(cmdline) ? toVersion(join(readFileSync(cmdline, 'utf8'), '../..')) : null,
        next: toVersion(realpathSync(existsSync(trial) ? trial : join(host, 'usr/lib/souk/current'))),
        kept: readdirSync(join(host, 'usr/lib/souk/releases')).map(toVersion),
      }
    },
  }
}

describe('the Debian package', needs(linux), () => {
  test('installing the Debian package can both upgrade and downgrade a running node', async () => {
    const host = await startHost()
    for (const version of ['2', '1']) {
      expect(await host.install(version)).toMatchObject({ code: 0, stderr: '' })
      expect(host.inspect()).toEqual({ running: version, next: version, kept: [version] })
    }
    await host.install('1')
    expect(host.countStarts()).toBe(3)
  })

  test.for(['crashes', 'is never ready'] as const)(
    'installing the Debian package rolls back and fails if the new node %s',
    async (fault) => {
      const host = await startHost()
      const { code, stderr } = await host.install('2', fault)
      expect(code).toBe(1)
      expect(stderr).toMatch(/the reason[^]*runs 1 again[^]*apt install \.\/souk_1_[^]*dpkg --configure souk/)
      expect(host.inspect()).toEqual({ running: '1', next: '1', kept: ['1', '2'] })
      expect(await host.install('1')).toMatchObject({ code: 0 })
      expect(host.inspect()).toEqual({ running: '1', next: '1', kept: ['1'] })
      expect(host.countStarts()).toBe(3)
    },
  )

  test.for(['has no working command', 'refuses the data'] as const)(
    'installing the Debian package fails without restarting the node if the new release %s',
    async (fault) => {
      const host = await startHost()
      host.write('indispensable')
      expect(await host.install('2', fault)).toMatchObject({ code: 1 })
      expect(host.inspect()).toMatchObject({ running: '1', next: '1' })
      expect(host.countStarts()).toBe(1)
    },
  )

  test('the running release is retained for rollback through two installations that could not restart the node', async () => {
    const host = await startHost()
    host.write('indispensable')
    await host.install('2')
    const { code, stderr } = await host.install('3', 'crashes')
    expect(code).toBe(0)
    expect(stderr).toContain('To finish: sudo souk restart')
    expect(await host.souk('restart')).toMatchObject({ code: 3 })
    expect(host.inspect()).toEqual({ running: '1', next: '1', kept: ['1', '3'] })
    expect(await host.souk('restart', '--yes')).toMatchObject({ code: 1 })
    expect(host.inspect()).toMatchObject({ running: '1', next: '1' })
    await host.install('4')
    expect(await host.souk('restart', '--yes')).toMatchObject({ code: 0 })
    expect(host.inspect()).toEqual({ running: '4', next: '4', kept: ['4'] })
  })

  test('the previous release starts after a power failure during an upgrade’s restart', async () => {
    const host = await startHost()
    host.write('power-fails')
    await expect(host.install('2', 'is never ready')).rejects.toThrow('SIGKILL')
    for (const path of ['power-fails', 'run/souk-trial']) host.remove(path)
    await host.systemctl('restart')
    expect(host.inspect()).toMatchObject({ running: '1', next: '1' })
  })

  test('installing the Debian package leaves a stopped service stopped, and a later `souk restart` can still roll back', async () => {
    const host = await startHost()
    await host.systemctl('stop')
    await host.install('2')
    await host.systemctl('restart')
    await host.systemctl('stop')
    for (const version of ['3', '4'])
      expect(await host.install(version, 'is never ready')).toMatchObject({ code: 0 })
    expect(host.inspect()).toEqual({ running: null, next: '4', kept: ['2', '4'] })
    expect(await host.souk('restart')).toMatchObject({ code: 1 })
    expect(host.inspect()).toMatchObject({ running: '2', next: '2' })
  })

  test('a failed release is not rolled back if it has migrated the data, and a newer release can be installed over it', async () => {
    const host = await startHost()
    const { code, stderr } = await host.install('2', 'migrates')
    expect(code).toBe(1)
    expect(stderr).toContain('and neither did 1')
    expect(host.inspect()).toEqual({ running: null, next: '2', kept: ['1', '2'] })
    host.remove('migrated')
    expect(await host.install('3')).toMatchObject({ code: 0 })
    expect(host.inspect()).toEqual({ running: '3', next: '3', kept: ['3'] })
  })

  test('installing the Debian package restarts nothing if the host’s policy-rc.d forbids it', async () => {
    const host = await startHost()
    host.write('usr/sbin/policy-rc.d', '#!/bin/sh\nexit 101')
    expect(await host.install('2')).toMatchObject({ code: 0 })
    expect(host.inspect()).toEqual({ running: '1', next: '1', kept: ['1', '2'] })
  })
})
