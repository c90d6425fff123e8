import { expect, test } from 'vitest'
import { postEvent } from '#node/shop/webhooks/sender.ts'
import type { Webhook } from '#node/shop/webhooks/webhook.ts'
import { stockedCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'

const type = 'account.password-forgotten'

test('only a webhook subscribed to the exact event type receives a password reset link', async () => {
  const cluster = await stockedCluster(1)
  const { parts } = cluster.up[0] as Host
  const bodies: string[] = []
  const context: Parameters<typeof postEvent>[0] = {
    ...parts,
    post: async ({ body }) => {
      bodies.push(body)
      return { status: 200, text: '' }
    },
    serializeEvent: (_event, mayHaveLinks) => ({ link: mayHaveLinks }),
  }
  const event = { number: 7, at: '', type, subject: 'a1' }
  const run = { id: '1', after: 0 }
  const secrets = [{ secret: 'whsec_c2VjcmV0', endsAtMs: null }]
  for (const events of [[], ['account'], [type]]) {
    const webhook: Webhook = {
      name: 'books',
      url: 'https://mail.example/',
      events,
      secrets,
      run,
      disabled: null,
    }
    await postEvent(context, webhook, event)
  }
  expect(bodies.map((body) => JSON.parse(body) as object)).toEqual([
    { id: '7', link: false },
    { id: '7', link: false },
    { id: '7', link: true },
  ])
})
