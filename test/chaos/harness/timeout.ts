/** A wait that ran out of time. Unlike other errors, a slow machine can cause it in a correct cluster. */
export class TimeoutError extends Error {}
