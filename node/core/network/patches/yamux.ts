/**
 * Monkey patches that make yamux 8 send fewer frames. Without them a small RPC takes 15–50% more CPU time.
 */

import type { Connection } from '@libp2p/interface'
import { yamux } from '@libp2p/yamux'
import { StreamState, YamuxStream } from '@libp2p/yamux/stream'

/**
 * The interval of yamux's keep-alive pings. They only measure round-trip time for window growth, so they can
 * be rare.
 */
const roundTripIntervalMs = 10 * 60_000

/** Private fields of a yamux stream: the receive window's size and its unused part. */
type Window = { readonly recvWindow: number; readonly recvWindowCapacity: number }
/** A private field of a libp2p connection. */
type Multiplexed = { readonly muxer: { ping(): Promise<number> } }

const updateWindow = Reflect.get(YamuxStream.prototype, 'sendWindowUpdate')

/**
 * Sends a window update only when half of the window is used, as hashicorp/yamux does (`sendWindowUpdate` in
 * `stream.go`). js-libp2p sends one per data frame.
 */
function updateHalfUsedWindow(this: YamuxStream): void {
  const { recvWindow, recvWindowCapacity } = this as unknown as Window
  // The first window updates open the stream and must always be sent.
  const isOpen = this.state === StreamState.Established
  if (!isOpen || recvWindowCapacity * 2 <= recvWindow) updateWindow.call(this)
}

/** Returns the yamux muxer factory, after patching `YamuxStream` for the whole process. */
export function patchedYamux(inboundStreamsMax: number): ReturnType<typeof yamux> {
  YamuxStream.prototype.sendWindowUpdate = updateHalfUsedWindow
  return yamux({ maxInboundStreams: inboundStreamsMax, keepAliveInterval: roundTripIntervalMs })
}

/**
 * Pings the peer at the yamux level, which takes two frames. libp2p's ping opens a stream and takes eight.
 */
export async function ping(connection: Connection): Promise<void> {
  await (connection as unknown as Multiplexed).muxer.ping()
}
