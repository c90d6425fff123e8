import type { Frame } from './frames.ts'

/**
 * The result of sending a frame. `full` signals backpressure. `closed` can be returned shortly before the
 * `Link` is notified that the connection has closed.
 */
export type PipeResult = 'queued' | 'full' | 'closed' | 'too-large'

/** The frame channel underneath a `Link`: a libp2p stream, a relay circuit or a simulation. */
export interface Pipe {
  send(frame: Frame): PipeResult
  /** Writes queued frames now, without waiting for more. */
  flush(): void
  /** Raises the frame size limit, which is low until the handshake has accepted the peer. */
  trusted(): void
  /** Flushes the queue and closes the whole connection, including its other streams. */
  close(reason: string): void
}
