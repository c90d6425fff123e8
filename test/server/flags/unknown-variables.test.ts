import { expect, test } from 'vitest'
import { describeUnknownVariables } from '#server/flags/unknown-variables.ts'
import { formatMessage } from '#util/message.ts'

const describeNames = (...names: string[]): string[] =>
  describeUnknownVariables('n1', names).map(({ sentence }) => formatMessage(sentence))

test('a node without unknown variables has no trouble', () => {
  expect(describeNames()).toEqual([])
})

test('a value that a mistyped line has put into the name is not shown', () => {
  expect(describeNames('SOUK_KEY: c2VjcmV0', 'SOUK_CART-ACKS')).toEqual([
    'n1 ignores settings that this release does not know: SOUK_CART-ACKS, SOUK_KEY….',
  ])
})

test('many long names still fit into the 1,000 characters that a peer accepts', () => {
  const names = Array.from({ length: 60 }, (_, index) => `SOUK_${index}_${'X'.repeat(2_000)}`)
  const [sentence] = describeNames(...names)
  expect(sentence).toMatch(/SOUK_0_X+…, .*, …\.$/)
  expect(sentence!.length).toBeLessThan(1_000)
})
