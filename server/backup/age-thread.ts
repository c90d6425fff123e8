/** The worker thread that encrypts and decrypts for `BackupKey`. */

import { workerData } from 'node:worker_threads'
import { Decrypter, Encrypter, identityToRecipient } from 'age-encryption'
import { joinPieces } from '#util/join-pieces.ts'
import { serve } from '#util/thread.ts'

/** A request to the thread. It aborts `output` with a text if the input or the key is invalid. */
export type AgeRequest = {
  readonly operation: 'encrypt' | 'decrypt'
  readonly input: ReadableStream<Uint8Array>
  readonly output: WritableStream<Uint8Array>
}

/**
 * The output is joined into pieces of at least this size. Each piece has to wait for a turn of the main
 * thread's event loop, and age's own pieces have only 64 KiB.
 */
const pieceSizeBytesMin = 1024 * 1024

const identity = workerData as string
let recipient: Promise<string> | undefined

async function transform({ operation, input }: AgeRequest): Promise<ReadableStream<Uint8Array>> {
  if (operation === 'encrypt') {
    const encrypter = new Encrypter()
    encrypter.addRecipient(await (recipient ??= identityToRecipient(identity)))
    return await encrypter.encrypt(input)
  }
  const decrypter = new Decrypter()
  decrypter.addIdentity(identity)
  return await decrypter.decrypt(input)
}

async function respond(request: AgeRequest): Promise<void> {
  const writer = request.output.getWriter()
  try {
    for await (const piece of joinPieces(await transform(request), pieceSizeBytesMin))
      await writer.write(piece)
    await writer.close()
  } catch {
    // Abort with a fixed text instead of the library's error, whose message may quote the key.
    await writer.abort('invalid').catch(() => undefined)
  }
}

await serve((request: AgeRequest) => void respond(request))
