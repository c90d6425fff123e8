/**
 * Runs the simulator in its own process, so that an unhandled rejection fails it as it would crash a node.
 */

import { join } from 'node:path'
import { expect } from 'vitest'
import { runProgram } from '#test/harness/run-program.ts'

type RunOptions = { readonly signal: AbortSignal; readonly env?: NodeJS.ProcessEnv }

/**
 * Runs `main.ts` or `order-steps.ts`, and returns the last line of its output, which says how much ran.
 *
 * @throws If it does not exit with 0. The message has its output: each failure, and the command that replays
 * it.
 */
export async function runSimulator(
  program: 'main.ts' | 'order-steps.ts',
  args: readonly string[],
  { signal, env }: RunOptions,
): Promise<string> {
  const command = [join(import.meta.dirname, program), ...args]
  const options = { signal, env: { ...process.env, ...env } }
  const { code, stdout, stderr } = await runProgram(process.execPath, command, options)
  if (code !== 0) throw new Error(`${program} exited with ${code}\n${stdout}${stderr}`)
  return stdout.trimEnd().split('\n').at(-1) ?? ''
}

/** Simulates `count` seeds, starting at `from`. It uses one core, because other test files run meanwhile. */
export async function expectSeedsToPass(from: number, count: number, options: RunOptions): Promise<void> {
  const args = ['--from', `${from}`, '--seeds', `${count}`, '--jobs', '1', '--quiet']
  expect(await runSimulator('main.ts', args, options)).toMatch(
    new RegExp(`^${count} seeds from ${from}: 0 failed;`),
  )
}
