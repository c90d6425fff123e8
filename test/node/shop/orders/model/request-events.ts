/** The events of requests for a return, and of withdrawals. Credits and exchanges settle the requests. */

import { buyerContact } from '#test/fixtures/invoices.ts'
import type { CommandBody } from '#test/fixtures/stores.ts'
import type { ModelRequest } from './model-order.ts'
import { findLine, withOne, type Events, type Plan, type Scene } from './scene.ts'
import { demand } from './violation.ts'

const periodDays = 14

function toStatement({ stage, order }: Scene) {
  const { name, email } = buyerContact
  return { id: stage.nextId(), order: order.id, statement: { name, email, order: order.id }, emailKey: email }
}

/** Plans a command that ends an open request. Only staff can end a withdrawal, by closing it. */
function planEnd(
  scene: Scene,
  end: ModelRequest['end'],
  toCommand: (request: ModelRequest) => CommandBody,
): Plan | null {
  const open = scene.model.listOpenRequests().filter(({ name }) => name !== null || end === 'closed')
  return withOne(scene, open, (request) => ({
    command: toCommand(request),
    isFact: true,
    record: () => void (request.end = end),
  }))
}

export const requestEvents = {
  /** Asks to return shipped units, and sometimes more than the customer has. */
  requestReturn(scene) {
    const { random, order, model } = scene
    const shipped = [...model.lines].filter(([, line]) => line.shipped > 0)
    return withOne(scene, shipped, ([name, line]) => {
      const units = 1 + random.below(line.shipped + Number(random.chance(0.2)))
      const items = [{ line: findLine(order, name), quantity: units, reason: 'too-small' as const }]
      const body = toStatement(scene)
      return {
        command: { kind: 'withdrawal.request-return', ...body, items, days: 60 },
        record() {
          demand('requests', model.isSale, 'a refunded order has taken a request')
          model.requests.push({ id: body.id, name, units, settledBy: [], end: null })
        },
      }
    })
  },

  withdraw(scene) {
    const body = toStatement(scene)
    return {
      command: { kind: 'withdrawal.receive', ...body, account: null, periodDays },
      isFact: true,
      record: () =>
        void scene.model.requests.push({ id: body.id, name: null, units: 1, settledBy: [], end: null }),
    }
  },

  declineReturn: (scene) =>
    planEnd(scene, 'declined', ({ id }) => ({ kind: 'withdrawal.decline', id, reply: 'Worn' })),

  closeRequest: (scene) =>
    planEnd(scene, 'closed', ({ id }) => ({ kind: 'withdrawal.update', id, isResolved: true, periodDays })),

  cancelReturn: (scene) =>
    scene.stage.isFinalized
      ? planEnd(scene, 'cancelled', ({ id }) => ({
          kind: 'withdrawal.cancel-return',
          id,
          order: scene.order.id,
        }))
      : null,

  reopenRequest(scene) {
    const ended = scene.model.requests.filter(({ end }) => end !== null)
    return withOne(scene, ended, (request) => ({
      command: { kind: 'withdrawal.update', id: request.id, isResolved: false, periodDays },
      record: () => void (request.end = null),
    }))
  },
} satisfies Events
