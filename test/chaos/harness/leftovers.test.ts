/** Tests that a chaos run leaves no mount, namespace or bridge behind, however it ends. */

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync, rmSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { describe, expect, onTestFinished, test } from 'vitest'
import { needs } from '#test/harness/requirements.ts'
import { explainUnavailable, probeAbilities, type AbilityName } from './abilities.ts'
import { removeLeftovers } from './leftovers.ts'

const isWanted = (name: AbilityName): boolean => name === 'partitions' || name === 'small disks'
const missing = explainUnavailable(await probeAbilities(isWanted), isWanted)

type Run = { end(how: NodeJS.Signals | 'a crash'): Promise<void>; resources(): Record<string, boolean> }

async function startRun(): Promise<Run> {
  const child = spawn(process.execPath, [fileURLToPath(new URL('leftovers-child.ts', import.meta.url))])
  const exited = once(child, 'exit')
  const directory = String(await once(child.stdout, 'data')).trim()
  const end: Run['end'] = async (how) => {
    if (how === 'a crash') child.stdin.end()
    else child.kill(how)
    await exited
  }
  onTestFinished(async () => {
    await end('SIGKILL')
    removeLeftovers()
    rmSync(directory, { recursive: true, force: true })
  })
  const resources = () => ({
    hasMount: readFileSync('/proc/mounts', 'utf8').includes(directory),
    hasNamespace: existsSync(`/var/run/netns/souk-chaos-${child.pid}-1`),
    hasBridge: existsSync(`/sys/class/net/sk${child.pid}`),
  })
  expect(resources()).toEqual({ hasMount: true, hasNamespace: true, hasBridge: true })
  return { end, resources }
}

describe('a chaos run', needs(...missing), () => {
  test.each(['SIGINT', 'SIGTERM', 'SIGHUP', 'a crash'] as const)(
    'leaves no mount, network namespace or bridge behind after %s',
    async (how) => {
      const run = await startRun()
      await run.end(how)
      expect(run.resources()).toEqual({ hasMount: false, hasNamespace: false, hasBridge: false })
    },
  )

  test('removes the mounts and networks of a killed run, but not those of a run that is still alive', async () => {
    const killed = await startRun()
    const alive = await startRun()
    await killed.end('SIGKILL')
    removeLeftovers()
    expect(killed.resources()).toEqual({ hasMount: false, hasNamespace: false, hasBridge: false })
    expect(alive.resources()).toEqual({ hasMount: true, hasNamespace: true, hasBridge: true })
  })
})
