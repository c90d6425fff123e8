/** Cookies get their prefix in one place. */

import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { root } from './sources.ts'

test('only `Cookies` reads and creates cookies', () => {
  const importing = globSync('http/**/*.ts', { cwd: root }).filter((path) =>
    readFileSync(join(root, path), 'utf8').includes("from 'hono/cookie'"),
  )
  expect(importing).toEqual(['http/core/auth/cookies.ts'])
})
