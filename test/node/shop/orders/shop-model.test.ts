// @module-tag quick
/** Mixes all that can happen in a shop, beside a model with its own books. See `model/README.md`. */

import { chunk } from 'es-toolkit/array'
import { range } from 'es-toolkit/math'
import { expect, test } from 'vitest'
import { cases, seed } from '#test/harness/settings.ts'
import type { EventName } from './model/story.ts'
import { settleStory, stepsPerStory, tellStory, weights } from './model/whole-shop.ts'

const seeds = range(seed, seed + cases(100_000, 600) / stepsPerStory)
/** A long run has several parts, so that no test reaches its timeout. */
const storiesPerPart = 100

test.for(chunk(seeds, storiesPerPart).map((part) => [part[0]!, part] as const))(
  'in the stories from the seed %i on, each step keeps all invariants, and staff can settle the orders in the end',
  async ([, part]) => {
    const happened = new Set<EventName>()
    for (const one of part) await settleStory(tellStory(one, happened), one % 4 < 2 ? 'insists' : 'givesUp')
    const missed = Object.keys(weights).filter((name) => !happened.has(name as EventName))
    // A few stories may miss the rare events.
    expect(missed.slice(cases(1, 25))).toEqual([])
  },
)
