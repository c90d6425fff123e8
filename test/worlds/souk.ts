import { join } from 'node:path'
import { runProgram } from '../harness/run-program.ts'
import type { Outcome } from '../harness/run-program.ts'
import { root } from '../repository/sources.ts'

/** Runs the command `souk`. The caller checks the exit code. */
export async function souk(...args: string[]): Promise<Outcome> {
  return await runProgram(join(root, 'scripts/souk'), args)
}
