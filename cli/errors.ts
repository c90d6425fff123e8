import { getSystemErrorMessage } from 'node:util'
import { UsageError } from '#server/flags/command-line.ts'
import { getErrorMessage, hasErrorCode, SoukError, StorageError } from '#util/errors.ts'

/** An expected error. The CLI prints its message without a stack trace. */
export class CliError extends Error {
  override readonly name: string = 'CliError'
}

/** The action was not performed because it requires `--yes`. The message states the consequences. */
export class ConfirmationRequiredError extends CliError {
  override readonly name = 'ConfirmationRequiredError'
}

/**
 * A restart was not performed because the cluster can't spare the node. `reason` is the message without the
 * advice to pass `--yes`.
 */
export class RestartRefusedError extends ConfirmationRequiredError {
  readonly reason: string

  constructor(reason: string) {
    super(`${reason}. To restart anyway: sudo souk restart --yes`)
    this.reason = reason
  }
}

/**
 * The action was not performed because members are still replicating data. The message shows their progress.
 */
export class ReplicationPendingError extends CliError {
  override readonly name = 'ReplicationPendingError'
}

const exitCodes = { failed: 1, usage: 2, needsConfirmation: 3 } as const

/** Returns the `code` of a system error, such as ENOENT, or undefined. */
export function getErrorCode(error: unknown): string | undefined {
  if (!(error instanceof Error) || !('code' in error)) return undefined
  return typeof error.code === 'string' ? error.code : undefined
}

/** Returns why a system call has failed, in words instead of a code such as ENOENT. */
export function describeReason(error: unknown): string {
  const { code, errno } = Object(error) as NodeJS.ErrnoException
  if (code === 'EISDIR') return 'it is a directory'
  return errno !== undefined && errno < 0 ? getSystemErrorMessage(errno) : getErrorMessage(error)
}

/**
 * Returns whether an error message reports denied access to Souk's system directories, such as /etc/souk. The
 * command then needs sudo.
 */
export function needsRoot(text: string): boolean {
  return (
    /EACCES|permission denied|SQLITE_CANTOPEN/.test(text) && /\/(etc|var\/lib|var\/backups)\/souk/.test(text)
  )
}

/**
 * Returns the text and exit code for an error: the message if the error is expected, otherwise the stack
 * trace.
 */
export function describeError(error: unknown): { readonly text: string; readonly exitCode: number } {
  if (error instanceof UsageError) return { text: error.message, exitCode: exitCodes.usage }
  const needsConfirmation =
    error instanceof ConfirmationRequiredError || hasErrorCode(error, 'needs-confirmation')
  if (needsConfirmation) return { text: error.message, exitCode: exitCodes.needsConfirmation }
  const { path } = Object(error) as NodeJS.ErrnoException
  if (typeof path === 'string' && getErrorCode(error) !== undefined)
    return { text: `${path}: ${describeReason(error)}`, exitCode: exitCodes.failed }
  const isExpected =
    [CliError, SoukError, StorageError].some((kind) => error instanceof kind) ||
    getErrorCode(error) !== undefined
  const text = error instanceof Error && !isExpected ? (error.stack ?? error.message) : getErrorMessage(error)
  return { text, exitCode: exitCodes.failed }
}
