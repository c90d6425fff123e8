/** Whoever has left gets no campaign, and nobody else is unsubscribed. */

import { expect, test } from 'vitest'
import {
  openAddresses,
  planImport,
  type ImportChoices,
} from '../../../../http/shop/subscribers/import-file.ts'

/** Plans the import of lines in which `a@` stands for an address. The result names each by its letter. */
async function plan(lines: readonly string[], choices: Partial<ImportChoices> = {}) {
  const file = await openAddresses(Buffer.from(lines.join('\n').replaceAll('@', '@example.org')))
  const planned = await planImport(file, { kind: 'by-column', ...choices })
  const list = (isWanted: boolean): string =>
    planned.addresses
      .flatMap(({ email, isSubscribed }) => (isSubscribed === isWanted ? email[0] : []))
      .join('')
  const values = planned.statusColumns.flatMap((column) => column.listValues())
  const undecided = values.filter(({ effect }) => effect === 'undecided').map(({ text }) => text)
  return { ...planned, subscribed: list(true), left: list(false), values, undecided }
}

test.for([
  {
    name: 'Klaviyo',
    lines: [
      'Email,Accepts Marketing,Email Marketing Consent,Email Suppressions,SMS Marketing Consent',
      'a@,false,SUBSCRIBED,[],UNSUBSCRIBED',
      'b@,true,SUBSCRIBED,"[""USER_SUPPRESSED""]",',
      'c@,true,NEVER_SUBSCRIBED,[],SUBSCRIBED',
    ],
    expected: { subscribed: 'a', left: 'b', skippedLines: [4] },
  },
  {
    name: 'MailPoet',
    lines: [
      'Email,List status,Global status',
      'a@,subscribed,subscribed',
      'b@,unsubscribed,subscribed',
      'c@,subscribed,unsubscribed',
      'd@,subscribed,unconfirmed',
      'e@,subscribed,inactive',
    ],
    expected: { subscribed: 'a', left: 'bc', undecided: ['inactive'] },
  },
  {
    name: 'Listmonk',
    lines: ['email,status', 'a@,enabled', 'b@,blocklisted'],
    expected: { subscribed: '', left: 'b' },
  },
  {
    name: 'Resend',
    lines: ['email,unsubscribed', 'a@,false', 'b@,true', 'c@,FALSCH', 'd@,0'],
    expected: { subscribed: 'acd', left: 'b' },
  },
  {
    name: 'a database with placeholders for “never”',
    lines: ['email,unsubscribed_at', 'a@,NULL', 'b@,0000-00-00', 'c@,1970-01-01', 'd@,2026-05-01', 'e@,'],
    expected: { subscribed: '', left: 'd', undecided: ['NULL', '0000-00-00', '1970-01-01'] },
  },
  {
    name: 'a service with numbered statuses',
    lines: ['email,status', 'a@,1', 'b@,0'],
    expected: { subscribed: '', left: '', undecided: ['1', '0'] },
  },
  {
    name: 'a service with one line per list',
    lines: ['email,status', 'a@,unsubscribed', 'A@,subscribed', 'b@,subscribed', 'b@,unsubscribed'],
    expected: { subscribed: '', left: 'ab' },
  },
  {
    name: 'a download that was cut off',
    lines: ['email,status,unsubscribed', 'a@,subscribed,false', 'b@,subscribed'],
    expected: { subscribed: 'a', invalidLines: [3] },
  },
])('reads the file of $name', async ({ lines, expected }) => {
  expect(await plan(lines)).toMatchObject({ undecided: [], ...expected })
})

test.for([
  ['Email', 'a@', 'b@'],
  ['Email,Datum', 'a@,1.5.2026', 'b@,2.5.2026'],
  ['email,status', 'a@,enabled', 'b@,enabled'],
  ['a@', 'b@'],
  ['Ada;a@', 'Bob;b@'],
])('a file that starts with %s is what staff say', async (lines) => {
  expect(await plan(lines, { kind: 'left' })).toMatchObject({ subscribed: '', left: 'ab' })
  expect(await plan(lines, { kind: 'agreed' })).toMatchObject({ subscribed: 'ab', left: '' })
  expect(await plan(lines)).toMatchObject({ subscribed: '', left: '' })
})

test.for([
  ['agreed', 'unsubscribed'],
  ['agreed', 'no'],
  ['agreed', 'afgemeld'],
  ['left', 'subscribed'],
  ['left', 'active'],
] as const)('a file of people who %s is refused if a status is %s', async ([kind, status]) => {
  await expect(plan(['email,status', `a@,${status}`], { kind })).rejects.toThrow('the status in line 2')
})

test('staff decide what yes and no mean under an unknown title', async () => {
  const lines = ['email,opt_out', 'a@,no', 'b@,yes', 'c@,NO']
  expect(await plan(lines, { statusColumns: [1] })).toMatchObject({ addresses: [], undecided: ['no', 'yes'] })
  const effects = new Map([
    ['2.1', 'subscribe'],
    ['2.2', 'unsubscribe'],
  ] as const)
  expect(await plan(lines, { statusColumns: [1], effects })).toMatchObject({ subscribed: 'ac', left: 'b' })
})

test('an unused column that calls a subscriber unsubscribed is reported', async () => {
  const lines = ['email,state,EMAIL_BLACKLISTED,opt_out,VIP', 'a@,Unsubscribed,Yes,No,Yes']
  expect(await plan(lines, { kind: 'agreed' })).toMatchObject({ suspectColumns: [1, 2] })
})

test('many values are grouped, and one that unsubscribes stays apart', async () => {
  const many = Array.from({ length: 100 }, (_, index) => [`a@,tag ${index}`, `a@,${2000 + index}-01-01`])
  const { values, left } = await plan(['email,status', ...many.flat(), 'b@,unsubscribed'])
  expect(left).toBe('b')
  expect(values.filter(({ group }) => group !== null)).toMatchObject([
    { group: 'dates', lineCount: 100 },
    { group: 'others', lineCount: 71, effect: 'undecided' },
    { group: 'others', lineCount: 1, effect: 'unsubscribe' },
  ])
})

test('a file with too many status columns is refused', async () => {
  await expect(plan([`email${',status'.repeat(9)}`])).rejects.toThrow('at most 8 status columns')
})
