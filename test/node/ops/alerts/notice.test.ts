/** When the owners get an email, for troubles that come and go as a script says. */

import { expect, test } from 'vitest'
import type { Notice } from '#node/ops/alerts/messages.ts'
import { createNotice, isNoticeDue, type Situation } from '#node/ops/alerts/notice.ts'
import { renderNotice } from '#node/ops/alerts/text.ts'
import { toTroubles, createTroubleTracker } from '#node/ops/alerts/troubles.ts'
import type { HealthIssue } from '#node/ops/monitoring/health.ts'
import { minuteMs } from '#util/durations.ts'

const afterMs = 5 * minuteMs
const tickMs = 15_000
const shop = { name: 'Kiln <&> Co', url: 'https://shop.test', owners: [] }

function issue(kind: HealthIssue['kind'], ...nodes: string[]): HealthIssue {
  return { kind, nodes, sentence: `${[...nodes, kind].join(' ')}. Orders continue.`, remedy: `Fix ${kind}.` }
}

/** Returns the emails of so many minutes, each with its minute. `script` returns the issues at a minute. */
function play(minutes: number, script: (minute: number) => (HealthIssue | false)[]) {
  const tracker = createTroubleTracker(afterMs)
  const mails: { line: string; text: string; html: string }[] = []
  let last: Notice | null = null
  for (let nowMs = 0; nowMs < minutes * minuteMs; nowMs += tickMs) {
    const issues = script(nowMs / minuteMs).filter((each) => each !== false)
    const troubles = new Map(toTroubles(issues, false, 'n1').map((trouble) => [trouble.key, trouble]))
    tracker.observe(new Set(troubles.keys()), last?.open.map(({ key }) => key) ?? [], tickMs)
    const situation: Situation = { last, tracker, nowMs, afterMs }
    if (!isNoticeDue(situation)) continue
    last = { ...createNotice(situation, troubles, { id: '', owed: [] })!, isTold: true }
    const { subject, ...content } = renderNotice(last, shop)
    mails.push({ ...content, line: `${Math.round(nowMs / minuteMs)} ${subject.replace(/^\[.*?] /, '')}` })
  }
  return { mails, lines: mails.map(({ line }) => line) }
}

test('a problem causes an alert after five minutes, a reminder every day, and an email when it has ended', () => {
  const { mails, lines } = play(4_000, (minute) => [minute < 3_000 && issue('dead', 'n2')])
  expect(lines).toEqual([
    '5 Alert: n2 dead',
    '1445 Reminder: n2 dead',
    '2885 Reminder: n2 dead',
    '3005 Resolved: n2 dead',
  ])
  expect(mails[1]!.text).toContain('What to do: Fix dead.\nSince 1970-01-01 00:00 UTC (24 h), as n1 sees it.')
  expect(mails[3]!.text).toContain('from 1970-01-01 00:00 UTC to 1970-01-03 01:59 UTC (50 h)')
  expect(mails[0]!.html).toContain('Kiln &#60;&#38;&#62; Co needs your attention.')
})

test('a rolling restart of many nodes, a new host that is copying data, and brief recurring overloads cause no email', () => {
  const { lines } = play(300, (minute) => [
    minute < 100 && issue('stopped', `n${Math.floor(minute / 4)}`),
    minute < 25 && issue('replicating', 'n26'),
    minute % 4 < 1 && issue('overloaded', 'n1'),
  ])
  expect(lines).toEqual([])
})

test('a node that keeps crashing causes one alert, although it is alternately reported as dead, silent and stopped', () => {
  const kinds = ['dead', 'silent', 'stopped'] as const
  const { lines } = play(200, (minute) => [
    minute < 100 && minute % 3 < 2 && issue(kinds[Math.floor(minute) % 3]!, 'n2'),
  ])
  expect(lines).toEqual([expect.stringMatching(/^\d\d? Alert: n2/), expect.stringMatching(/^105 Resolved/)])
})

test('the third alert for a problem that keeps returning stays open until the problem has been gone for an hour', () => {
  const { lines } = play(600, (minute) => [minute < 390 && minute % 20 < 10 && issue('backup-behind')])
  expect(lines.map((line) => line.split(':')[0])).toEqual([
    '5 Alert',
    '15 Resolved',
    '25 Alert',
    '35 Resolved',
    '45 Alert',
    '450 Resolved',
  ])
})

test('problems that begin or end close together share one email, and a later problem gets its own', () => {
  const { mails, lines } = play(200, (minute) => [
    minute < 50
      ? minute >= 20
        ? issue('dead', 'n2', 'n3')
        : issue('dead', 'n2')
      : minute < 100 && issue('dead', 'n2'),
    minute >= 2 && minute < 103 && issue('backup-behind'),
  ])
  expect(lines).toEqual([
    '5 Alert: n2 dead (and 1 more)',
    '25 Alert: n2 n3 dead (and 1 more)',
    '55 Partly resolved: n2 n3 dead (over for n3)',
    '108 Resolved: n2 dead (and 1 more)',
  ])
  expect(mails[2]!.text).toContain('What to do: Fix backup-behind.')
})

test('damage to the backup causes an alert even if it is repaired immediately', () => {
  const { lines } = play(100, (minute) => [
    minute < 60 && issue(minute < 1 ? 'backup-damaged' : 'backup-repaired'),
  ])
  expect(lines).toEqual(['5 Alert: backup-repaired', '65 Resolved: backup-repaired'])
})

test('a reported problem causes no immediate second alert if the node adopts another node’s latest alert email that doesn’t list it, as after a partition', () => {
  const tracker = createTroubleTracker(afterMs)
  const present = new Set(['down n3'])
  for (const open of [[], [], ['down n3']]) tracker.observe(present, open, afterMs)
  expect(tracker.listLasting()).toEqual(['down n3'])
  tracker.observe(present, ['waiting'], tickMs)
  expect(tracker.listLasting()).toEqual([])
})
