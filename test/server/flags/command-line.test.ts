import { expect, test } from 'vitest'
import { parseCommandLine, toVariables } from '#server/flags/command-line.ts'

const flags = { 'disable-budgets': { help: '' } }

test('a boolean flag with an empty value is off, even if its environment variable is set', () => {
  const args = ['--disable-budgets=']
  const environment = { SOUK_DISABLE_BUDGETS: '1' }
  expect(toVariables(flags, args, environment)).toEqual({ SOUK_DISABLE_BUDGETS: '' })
  expect(parseCommandLine({ flags, operands: [] }, args, environment).flags).toEqual({
    disableBudgets: false,
  })
})
