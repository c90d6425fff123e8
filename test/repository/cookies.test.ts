/** Cookies get their prefix in one place. */

import { expect, test } from 'vitest'
import { listProductFiles, readSource } from './sources.ts'

test('only `Cookies` reads and creates cookies', () => {
  const importing = listProductFiles().filter((path) => readSource(path).includes("from 'hono/cookie'"))
  expect(importing).toEqual(['http/core/auth/cookies.ts'])
})
