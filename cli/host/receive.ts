/** `souk configure --receive`: applies, as root, a change that the unprivileged node has passed on. */

import { chmodSync, globSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { addAbortSignal, type Readable } from 'node:stream'
import { mapValues } from 'es-toolkit/object'
import { CliError, ConfirmationRequiredError } from '#cli/errors.ts'
import { splitHostPort } from '#server/flags/flag-values.ts'
import { isHostSpecific, isShared, toFileName } from '#server/hosts/host-settings.ts'
import { changeSchema, getProgressPath, type Change, type Progress } from '#server/hosts/setting-changes.ts'
import { descending } from '#util/comparators.ts'
import { getErrorMessage } from '#util/errors.ts'
import { requestSizeBytesMax } from '#util/host-services.ts'
import { tryParseJson } from '#util/json.ts'
import { readAtMost } from '#util/streams.ts'
import { changeHost } from './change.ts'
import { checkNames } from './flags.ts'
import { Host, type Changes } from './host.ts'
import type { Machine } from './machine.ts'
import { withPortOf } from './preflight.ts'

const readTimeoutMs = 10_000
const progressFilesMax = 20
/**
 * How long a rollback waits for the lock that lets only one command change this host at a time. A new change
 * does not wait at all: two `souk configure` commands on different hosts would otherwise wait for each
 * other's lock.
 */
const undoLockWaitMs = 300_000

async function readChange(input: Readable): Promise<Change> {
  const chunks = addAbortSignal(AbortSignal.timeout(readTimeoutMs), input)
  const bytes = await readAtMost(chunks, requestSizeBytesMax.configure)
  if (bytes === null) throw new CliError('the change is too large')
  const { data } = changeSchema.safeParse(tryParseJson(bytes.toString()))
  // Report a fixed message, because the parser's own message could quote a secret.
  if (data === undefined) throw new CliError('the change is malformed')
  return data
}

/**
 * Validates changes that came from another host, and adapts them to this host. It accepts only the settings
 * that all hosts share. None of those is a path that root would then read or write.
 */
function accept({ settings }: Host, changes: Changes): Changes {
  return mapValues(changes, (value, name) => {
    if (!isShared(name)) throw new CliError(`${JSON.stringify(name)} is not a shared setting of this release`)
    if (toFileName(name) === null && /\p{Cc}/u.test(value))
      throw new CliError(`${name} has a control character`)
    const own = settings[name] ?? ''
    // If this host listens on a specific IP address, keep that address and take only the new port.
    return value !== '' && isHostSpecific(name, own) ? withPortOf(splitHostPort(own).host, value) : value
  })
}

function deleteOldProgress(directory: string): void {
  const files = globSync('*.json', { cwd: directory }).map((name) => {
    const path = join(directory, name)
    return { path, writtenMs: statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0 }
  })
  for (const { path } of files.sort(descending(({ writtenMs }) => writtenMs)).slice(progressFilesMax))
    rmSync(path, { force: true })
}

/**
 * Applies the change in `input`, and writes its progress next to the socket. Returns the final progress.
 * @param open Returns the machine, after waiting up to `lockWaitMs` for other host commands.
 * @throws CliError if the input is not a valid change.
 */
export async function receiveChange(
  input: Readable,
  socketPath: string,
  open: (options: { readonly lockWaitMs: number; readonly report: Machine['report'] }) => Machine,
): Promise<Progress> {
  const { id, changes, isUndo, skipChecks, yes } = await readChange(input)
  const path = getProgressPath(socketPath, id)
  let progress: Progress = { state: 'running', lines: [], undo: {} }
  const update = (lines: readonly string[], change: Partial<Progress> = {}): Progress => {
    progress = { ...progress, ...change, lines: [...progress.lines, ...lines] }
    writeFileSync(`${path}.part`, JSON.stringify(progress), { mode: 0o600 })
    chmodSync(`${path}.part`, 0o640)
    renameSync(`${path}.part`, path)
    return progress
  }
  deleteOldProgress(dirname(path))
  update([])
  try {
    const host = new Host(open({ lockWaitMs: isUndo ? undoLockWaitMs : 0, report: (line) => update([line]) }))
    const options = { isUndo, yes, skipChecks: checkNames.filter((name) => skipChecks.includes(name)) }
    const { undo } = await changeHost(host, accept(host, changes), options)
    return update([], {
      state: 'done',
      undo: Object.fromEntries(Object.entries(undo).filter(([name]) => isShared(name))),
    })
  } catch (error) {
    const state = error instanceof ConfirmationRequiredError ? 'needs-confirmation' : 'failed'
    return update([getErrorMessage(error)], { state })
  }
}
