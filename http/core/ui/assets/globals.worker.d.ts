/** The globals of a service worker, which TypeScript's library declares only as members of its scope. */

declare const clients: Clients
declare const registration: ServiceWorkerRegistration
declare function addEventListener<Name extends keyof ServiceWorkerGlobalScopeEventMap>(
  name: Name,
  listener: (event: ServiceWorkerGlobalScopeEventMap[Name]) => void,
): void

/**
 * The HTML of the offline page, in the shop's language (waiting-page.ts). The server prepends this constant
 * to worker.js.
 */
declare const waitingPage: string
