/** A worker process that runs each seed its parent sends, and replies with the report. */

import { runSeed } from './run-seed.ts'

process.on('message', (seed: number) => {
  void runSeed(seed, false).then((report) => process.send?.(report))
})
