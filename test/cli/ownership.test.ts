import { chownSync, mkdirSync, mkdtempDisposableSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { inheritOwner } from '#cli/host/ownership.ts'
import { needs } from '#test/harness/requirements.ts'

const root = { name: 'root', isMet: process.getuid?.() === 0, remedy: null }

test(
  'files that root wrote are given to the directory’s owner, without following symbolic links',
  needs(root),
  () => {
    using directory = mkdtempDisposableSync(join(tmpdir(), 'souk-owner-'))
    const at = (name: string): string => join(directory.path, name)
    const files = ['data/log.db', 'data/images/one', 'outside/file']
    for (const name of ['data/images', 'outside']) mkdirSync(at(name), { recursive: true })
    for (const name of files) writeFileSync(at(name), '')
    symlinkSync(at('outside'), at('data/link'))
    chownSync(at('data'), 1, 1)
    inheritOwner(at('data'))
    expect([...files, 'outside'].map((name) => statSync(at(name)).uid)).toEqual([1, 1, 0, 0])
  },
)
