import { spawn, type SpawnOptions } from 'node:child_process'
import { once } from 'node:events'
import { text } from 'node:stream/consumers'

/** The exit code and the output of a program. */
export type Outcome = { readonly code: number; readonly stdout: string; readonly stderr: string }

/**
 * Runs a program to completion without blocking the event loop. The caller checks the exit code.
 *
 * @throws If the program fails to start or is killed by a signal, so that empty output is never mistaken for
 * success.
 */
export async function runProgram(
  file: string,
  args: readonly string[],
  options: Pick<SpawnOptions, 'cwd' | 'env' | 'signal'> = {},
): Promise<Outcome> {
  const child = spawn(file, args, { ...options, stdio: ['ignore', 'pipe', 'pipe'] })
  const [stdout, stderr] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'exit')])
  if (child.exitCode === null)
    throw new Error(`${[file, ...args].join(' ')} was killed by ${child.signalCode}\n${stdout}${stderr}`)
  return { code: child.exitCode, stdout, stderr }
}
