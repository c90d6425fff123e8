// @module-tag simulator

import { join } from 'node:path'
import { expect, test } from 'vitest'
import { compatibleRelease, history } from '../../formats/releases.ts'
import { needs } from '../../harness/requirements.ts'
import { runProgram } from '../../harness/run-program.ts'

test(
  'this tree applies the logs of the newest frozen release as that did',
  { ...needs(history), skip: compatibleRelease === null },
  async () => {
    const { code, stdout } = await runProgram(process.execPath, [
      join(import.meta.dirname, '../../formats/replay/main.ts'),
    ])
    expect({ code, stdout }).toEqual({ code: 0, stdout: expect.stringContaining('replay: passed') })
  },
)
