/**
 * `npm run replay`: shows that this tree applies the logs of a base as the base does, like Temporal's
 * replayer. Exits with 1, and names the commands, if a rule has changed without a branch. See
 * docs/internals/compatibility.md.
 */

import { parseArgs } from 'node:util'
import { findBase } from '../../../bench/trees.ts'
import { root } from '../../repository/sources.ts'
import { compatibleRelease } from '../releases.ts'
import { compareLogs, loadRules, type Difference } from './compare.ts'
import { getLogDirectory, readLogs } from './logs.ts'

const excerptLength = 160

/** Returns both values as JSON, from shortly before the first character at which they differ. */
function formatDifference({ command, what, base, tree }: Difference): string {
  const [before = '', after = ''] = [base, tree].map((value) => JSON.stringify(value).replaceAll('\\"', '"'))
  let common = 0
  while (common < before.length && before[common] === after[common]) common += 1
  const start = Math.max(0, common - excerptLength / 2)
  return [
    `  command: ${JSON.stringify(command.body).slice(0, 2 * excerptLength)}`,
    `  differs: ${what}`,
    `  base:    ${before.slice(start, start + excerptLength)}`,
    `  tree:    ${after.slice(start, start + excerptLength)}`,
  ].join('\n')
}

const { values } = parseArgs({
  options: { against: { type: 'string', default: compatibleRelease?.commit ?? 'HEAD' } },
})
const base = findBase(values.against)
const { logs, entries, uncovered, differences } = compareLogs(
  await loadRules(base.root),
  await loadRules(root),
  readLogs(base.root),
)

for (const [kind, own] of Map.groupBy(differences, ({ command }) => command.body.kind))
  console.log(
    `${kind} has changed, in ${own.length} of the logs. For example:\n${formatDifference(own[0]!)}\n`,
  )
if (differences.length > 0)
  console.log('Keep the old rule behind rows.supports. See docs/internals/compatibility.md.')
if (uncovered.length > 0)
  console.log(
    `No test of the base lets these commands succeed: ${uncovered.join(', ')}\n` +
      `If its tests have failed, delete ${getLogDirectory(base.root)} to record them again.`,
  )
const isSame = differences.length === 0 && uncovered.length === 0
console.log(`replay: ${isSame ? 'passed' : 'FAILED'}; ${entries} entries in ${logs} logs of ${base.name}`)
process.exitCode = isSame ? 0 : 1
