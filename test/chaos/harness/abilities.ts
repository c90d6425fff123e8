/** Probes which faults this machine supports beyond signals. A run names the others at its start. */

import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { findMissing, linux, program, type Requirement } from '#test/harness/requirements.ts'
import { bridgeName, runPrefix } from './leftovers.ts'
import { buildUndoLibrary, UnsyncedWrites } from './power.ts'

const run = promisify(execFile)
/** These commands take milliseconds, unless the machine is swapping. */
const commandTimeoutMs = 20_000

export const abilityNames = [
  'partitions',
  'small disks',
  'failing fsync',
  'clock jumps',
  'power cuts',
  'priority',
] as const
export type AbilityName = (typeof abilityNames)[number]
type Ability = { readonly available: boolean; readonly why: string }
export type Abilities = { readonly [Name in AbilityName]: Ability }

/** The paths of libfaketime in common distributions. */
const clockLibraries = ['x86_64-linux-gnu', 'aarch64-linux-gnu', '']
  .flatMap((triplet) => [join('/usr/lib', triplet, 'faketime'), join('/usr/local/lib', triplet, 'faketime')])
  .map((directory) => join(directory, 'libfaketimeMT.so.1'))

/** Runs a command and returns its stdout. Throws with its output if it fails. */
export async function command(name: string, ...args: string[]): Promise<string> {
  const { stdout } = await run(name, args, { timeout: commandTimeoutMs })
  return stdout
}

/** Runs a command with `text` on its stdin. */
export async function commandWithInput(text: string, name: string, ...args: string[]): Promise<void> {
  const child = spawn(name, args, { stdio: ['pipe', 'ignore', 'pipe'], timeout: commandTimeoutMs })
  const words: string[] = []
  child.stderr.setEncoding('utf8').on('data', (chunk: string) => words.push(chunk))
  child.stdin.end(text)
  const [code] = (await once(child, 'close')) as [number | null]
  if (code !== 0) throw new Error(`${name} ${args.join(' ')} ended with ${code}: ${words.join('')}`)
}

async function probe(attempt: () => Promise<string>): Promise<Ability> {
  try {
    return { available: true, why: await attempt() }
  } catch (error) {
    const words = error instanceof Error ? error.message.trim().split('\n').at(-1) : String(error)
    return { available: false, why: words ?? '' }
  }
}

async function tryNamespaces(): Promise<string> {
  const name = `${runPrefix}try`
  await command('ip', 'netns', 'add', name)
  try {
    await command(
      'ip',
      'link',
      'add',
      `${bridgeName}n0`,
      'type',
      'veth',
      'peer',
      'name',
      'inside',
      'netns',
      name,
    )
    await commandWithInput('add table inet souk\n', 'ip', 'netns', 'exec', name, 'nft', '-f', '-')
    await command('ip', 'link', 'add', bridgeName, 'type', 'bridge')
    await command('ip', 'link', 'del', bridgeName)
  } finally {
    await command('ip', 'netns', 'del', name)
  }
  return 'network namespaces, veth and nft'
}

/** Changes the size of a tmpfs. Throws if its contents don't fit. */
export async function resizeDisk(directory: string, sizeBytes: number): Promise<void> {
  // By default, mount repeats the current options, whose uid is invalid inside a user namespace.
  await command('mount', '--options-mode', 'ignore', '-o', `remount,size=${sizeBytes}`, directory)
}

async function trySmallDisk(): Promise<string> {
  const directory = mkdtempSync(join(tmpdir(), runPrefix))
  try {
    await command('mount', '-t', 'tmpfs', '-o', 'size=1m', 'tmpfs', directory)
    await resizeDisk(directory, 2 * 1024 * 1024).finally(() => command('umount', directory))
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
  return 'tmpfs'
}

/** Tests whether strace can attach to a child process. */
async function tryFsync(): Promise<string> {
  const child = spawn('sleep', ['20'], { stdio: 'ignore' })
  await once(child, 'spawn')
  try {
    const strace = spawn('strace', fsyncArguments(child.pid ?? 0), { stdio: ['ignore', 'ignore', 'pipe'] })
    const words: string[] = []
    strace.stderr.setEncoding('utf8').on('data', (chunk: string) => words.push(chunk))
    const ended = once(strace, 'close')
    const attached = once(strace.stderr, 'data')
    await Promise.race([attached, ended])
    strace.kill('SIGTERM')
    await ended
    if (!words.join('').includes('attached')) throw new Error(words.join('') || 'strace says nothing')
  } finally {
    child.kill('SIGKILL')
  }
  return 'strace'
}

/** The strace arguments that make every fsync of a running process fail, or have another fault. */
export function fsyncArguments(pid: number, fault = 'error=EIO'): string[] {
  const calls = 'fsync,fdatasync'
  return ['-f', '-p', String(pid), '-e', `trace=${calls}`, '-e', `inject=${calls}:${fault}`]
}

/** Delays every fsync of a running process. Returns a function that ends that. */
export async function throttleFsyncs(pid: number, delayMs: number): Promise<() => Promise<void>> {
  const strace = spawn('strace', fsyncArguments(pid, `delay_exit=${1_000 * delayMs}`), { stdio: 'ignore' })
  await once(strace, 'spawn')
  const ended = once(strace, 'close')
  return async () => {
    if (strace.exitCode !== null) throw new Error(`strace has ended early, with ${strace.exitCode}`)
    strace.kill('SIGTERM')
    await ended
  }
}

/**
 * Returns the libfaketime environment that offsets a process's wall clock by the contents of `file`. The
 * monotonic clock is unaffected.
 */
export function clockEnvironment(file: string): NodeJS.ProcessEnv {
  const library = clockLibraries.find((path) => existsSync(path))
  if (library === undefined) return {}
  return {
    LD_PRELOAD: library,
    FAKETIME_TIMESTAMP_FILE: file,
    // Rereads the file every second instead of on every clock call.
    FAKETIME_CACHE_DURATION: '1',
    FAKETIME_DONT_FAKE_MONOTONIC: '1',
    DONT_FAKE_MONOTONIC: '1',
    FAKETIME_DISABLE_SHM: '1',
    NO_FAKE_STAT: '1',
  }
}

async function tryClock(): Promise<string> {
  const library = clockLibraries.find((path) => existsSync(path))
  if (library === undefined) throw new Error('libfaketime is not installed')
  const directory = mkdtempSync(join(tmpdir(), 'souk-clock-'))
  const file = join(directory, 'clock')
  writeFileSync(file, '+3600s\n')
  const env = { ...process.env, ...clockEnvironment(file) }
  const script = 'console.log(Date.now(), process.hrtime.bigint() / 1000000n)'
  const { stdout } = await run(process.execPath, ['-e', script], { env, timeout: commandTimeoutMs })
  rmSync(directory, { recursive: true, force: true })
  const [wall, monotonic] = stdout.trim().replace('n', '').split(' ').map(Number)
  const own = Number(process.hrtime.bigint() / 1_000_000n)
  const isOff = Math.abs((wall ?? 0) - Date.now() - 3_600_000) < 60_000
  const isLeft = Math.abs((monotonic ?? 0) - own) < 60_000
  if (!isOff || !isLeft) throw new Error('libfaketime does not do what it should with this Node')
  return 'libfaketime'
}

/** Tests whether the library for power cuts compiles, and sees the writes of this Node.js. */
async function tryPowerCut(): Promise<string> {
  const directory = mkdtempSync(join(tmpdir(), 'souk-power-'))
  try {
    const data = join(directory, 'data')
    mkdirSync(data)
    const writes = new UnsyncedWrites(await buildUndoLibrary(directory), data)
    const options = { cwd: data, env: writes.track(process.env), timeout: commandTimeoutMs }
    await run(process.execPath, ['-e', "fs.writeFileSync('file', 'unsynced')"], options)
    if (writes.lose() === 0) throw new Error('the preloaded library does not see the writes of this Node.js')
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
  return 'a preloaded library that undoes unsynced writes'
}

/**
 * The arguments of `chrt` for real-time priority. The threads and processes that a thread starts later don't
 * inherit it.
 */
export const priorityArguments = ['--reset-on-fork', '--rr']

/**
 * The V8 flags that prevent a priority inversion. After a major garbage collection, the main thread polls
 * until a helper thread has swept the C++ heap. With real-time priority, it keeps that helper off the core,
 * and the fsync threads too, until the kernel steps in after 950 ms.
 */
export const priorityRuntimeFlags = ['--single-threaded-gc']

async function tryPriority(): Promise<string> {
  await command('chrt', ...priorityArguments, '1', 'true')
  return 'the event loops of reachable nodes run before all other threads'
}

/** Probes each wanted kind of fault once. */
export async function probeAbilities(wanted: (name: AbilityName) => boolean): Promise<Abilities> {
  const attempts: { [Name in AbilityName]: () => Promise<string> } = {
    partitions: tryNamespaces,
    'small disks': trySmallDisk,
    'failing fsync': tryFsync,
    'clock jumps': tryClock,
    'power cuts': tryPowerCut,
    priority: tryPriority,
  }
  const one = async (name: AbilityName): Promise<Ability> => {
    if (!wanted(name)) return { available: false, why: 'not asked for' }
    if (process.platform !== 'linux') return { available: false, why: 'only on Linux' }
    return await probe(attempts[name])
  }
  return {
    partitions: await one('partitions'),
    'small disks': await one('small disks'),
    'failing fsync': await one('failing fsync'),
    'clock jumps': await one('clock jumps'),
    'power cuts': await one('power cuts'),
    priority: await one('priority'),
  }
}

const root: Requirement = { name: 'root', isMet: process.getuid?.() === 0, remedy: null }
const requirements: { readonly [Name in Exclude<AbilityName, 'priority'>]: readonly Requirement[] } = {
  partitions: [linux, root, program('ip', 'iproute2'), program('nft', 'nftables')],
  'small disks': [linux, root],
  'failing fsync': [linux, program('strace')],
  'clock jumps': [linux, program('faketime')],
  'power cuts': [linux, program('cc', 'gcc libc6-dev')],
}

/**
 * Returns the unmet requirements of the wanted kinds of faults that are unavailable.
 *
 * @throws In CI, if a required program is missing.
 */
export function explainUnavailable(
  abilities: Abilities,
  wanted: (name: AbilityName) => boolean,
): Requirement[] {
  return abilityNames
    .filter((name) => name !== 'priority')
    .filter((name) => wanted(name) && !abilities[name].available)
    .flatMap((name) => {
      const missing = findMissing(requirements[name])
      // In a container, even root may lack a capability.
      const denied = { name: `${name} (${abilities[name].why})`, isMet: false, remedy: null }
      return missing.length > 0 ? missing : [denied]
    })
}

const consequences: { readonly [Name in AbilityName]: string } = {
  partitions: "Can't partition the network: that needs ip, nft, and root or user namespaces",
  'small disks': "Can't fill disks: that needs root or user namespaces",
  'failing fsync': "Can't make fsync fail: that needs strace, and the right to trace processes",
  'clock jumps': "Can't change clocks: that needs faketime",
  'power cuts': "Can't cut the power: that needs a C compiler",
  priority: "Can't give nodes real-time priority, so latency may be inconclusive: that needs root",
}

/** Returns a line for each needed ability that is missing: what the run can't do, and why. */
export function describeMissingAbilities(
  abilities: Abilities,
  isNeeded: (name: AbilityName) => boolean,
): string[] {
  return abilityNames
    .filter((name) => isNeeded(name) && !abilities[name].available)
    .map((name) => consequences[name])
}
