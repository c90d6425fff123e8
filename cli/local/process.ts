/**
 * Inspects and signals node processes. A pid may have been reused, so every lookup verifies the process's
 * arguments.
 */

import { execFileSync } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { getErrorCode, CliError } from '#cli/errors.ts'
import { readIfPresent } from '#cli/host/settings-file.ts'
import { waitUntil } from '#cli/wait.ts'
import type { LocalNode } from './directory.ts'

type ProcessState =
  | { readonly kind: 'running' | 'paused'; readonly pid: number }
  /** The process is gone but its pid file remains, so it was not ended by the `stop` or `down` command. */
  | { readonly kind: 'dead' }
  /** Stopped by `stop` or `down`, or never started. */
  | { readonly kind: 'stopped' }

/**
 * How long to wait for SIGKILL or SIGSTOP to take effect. A process can't resist them, so the limit is
 * generous, for a machine that is busy or swapping.
 */
const signalWaitMs = 60_000

/** Returns the state of the node's process. A pid that now belongs to another program counts as dead. */
export function processState(node: LocalNode): ProcessState {
  const pid = readPid(node)
  if (pid === null) return { kind: 'stopped' }
  const states = readStates(pid, node)
  if (states === null) return { kind: 'dead' }
  return { kind: states.every((state) => state === 'T' || state === 't') ? 'paused' : 'running', pid }
}

/**
 * Returns whether the node has nothing to do at this moment: all its threads sleep, or it has no process. A
 * node that waits for a processor or for the disk is not idle, and neither is one that is kept from running
 * by SIGSTOP, as `cpulimit` does it.
 */
export function isIdle(node: LocalNode): boolean {
  const states = readStates(readPid(node) ?? 0, node) ?? []
  return states.every((state) => state === 'S' || state === 'I')
}

/** Returns the state letters of the process's threads, or null if the process is gone or is not the node. */
function readStates(pid: number, node: LocalNode): readonly string[] | null {
  const info = process.platform === 'linux' ? inspectWithProc(pid) : inspectWithPs(pid)
  return info !== null && isNode(info.commandLine, node) ? info.states : null
}

/** Returns whether the node has a process that is not paused. */
export function isRunning(node: LocalNode): boolean {
  return processState(node).kind === 'running'
}

/** Returns the pid of the node's running or paused process, or null. */
export function livePid(node: LocalNode): number | null {
  const state = processState(node)
  return 'pid' in state ? state.pid : null
}

/** `states` has a letter for each thread, or one for the whole process if `ps` has reported it. */
type ProcessInfo = { readonly commandLine: string; readonly states: readonly string[] }

/**
 * Returns whether the command line is this node's. Linux's /proc separates arguments by NUL, and ps by
 * spaces.
 */
function isNode(commandLine: string, node: LocalNode): boolean {
  const separator = process.platform === 'linux' ? '\0' : ' '
  const needle = ['--name', node.name, '--data', node.directory].join(separator)
  return `${commandLine}${separator}`.includes(`${separator}${needle}${separator}`)
}

function readPid(node: LocalNode): number | null {
  const text = readIfPresent(node.pidFile, goneCodes)
  if (text === null) return null
  const pid = Number(text.trim())
  // Return 0, which matches no process, for a corrupt pid file. The node then counts as dead, not as never
  // started.
  return Number.isInteger(pid) && pid > 0 ? pid : 0
}

function inspectWithProc(pid: number): ProcessInfo | null {
  const commandLine = readIfPresent(`/proc/${pid}/cmdline`, goneCodes)
  if (commandLine === null) return null
  const states = threadStates(pid)
  return states.length === 0 ? null : { commandLine, states }
}

/** Returns each thread's state letter (see `stat` in proc(5)). */
function threadStates(pid: number): string[] {
  let threads: string[]
  try {
    threads = readdirSync(`/proc/${pid}/task`)
  } catch (error) {
    if (goneCodes.includes(getErrorCode(error) ?? '')) return []
    throw error
  }
  const stats = threads.flatMap(
    (thread) => readIfPresent(`/proc/${pid}/task/${thread}/stat`, goneCodes) ?? [],
  )
  // The command name may contain parentheses and spaces, so the state is read after the last parenthesis.
  return stats.map((stat) => stat.charAt(stat.lastIndexOf(')') + 2))
}

function inspectWithPs(pid: number): ProcessInfo | null {
  if (pid === 0) return null
  try {
    const text = execFileSync('ps', ['-ww', '-o', 'state=,command=', '-p', String(pid)], { encoding: 'utf8' })
    const [, state = '', commandLine = ''] = /^(\S+)\s+(.*)/s.exec(text.trim()) ?? []
    return state.startsWith('Z') ? null : { commandLine: commandLine.trim(), states: [state.charAt(0)] }
  } catch (error) {
    // ps exits with 1 if there is no such process.
    if (error instanceof Error && 'status' in error && error.status === 1) return null
    throw error
  }
}

/** The errors of a file in /proc whose process has ended. */
const goneCodes = ['ENOENT', 'ESRCH', 'ENOTDIR']

/** Sends a signal to the node's process. Returns false if it is not running. */
export function signalNode(node: LocalNode, signal: NodeJS.Signals): boolean {
  const pid = livePid(node)
  if (pid === null) return false
  try {
    process.kill(pid, signal)
    return true
  } catch (error) {
    const code = getErrorCode(error) ?? 'unknown error'
    if (code === 'ESRCH') return false
    throw new CliError(`can't signal ${node.name} (pid ${pid}): ${code}`, { cause: error })
  }
}

/** Waits for the node's process to exit. Returns false on timeout. */
export async function waitForExit(node: LocalNode, timeoutMs: number): Promise<boolean> {
  return await waitUntil(() => livePid(node) === null, timeoutMs)
}

/**
 * Sends SIGKILL and waits for the process to exit, if there is one.
 * @throws CliError on timeout.
 */
export async function killNode(node: LocalNode): Promise<void> {
  const pid = livePid(node)
  signalNode(node, 'SIGKILL')
  if (!(await waitForExit(node, signalWaitMs))) throw new CliError(`${node.name} survives SIGKILL`)
  // Wait for every thread to exit. Until then, the kernel still routes connections to the process's listening
  // socket.
  const isTakenDown = (): boolean =>
    pid === null || threadStates(pid).every((state) => state === 'Z' || state === 'X')
  await waitUntil(isTakenDown, signalWaitMs)
}

/**
 * Sends SIGSTOP and waits until every thread has stopped.
 * @throws CliError if the node is not running.
 */
export async function pauseNode(node: LocalNode): Promise<void> {
  if (!signalNode(node, 'SIGSTOP')) throw new CliError(`${node.name} is not running`)
  const paused = (): boolean => processState(node).kind === 'paused'
  if (!(await waitUntil(paused, signalWaitMs))) throw new CliError(`${node.name} did not stop on SIGSTOP`)
}
