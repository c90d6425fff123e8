import { readFileSync } from 'node:fs'
import { relative } from 'node:path'
import { BaseSequencer, type TestSpecification } from 'vitest/node'
import { classifyFile } from './projects.ts'

/**
 * Starts the files with the tag `slow` before the other files of their group. On a fresh clone, Vitest knows
 * no durations, and starts the files with the most bytes first. So a file with little code could start last,
 * and keep the run waiting for a minute.
 */
export class SlowFirstSequencer extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files)
    const slow = sorted.filter(
      ({ moduleId }) =>
        classifyFile(relative(this.ctx.config.root, moduleId), readFileSync(moduleId, 'utf8')).isSlow,
    )
    return [...slow, ...sorted.filter((file) => !slow.includes(file))]
  }
}
