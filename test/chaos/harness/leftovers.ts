/**
 * Removes what a run has put on the machine: node processes, mounts, network namespaces and bridges. Each has
 * the process id of its run in its name, so a later run can tell the leftovers of a killed run from the
 * resources of one that is alive.
 */

import { spawnSync } from 'node:child_process'
import { readFileSync, readdirSync } from 'node:fs'
import { constants } from 'node:os'

/** The prefix of this run's directories and network namespaces. */
export const runPrefix = `souk-chaos-${process.pid}-`
/** The name of this run's bridge, and the prefix of its other interfaces. Linux allows 15 characters. */
export const bridgeName = `sk${process.pid}`

/**
 * Removes this run's resources when the process exits, also by a signal or an uncaught error. Returns a
 * function that cancels this.
 */
export function removeOnExit(): () => void {
  const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const
  // Without a listener, a signal ends the process without an `exit` event.
  const exit = (signal: NodeJS.Signals): void => process.exit(128 + constants.signals[signal])
  for (const signal of signals) process.on(signal, exit)
  process.on('exit', removeOwnResources)
  return () => {
    for (const signal of signals) process.off(signal, exit)
    process.off('exit', removeOwnResources)
  }
}

/** Removes this run's resources. Its history and logs stay. */
export function removeOwnResources(): void {
  removeResources((pid) => pid === process.pid)
}

/** Removes the resources of runs whose process no longer exists. */
export function removeLeftovers(): void {
  removeResources((pid) => !isRunning(pid))
}

/**
 * Synchronous, so that it can run in an `exit` listener. A command that fails leaves its resource to the next
 * run.
 */
function removeResources(isOver: (pid: number) => boolean): void {
  if (process.platform !== 'linux') return
  const matches = (pattern: RegExp, text: string): boolean => {
    const pid = pattern.exec(text)?.[1]
    return pid !== undefined && isOver(Number(pid))
  }
  for (const pid of list('/proc').filter((name) => /^\d+$/.test(name)))
    if (matches(/\0--data\0[^\0]*\/souk-chaos-(\d+)-[^\0/]+\/n\d+\0/, read(`/proc/${pid}/cmdline`)))
      kill(Number(pid))
  for (const line of read('/proc/mounts').split('\n')) {
    const [, escaped = '', type] = line.split(' ')
    const path = escaped.replaceAll('\\040', ' ')
    // Lazily, because a node that was just killed may still have its files open.
    if (type === 'tmpfs' && matches(/\/souk-chaos-(\d+)-/, path)) spawnSync('umount', ['--lazy', path])
  }
  for (const name of list('/sys/class/net'))
    if (matches(/^sk(\d+)(n\d+)?$/, name)) spawnSync('ip', ['link', 'del', name])
  for (const name of list('/var/run/netns'))
    if (matches(/^souk-chaos-(\d+)-/, name)) spawnSync('ip', ['netns', 'del', name])
}

function list(directory: string): string[] {
  try {
    return readdirSync(directory)
  } catch {
    return []
  }
}

/** Returns an empty string if the process has exited. */
function read(path: string): string {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return ''
  }
}

function kill(pid: number): void {
  try {
    process.kill(pid, 'SIGKILL')
  } catch {
    // The process has exited, or belongs to another user.
  }
}

/** A zombie counts as exited. */
function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0)
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== 'ESRCH'
  }
  return !/^State:\s+Z/m.test(read(`/proc/${pid}/status`))
}
