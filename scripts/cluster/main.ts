/** launch-cluster.sh runs this once everything is installed: one verb, then the state of the cluster. */
import { filesOf, readRecord, resolveDirectory } from './directory.ts'
import { explain, Failure } from '../../command/failure.ts'
import { UsageError } from '../../node/process/command-line.ts'
import { progress } from './progress.ts'
import { parseOptions, usage, type Options } from './options.ts'
import { clusterStatus, statusJson, statusTable } from './status.ts'
import { up } from './up.ts'
import { add, down, openCluster, runNodeVerb } from './verbs.ts'

async function runVerb(options: Options): Promise<void> {
  const { verb } = options
  if ('node' in verb) return runNodeVerb(options, verb.kind, verb.node)
  switch (verb.kind) {
    case 'help':
      return
    case 'up':
      return up(options, verb.count)
    case 'status':
      openCluster(options)
      return
    case 'add':
      return add(options)
    case 'down':
      // Nothing there is as down as it gets: a clean-up script may run twice.
      return readRecord(resolveDirectory(options.data)) === null ? undefined : down(options)
    default: {
      const never: never = verb
      return never
    }
  }
}

/** Standard output: JSON after every verb if asked for, else a table where a person expects one. */
async function report(options: Options): Promise<void> {
  const { verb } = options
  const tabular = verb.kind === 'up' || verb.kind === 'status' || verb.kind === 'add'
  if (!options.json && !tabular) return
  const directory = resolveDirectory(options.data)
  const record = readRecord(directory)
  if (record === null) {
    if (!options.json) return
    const { adminToken } = filesOf(directory)
    console.log(JSON.stringify({ shop: null, nodes: [], primary: null, adminTokenFile: adminToken }))
    return
  }
  const status = await clusterStatus(directory, record)
  console.log(options.json ? statusJson(directory, record, status) : statusTable(directory, record, status))
}

async function main(): Promise<void> {
  const options = parseOptions(process.argv.slice(2))
  if (options.verb.kind === 'help') return console.log(usage)
  try {
    await runVerb(options)
  } catch (error) {
    if (!(error instanceof Failure)) throw error
    tell(error)
  }
  await report(options)
}

function tell(error: unknown): void {
  const { text, exitCode } = explain(error)
  // The whole help would push the one line that matters off the screen.
  const hint = error instanceof UsageError ? '\nlaunch-cluster.sh --help lists all verbs and options' : ''
  progress(`${text}${hint}`)
  process.exitCode = exitCode
}

try {
  await main()
} catch (error) {
  tell(error)
}
