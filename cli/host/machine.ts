import { spawnSync } from 'node:child_process'
import { lookup, Resolver } from 'node:dns/promises'
import { existsSync, openSync } from 'node:fs'
import { hostname, networkInterfaces } from 'node:os'
import { ClusterClient } from '#cli/client.ts'
import { CliError } from '#cli/errors.ts'
import { restartNode } from '#cli/restart.ts'
import { printError } from '#cli/terminal.ts'
import type { Delegation } from '#node/ops/balancer/port.ts'
import { findCname, readDelegation } from '#server/dns/delegation.ts'
import type { Variables } from '#server/flags/command-line.ts'
import {
  configDirectory,
  configureSocket,
  defaultDataDirectory,
  readIfPresent,
  toLocalUrl,
} from './settings-file.ts'

/** What the host commands need of the operating system. Tests replace it. */
export type Machine = {
  readonly configDirectory: string
  readonly dataDirectory: string
  /** The Unix socket to which the node forwards settings changes that it receives from other hosts. */
  readonly configureSocket: string
  readonly hostName: string
  /** The IP addresses of the machine's network interfaces. */
  readonly addresses: readonly string[]
  /** The user and group of the service. */
  readonly owner: { readonly uid: number; readonly gid: number }
  /** Returns a name's IP addresses, or none if it does not resolve. */
  resolve(name: string): Promise<readonly string[]>
  /** Returns the target of a name's CNAME record, or null. */
  findCname(name: string): Promise<string | null>
  /** Asks the parent zone about a delegated name and the shop's names. Returns null if it does not answer. */
  readDelegation(zone: string, names: readonly string[]): Promise<Delegation | null>
  /** Returns false only if the system says that no time server has set its clock. */
  isClockSynchronized(): boolean
  /** Returns the environment of the running node, or null if none runs. */
  readRunningSettings(): Variables | null
  /** Returns the wall-clock time at which the running node started, in milliseconds. */
  readStartMs(): number
  /**
   * Starts, stops or reloads the systemd service. `start` also enables the service, and does not wait for it.
   */
  control(action: 'start' | 'stop' | 'reload'): Promise<void> | void
  /** Returns the end of the service's log if the node has exited, or null while it starts or runs. */
  findFailure(): string | null
  /** Returns the end of the service's log. */
  readLog(): string
  /**
   * Restarts the node once the cluster can spare it, like `souk restart`. `running` and `next` are its
   * settings before and after the restart.
   */
  restart(running: Variables, next: Variables, isConfirmed: boolean): Promise<void>
  /** Prints a progress message for the operator. */
  report(line: string): void
}

const restartTimeoutMs = 120_000

function run(program: string, ...args: string[]): string {
  const { status, stdout, stderr, error } = spawnSync(program, args, { encoding: 'utf8' })
  if (status !== 0)
    throw new CliError(`${program} ${args.join(' ')} failed: ${error?.message ?? stderr.trim()}`)
  return stdout.trim()
}

const showService = (property: string): string => run('systemctl', 'show', '--value', '-p', property, 'souk')

/**
 * Resolves a name to its non-local IP addresses. It asks DNS first, because on a machine that is named like
 * the shop, /etc/hosts maps that name to a loopback address.
 */
async function resolve(name: string): Promise<readonly string[]> {
  const resolver = new Resolver({ timeout: 2_000, tries: 2 })
  const collect = async (...queries: Promise<string[]>[]): Promise<string[]> =>
    (await Promise.allSettled(queries))
      .flatMap((result) => (result.status === 'fulfilled' ? result.value : []))
      .filter((address) => !/^(127\.|::1$|fe80:)/.test(address))
  const found = await collect(resolver.resolve4(name), resolver.resolve6(name))
  if (found.length > 0) return found
  return await collect(lookup(name, { all: true }).then((all) => all.map(({ address }) => address)))
}

function readRunningSettings(): Variables | null {
  const text = readIfPresent(`/proc/${showService('MainPID')}/environ`, ['ENOENT', 'ESRCH'])
  if (text === null) return null
  return Object.fromEntries([...text.matchAll(/([^\0=]+)=([^\0]*)/g)].map(([, name, value]) => [name, value]))
}

function control(action: 'start' | 'stop' | 'reload'): void {
  if (action !== 'start') return void run('systemctl', action, 'souk')
  run('systemctl', 'enable', '--quiet', 'souk')
  run('systemctl', 'start', '--no-block', 'souk')
}

function readStartMs(): number {
  const startedUs = Number(showService('ExecMainStartTimestampMonotonic'))
  return Date.now() - (Number(process.hrtime.bigint() / 1_000n) - startedUs) / 1_000
}

const readLog = (): string => run('journalctl', '--unit', 'souk', '--lines', '12', '--output', 'cat')

function findFailure(): string | null {
  const state = showService('SubState')
  const hasExited =
    state === 'auto-restart' || (['dead', 'failed'].includes(state) && showService('Job') === '')
  return hasExited ? readLog() : null
}

const toClient = (settings: Variables): ClusterClient =>
  new ClusterClient(toLocalUrl(settings), settings['SOUK_ADMIN_TOKEN_FILE'])

/**
 * Takes a file lock that excludes other host commands until this process exits. The lock belongs to this
 * process's file descriptor, so it stays held after the `flock` child process has exited.
 */
function lockHost(waitMs: number): void {
  const descriptor = openSync('/run/souk-host.lock', 'w', 0o600)
  const { status, error } = spawnSync('flock', ['--wait', String(waitMs / 1_000), '0'], {
    stdio: [descriptor, 'ignore', 'inherit'],
  })
  if (status !== 0)
    throw (
      error ??
      new CliError(
        'another `souk init`, `join` or `configure`, or an upgrade, runs on this host; wait until it ends',
      )
    )
}

/**
 * Returns this machine.
 * @throws CliError unless the caller is root, systemd has the service, and no other host command runs.
 */
export function openMachine({ lockWaitMs = 0, report = printError } = {}): Machine {
  if (!existsSync('/run/systemd/system') || showService('LoadState') !== 'loaded')
    throw new CliError('this command needs systemd and the .deb of Souk; elsewhere, run `souk start`')
  if (process.getuid?.() !== 0) throw new CliError('this command changes /etc/souk; run it with sudo')
  lockHost(lockWaitMs)
  return {
    configDirectory,
    dataDirectory: defaultDataDirectory,
    configureSocket,
    hostName: hostname(),
    addresses: Object.values(networkInterfaces()).flatMap((all = []) => all.map(({ address }) => address)),
    owner: { uid: Number(run('id', '-u', 'souk')), gid: Number(run('id', '-g', 'souk')) },
    resolve,
    findCname,
    readDelegation,
    isClockSynchronized: () =>
      spawnSync('timedatectl', ['show', '--value', '-p', 'NTPSynchronized'], {
        encoding: 'utf8',
        timeout: 5_000,
      }).stdout !== 'no\n',
    readRunningSettings,
    readStartMs,
    control,
    findFailure,
    readLog,
    restart: async (running, next, isConfirmed) => {
      await restartNode(
        toClient(running),
        { timeoutMs: restartTimeoutMs, isForced: isConfirmed },
        toClient(next),
      )
    },
    report,
  }
}
