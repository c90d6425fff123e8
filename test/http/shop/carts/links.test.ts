import { expect, test } from 'vitest'
import { hasLink, spacePeriods } from '#http/shop/carts/fields.ts'

test.each([
  ['Dr.Example', 'Dr. Example'],
  ['prof.example', 'prof. example'],
  ['J.R.Smith', 'J.R. Smith'],
  ['Congrats on 12.06.2027! From Mr.Example', 'Congrats on 12.06.2027! From Mr. Example'],
  ['Well done.Love, Bo', 'Well done. Love, Bo'],
  ['See you 12.06.2027 10:30', 'See you 12.06.2027 10:30'],
  ['6/12/2027 - 2027-06-14', '6/12/2027 - 2027-06-14'],
])('%j is shown as %j, which has no link', (typed, shown) => {
  expect(spacePeriods(typed)).toBe(shown)
  expect(hasLink(shown)).toBe(false)
})

test.each([
  'pills.example',
  'Dr.Pills.example',
  'https://Pills.Example',
  'bo@Example',
  '030 1234 5678',
  '12.06.2027.example',
])('%j keeps its link', (typed) => expect(hasLink(spacePeriods(typed))).toBe(true))
