/** A thread that responds with its id, or fails as the request says. */

import { threadId } from 'node:worker_threads'
import { SoukError, StorageError } from '#util/errors.ts'
import { serve } from '#util/thread.ts'

const handlers = {
  id: () => threadId,
  expected: () => Promise.reject(new SoukError('too-large', 'large', { max: 1 }, { retryAfterSeconds: 3 })),
  storage: () => Promise.reject(new StorageError('shop.db', 'unreadable')),
  bug: () => Promise.reject(new TypeError('a bug')),
  exit: () => process.exit(),
  silence: () => undefined,
}

export type TestRequest = keyof typeof handlers

await serve((request: TestRequest) => handlers[request]())
