/** Tests that only one file handles cookies, so that every cookie's name gets the right prefix. */

import { expect, test } from 'vitest'
import { listProductFiles, readSource } from './sources.ts'

test('only the `Cookies` class imports Hono’s cookie helpers', () => {
  const importing = listProductFiles().filter((path) => readSource(path).includes("from 'hono/cookie'"))
  expect(importing).toEqual(['http/core/auth/cookies.ts'])
})
