// @module-tag modules

/** Tests which writes of a real process a power cut loses. */

import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { temporaryDirectory } from '#test/fixtures/stores.ts'
import { needs } from '#test/harness/requirements.ts'
import { runProgram } from '#test/harness/run-program.ts'
import { explainUnavailable, probeAbilities, type AbilityName } from './abilities.ts'
import { buildUndoLibrary, UnsyncedWrites } from './power.ts'

const isWanted = (name: AbilityName): boolean => name === 'power cuts'
const abilities = await probeAbilities(isWanted)

/** Creates a data directory in which the file `a` has the synced content `synced`. */
async function prepare() {
  const directory = temporaryDirectory()
  const data = join(directory, 'data')
  mkdirSync(data)
  const writes = new UnsyncedWrites(await buildUndoLibrary(directory), data)
  const run = async (script: string): Promise<void> => {
    const options = { cwd: data, env: writes.track(process.env) }
    expect(await runProgram(process.execPath, ['--eval', script], options)).toMatchObject({ code: 0 })
  }
  await run(`fs.writeFileSync('a', 'synced', { flush: true })`)
  return { writes, run, read: (name: string) => readFileSync(join(data, name), 'utf8') }
}

describe('a simulated power cut', needs(...explainUnavailable(abilities, isWanted)), () => {
  test.for([
    ['an append', `fs.appendFileSync('a', ' and more')`],
    ['a write at the current position', `fs.writeSync(fs.openSync('a', 'r+'), 'XX')`],
    ['a write across the end of the file', `fs.writeSync(fs.openSync('a', 'r+'), 'XXXX', 4)`],
    ['a write to a write-only descriptor', `fs.writeSync(fs.openSync('a', fs.constants.O_WRONLY), 'XX', 1)`],
    ['a vectored write', `fs.writevSync(fs.openSync('a', 'r+'), [Buffer.from('X'), Buffer.from('Y')], 1)`],
    ['a truncation', `fs.truncateSync('a', 2)`],
    ['overlapping writes', `for (const text of ['XXX', 'YY']) fs.writeSync(fs.openSync('a', 'r+'), text, 1)`],
  ] as const)('undoes %s that was not followed by an fsync', async ([, script]) => {
    const { writes, run, read } = await prepare()
    await run(script)
    expect(read('a')).not.toBe('synced')
    writes.lose()
    expect(read('a')).toBe('synced')
  })

  test('keeps a write that was synced through another descriptor', async () => {
    const { writes, run, read } = await prepare()
    await run(`fs.appendFileSync('a', ' twice'); fs.fdatasync(fs.openSync('a', 'r'), () => {})`)
    await run(`fs.appendFileSync('a', ' and more')`)
    writes.lose()
    expect(read('a')).toBe('synced twice')
  })

  test('empties a file that was renamed without an fsync', async () => {
    const { writes, run, read } = await prepare()
    await run(`fs.writeFileSync('part', 'new'); fs.renameSync('part', 'a')`)
    writes.lose()
    expect(read('a')).toBe('')
  })

  test('can keep the earliest unsynced writes', async () => {
    const { writes, run, read } = await prepare()
    await run(`for (const text of ['1', '2', '3']) fs.appendFileSync('a', text)`)
    expect(writes.lose(() => 1)).toBe(2)
    expect(read('a')).toBe('synced1')
  })
})
