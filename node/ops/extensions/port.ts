import type { FeedEvent } from '#node/shop/events/event.ts'
import type { RecordKind } from '#node/shop/records/kind.ts'

/** The most extensions of one node. */
export const extensionsMax = 20
/** The valid names of an extension. */
export const extensionNamePattern = /^(?=.{1,20}$)[a-z][a-z0-9]*(-[a-z0-9]+)*$/
/** The time limit of an extension's handlers of one event or request. */
export const handlerTimeoutMs = 15_000

/** What the node knows of an extension that its process has loaded. */
export type LoadedExtension = {
  readonly name: string
  /** A hash of the extension's code. */
  readonly hash: string
  /** The events that it handles, as a filter for `matchesTypeFilter`. Empty if it handles none. */
  readonly eventTypes: readonly string[]
  readonly kinds: readonly RecordKind<unknown>[]
}

/** What the process injects into the extensions module. */
export type ExtensionPorts = {
  readonly extensionCode?: {
    readonly loaded: readonly LoadedExtension[]
    /** Runs an extension's handlers of an event. It may reject, or never settle. */
    readonly handleEvent: (name: string, event: FeedEvent, signal: AbortSignal) => Promise<void>
  }
}
