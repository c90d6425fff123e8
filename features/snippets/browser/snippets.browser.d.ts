/**
 * The types of the data that the snippet scripts exchange with the server, with each other and with trackers.
 */

declare namespace Snippets {
  type Snippet = { html: string; placement: string; purpose: string }
  type Purpose = { name: string; origins: string[] }
  type TrackedEvent = { name: string; params: unknown }
  type Values = { [key: string]: string | number | null }

  /**
   * The JSON in `#snippet-data`. On an order confirmation page it has `frame`, and also `order` once the
   * order is placed.
   */
  type Data = {
    purposes: Purpose[]
    snippets?: Snippet[]
    product?: Values
    order?: Values
    event?: TrackedEvent
    frame?: { [attribute: string]: string }
  }

  /** The message that the order confirmation page posts to its iframe. */
  type FrameMessage = Pick<Data, 'purposes' | 'order'> & {
    granted: string[]
    event: TrackedEvent | null
    cookies: string[]
    style: { [property: string]: string }
  }

  /** The visitor's choice, as it is stored. */
  type Choice = {
    expiresAtMs: number
    hasGpc: boolean
    answers?: { [purpose: string]: { origins?: string[]; isGranted: boolean } }
  }

  /** The `arguments` of `gtag`, or an event for Tag Manager. */
  type LayerEntry = { [index: number]: unknown; event?: unknown; ecommerce?: unknown }

  type FindParent = (placement: string) => Element
  type Runtime = { run: (purposes: string[]) => Promise<void>; emit: (event: TrackedEvent) => void }
}

/** From runtime.js. */
declare var souk: {
  startRuntime(data: Omit<Snippets.Data, 'event'>, findParent: Snippets.FindParent): Snippets.Runtime
}
/** The queue of Google's tags. Snippets may add anything. */
declare var dataLayer: (Snippets.LayerEntry | null)[] | undefined

/** From storage.js and consent.js, which precede page.js in its bundle. */
declare const askForConsent: typeof import('./consent.js').askForConsent
declare const deleteStoredData: typeof import('./storage.js').deleteStoredData
declare const listUsedPurposes: typeof import('./storage.js').listUsedPurposes
declare const readStored: typeof import('./storage.js').readStored
declare const recordUse: typeof import('./storage.js').recordUse
declare const store: typeof import('./storage.js').store
