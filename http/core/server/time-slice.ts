import { TimeSlice, type EventLoop } from '#util/timing.ts'

const eventLoop: EventLoop = {
  defer: (callback) => void setImmediate(callback),
  monotonicMs: () => performance.now(),
}

/**
 * Returns a `TimeSlice`, with which a loop that builds a long response yields to the event loop regularly.
 * Concurrent responses take turns.
 *
 * The loop yields after a certain time, and not after a number of items, because the time per item varies:
 * code that allocates runs ten times slower during garbage collection.
 */
export function createTimeSlice(): TimeSlice {
  return new TimeSlice(eventLoop, Infinity)
}
