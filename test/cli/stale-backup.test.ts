import { expect, test } from 'vitest'
import { findStaleness, type Expectation } from '#cli/stale-backup.ts'
import type { BackupDate } from '#server/recovery/restore.ts'
import { hourMs } from '#util/durations.ts'

const bucket = { atMs: 0, location: 'own' } as const
const idle = {
  location: 'own',
  copiedAt: '1970-01-01T00:00:00Z',
  ageMs: 0,
  lagMs: 0,
  error: null,
  isBehind: false,
}

test.each<[string, BackupDate, Partial<Expectation>, RegExp | null]>([
  ['an old file', { atMs: 0, location: null }, {}, null],
  ['a file beyond --max-age', { atMs: 0, location: null }, { ageMsMax: hourMs }, /20 h old.*--max-age/],
  ['a bucket with daily backups', bucket, { everyMs: 24 * hourMs }, null],
  ['a bucket within --max-age', bucket, { ageMsMax: 21 * hourMs }, null],
  ['the bucket of an idle shop', bucket, { status: idle }, null],
  ['an old bucket without a node', bucket, {}, /no node at --url confirms/],
  ['an old bucket, and a node of another', bucket, { status: { ...idle, location: 'other' } }, /no node/],
  ['a recent bucket without a node', bucket, { nowMs: hourMs }, null],
  [
    'failing uploads',
    bucket,
    { nowMs: 0, status: { ...idle, isBehind: true, error: '403' } },
    /failing: 403/,
  ],
  ['deleted segments', bucket, { status: { ...idle, copiedAt: '1970-01-01T00:00:01Z' } }, /has uploaded/],
])(
  'backup verification decides correctly whether the backup is too old, given %s',
  (_name, date, more, reason) => {
    const expectation = { nowMs: 20 * hourMs, everyMs: hourMs, ageMsMax: null, status: null, ...more }
    expect(findStaleness(date, expectation) ?? 'current').toMatch(reason ?? /^current$/)
  },
)
