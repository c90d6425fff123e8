/** `alone.ts NAME OPTIONS` runs one benchmark in its own process, and sends the report to its parent. */

import type { Options } from '../harness.ts'
import { plan } from '../plan.ts'
import { Report } from '../report.ts'

const [name = '', options = '{}'] = process.argv.slice(2)
const report = new Report()
process.on('disconnect', () => process.exit(1))
await plan[name]?.run(report, JSON.parse(options) as Options)
process.send?.(report, () => process.exit())
