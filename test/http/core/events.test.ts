/** The events, emails and problem fields that features declare. */

import { expect, test } from 'vitest'
import { z } from 'zod'
import { combineFeatures, type Feature } from '#http/core/feature.ts'
import { featureParts, features } from '#server/features.ts'
import { application } from '#server/modules.ts'

const add = (parts: Partial<Feature>) => combineFeatures([...features, { routes: [], ...parts }])
const eventTypes = application.events.flatMap(({ types }) => types)
const draft = () => null

// A node starts without a format, so that a feature can be taken out.
test('every event type has a feature that defines its JSON format', () => {
  const subjects = features.flatMap(({ events }) => events ?? []).map(({ subject }) => subject)
  const missing = eventTypes.filter((type) => !subjects.some((subject) => type.startsWith(`${subject}.`)))
  expect(missing).toEqual([])
})

test('the features declare exactly the event types that the modules emit', () => {
  expect(featureParts.events.types).toEqual([...new Set(eventTypes)])
})

test('the node does not start if a feature declares an email for an unknown event type', () => {
  const mails = [{ on: 'order.payed', to: 'customer', draft }] as const
  expect(() => add({ mails })).toThrow('there is an event order.payed')
})

test.each<[string, Partial<Feature>]>([
  ['event subject order', { events: { subject: 'order', fields: {}, serialize: () => ({}) } }],
  [
    'event field order',
    { events: { subject: 'gift', fields: { order: z.int().optional() }, serialize: () => ({}) } },
  ],
  ['email about order.paid for the customer', { mails: [{ on: 'order.paid', to: 'customer', draft }] }],
  ['problem field cart', { problemFields: { cart: z.int().optional() } }],
])('the node does not start if two features declare the same %s', (what, parts) => {
  expect(() => add(parts)).toThrow(`the ${what} is declared only once`)
})

test('declaring an email for an event subscribes only its own audience (customer or merchant) to that event', () => {
  const { customer, merchant } = featureParts.mailedEvents
  const { mailedEvents } = add({ mails: [{ on: 'stock.sold-out', to: 'merchant', draft }] })
  expect(mailedEvents).toEqual({ customer, merchant: [...merchant, 'stock.sold-out'] })
})

test('an event from a newer release is delivered without data', () => {
  const event = { number: 7, type: 'gift.wrapped', at: '2027-01-01T00:00:00.000Z', subject: 'g' }
  expect(featureParts.events.serialize(event, { code: 'USD', digits: 2 }, null)).toEqual({
    id: '7',
    type: event.type,
    timestamp: event.at,
    data: {},
  })
})
