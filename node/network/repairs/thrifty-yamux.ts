/** Yamux (8) with fewer frames. Each one costs a write here and wakes the peer up. */
import type { Connection } from '@libp2p/interface'
import { yamux } from '@libp2p/yamux'
import { StreamState, YamuxStream } from '@libp2p/yamux/stream'

/** Yamux pings every peer by itself, but only to learn how fast windows should grow. */
const roundTripIntervalMs = 10 * 60_000

/** The fields of a stream that the types hide: the whole window, and the part that the peer may still use. */
type Window = { readonly recvWindow: number; readonly recvWindowCapacity: number }
/** The field of a connection that the types hide. */
type Multiplexed = { readonly muxer: { ping(): Promise<number> } }

const updateWindow = Reflect.get(YamuxStream.prototype, 'sendWindowUpdate')

/**
 * js-libp2p answers every data frame with a window update. hashicorp/yamux, the reference, waits until half of the window is
 * used (`stream.go`, `sendWindowUpdate`). The peer has the other half, and never waits.
 */
function updateHalfUsedWindow(this: YamuxStream): void {
  const { recvWindow, recvWindowCapacity } = this as unknown as Window
  // The first updates of a stream open it, and must go.
  const isOpen = this.state === StreamState.Established
  if (!isOpen || recvWindowCapacity * 2 <= recvWindow) updateWindow.call(this)
}

export function thriftyYamux(inboundStreamsMax: number): ReturnType<typeof yamux> {
  YamuxStream.prototype.sendWindowUpdate = updateHalfUsedWindow
  return yamux({ maxInboundStreams: inboundStreamsMax, keepAliveInterval: roundTripIntervalMs })
}

/** Resolves when the peer answers: one frame each way. The ping of libp2p opens a stream, which takes eight. */
export async function ping(connection: Connection): Promise<void> {
  await (connection as unknown as Multiplexed).muxer.ping()
}
