/** Runs programs inside the namespaces of `isolate`. */

import { spawn, type ChildProcess } from 'node:child_process'
import { openSync } from 'node:fs'
import { join } from 'node:path'
import { runProgram } from '#test/harness/run-program.ts'

/**
 * Returns a value that `isolate` has set.
 * @throws Outside of it, where these files would change the machine's network.
 */
export function readSetting(name: 'IMAGE' | 'DIRECTORY' | 'CGROUP' | 'PID'): string {
  const value = process.env[`HOSTS_${name}`]
  if (value === undefined) throw new Error('run this with npm run test:production, test:containers or hosts')
  return value
}

/** The directory of this run, in which all scripts start. It is deleted at the end. */
export const directory = readSetting('DIRECTORY')

/**
 * Runs a shell script with arguments, and returns its stdout and stderr.
 * @throws If a command fails.
 */
export async function sh(script: string, ...args: string[]): Promise<string> {
  const { code, stdout } = await runProgram('sh', ['-ec', `exec 2>&1\n${script}`, 'sh', ...args], {
    cwd: directory,
  })
  if (code !== 0) throw new Error(`${[script, ...args].join(' ')}\nexited with ${code}:\n${stdout}`)
  return stdout.trim()
}

/** Starts a script that may run until the namespaces end. Its output goes to `NAME.log`. */
export function startDaemon(name: string, script: string): ChildProcess {
  const log = openSync(join(directory, `${name}.log`), 'a')
  const child = spawn('sh', ['-ec', script], { cwd: directory, stdio: ['ignore', log, log] })
  child.unref()
  return child
}
