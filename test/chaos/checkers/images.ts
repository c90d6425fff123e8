import type { History } from '#test/chaos/history.ts'
import type { Checker, Violation } from './violation.ts'

function check(history: History): Violation[] {
  return history.final('images').flatMap(({ node, count, unreadable, atMs }) => {
    const text = `${node} does not serve ${unreadable.length} of ${count} images, such as ${unreadable[0]}`
    return unreadable.length === 0 ? [] : [{ guarantee: 'P12', text, atMs }]
  })
}

/** Checks that every node finally serves every image whose upload was acknowledged (P12). */
export const images: Checker = { name: 'images', check }
