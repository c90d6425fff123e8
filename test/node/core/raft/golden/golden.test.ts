/**
 * Golden transcripts step through a cluster of Raft cores, like the figures of the paper. Each `.txt` file is
 * replayed and compared, never rewritten. README.md describes the format.
 */

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { GoldenCluster } from './interpreter.ts'

const directory = import.meta.dirname
const files = readdirSync(directory).filter((name) => name.endsWith('.txt'))

/** Returns the transcript with each command's actual output in place of the expected output. */
function replay(text: string): string {
  const cluster = new GoldenCluster()
  const lines: string[] = []
  let isExpectation = false
  for (const line of text.split('\n')) {
    if (line.startsWith('> ')) {
      isExpectation = true
      lines.push(line, ...cluster.run(line.slice(2)))
    } else if (line === '' || line.startsWith('#')) {
      isExpectation = false
      lines.push(line)
    } else if (!isExpectation) {
      throw new Error(`not a command, a comment or an expectation: ${line}`)
    }
  }
  return lines.join('\n')
}

test.each(files)('replaying the recorded Raft scenario %s gives the same transcript', (file) => {
  const text = readFileSync(join(directory, file), 'utf8')
  expect(replay(text)).toBe(text)
})

test('the folder of recorded Raft scenarios is not empty', () => {
  expect(files.length).toBeGreaterThan(5)
})
