import { TimeSlice, type EventLoop } from '#util/timing.ts'

const eventLoop: EventLoop = {
  defer: (callback) => void setImmediate(callback),
  monotonicMs: () => performance.now(),
}

/**
 * Returns a time slice, with which a loop that builds a long response yields to the event loop regularly.
 * Concurrent responses take turns. The slice is limited only by time, because an item count would not bound
 * the delay: code that allocates runs ten times slower while V8 marks the heap.
 */
export function createTimeSlice(): TimeSlice {
  return new TimeSlice(eventLoop, Infinity)
}
