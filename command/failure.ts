/** How a command ends when it is not done, and what its caller sees of that. */
import { Fault, StoreFailure } from '../node/kit/faults.ts'
import { UsageError } from '../node/process/command-line.ts'

/** The message is for the operator, and needs no stack. */
export class Failure extends Error {
  override readonly name: string = 'Failure'
}

/** It was not done, because it asks for `--yes`. The message says what would happen. */
export class Question extends Failure {
  override readonly name = 'Question'
}

/** It was not done, because members are still copying data. The message has their progress. */
export class StillCopying extends Failure {
  override readonly name = 'StillCopying'
}

const exitCodes = { failed: 1, usage: 2, question: 3 } as const

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}

/** The `code` of a system error such as ENOENT, else undefined. */
export function codeOf(error: unknown): string | undefined {
  if (!(error instanceof Error) || !('code' in error)) return undefined
  return typeof error.code === 'string' ? error.code : undefined
}

/** A failure that an operator can mend shows its message, any other its stack. */
export function explain(error: unknown): { readonly text: string; readonly exitCode: number } {
  if (error instanceof UsageError) return { text: error.message, exitCode: exitCodes.usage }
  const isQuestion =
    error instanceof Question || (error instanceof Fault && error.code === 'needs-confirmation')
  if (isQuestion) return { text: error.message, exitCode: exitCodes.question }
  const isPlain =
    [Failure, Fault, StoreFailure].some((kind) => error instanceof kind) || codeOf(error) !== undefined
  const text = error instanceof Error && !isPlain ? (error.stack ?? error.message) : messageOf(error)
  return { text, exitCode: exitCodes.failed }
}
