/** The launcher, which `souk local` and launch-cluster.sh both run. */

import { describeError, CliError } from '#cli/errors.ts'
import { UsageError } from '#server/flags/command-line.ts'
import { getCaller, progress } from './caller.ts'
import { add, down, openCluster, runNodeCommand } from './commands.ts'
import { checkFormat, getClusterFiles, readRecord, resolveDirectory } from './directory.ts'
import { parseOptions, readUsage, type Options } from './options.ts'
import { clusterStatus, statusJson, statusTable } from './status.ts'
import { up } from './up.ts'

async function runCommand(options: Options): Promise<void> {
  const { command } = options
  const startsNodes = ['up', 'start', 'add', 'wipe'].includes(command.kind)
  if (startsNodes && !options.fresh) checkFormat(resolveDirectory(options.data))
  if ('node' in command) return runNodeCommand(options, command.kind, command.node)
  switch (command.kind) {
    case 'up':
      return up(options, command.count)
    case 'status':
      openCluster(options)
      return
    case 'add':
      return add(options)
    case 'down': {
      // `down` is idempotent, because a cleanup script may run twice.
      const directory = resolveDirectory(options.data)
      if (readRecord(directory) !== null) return down(options)
      return progress(`there is no cluster in ${directory}, so nothing was stopped`)
    }
  }
}

/**
 * Prints the status: as JSON after any command with `--json`, otherwise as a table after `up`, `status` and
 * `add`.
 */
async function report(options: Options): Promise<void> {
  const { command } = options
  const tabular = command.kind === 'up' || command.kind === 'status' || command.kind === 'add'
  if (!options.json && !tabular) return
  const directory = resolveDirectory(options.data)
  const record = readRecord(directory)
  if (record === null) {
    if (!options.json) return
    const { adminToken } = getClusterFiles(directory)
    console.log(JSON.stringify({ shop: null, nodes: [], primary: null, adminTokenFile: adminToken }))
    return
  }
  const status = await clusterStatus(directory, record)
  console.log(options.json ? statusJson(directory, record, status) : statusTable(directory, record, status))
  // `status` exits with 1 if a member is not ready, except with `--json`. Scripts that kill nodes read their
  // states from the JSON, and rely on exit code 0.
  const isWell = status.nodes.every(({ state }) => state === 'ready' || state === 'removed')
  if (command.kind === 'status' && !options.json && !isWell) process.exitCode = 1
}

async function main(args: readonly string[]): Promise<void> {
  if (args.some((arg, index) => arg === 'help' && args[index - 1] !== '--data'))
    return console.log(readUsage())
  const options = parseOptions(args, process.env)
  try {
    await runCommand(options)
  } catch (error) {
    if (!(error instanceof CliError)) throw error
    reportError(error)
  }
  await report(options)
}

function reportError(error: unknown): void {
  const { text, exitCode } = describeError(error)
  // After a usage error, point to `--help` instead of printing the help, which would push the error off the
  // screen.
  const hint =
    error instanceof UsageError ? `\n${getCaller().name} --help lists all commands and options` : ''
  progress(`${text}${hint}`)
  process.exitCode = exitCode
}

/** Runs one command, and then prints the cluster's status. A failure is printed, and sets the exit code. */
export async function runLauncher(args: readonly string[]): Promise<void> {
  await main(args).catch(reportError)
}
