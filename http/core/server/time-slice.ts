import { TimeSlice, type EventLoop } from '#util/timing.ts'

const eventLoop: EventLoop = {
  defer: (callback) => void setImmediate(callback),
  monotonicMs: () => performance.now(),
}

/**
 * Returns a time slice for a loop that builds a long response. Concurrent responses take turns. A count of
 * items would not bound a tick: while V8 marks the heap, code that allocates runs ten times slower.
 */
export function createTimeSlice(): TimeSlice {
  return new TimeSlice(eventLoop, Infinity)
}
