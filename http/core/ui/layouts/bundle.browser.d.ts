/**
 * Declares the globals that files appended to shop.js (see `appendTo`) can use from earlier files of the
 * bundle, and the admin's custom events.
 */

declare const htmx: typeof import('htmx.org').default
type HtmxContext = import('htmx.org').HtmxRequestCtx
type HtmxResponse = import('htmx.org').HtmxResponse

declare const parseHtml: typeof import('./shop.js').parseHtml
declare const showNotice: typeof import('./shop.js').showNotice
declare const showProblem: typeof import('./shop.js').showProblem
declare const showUnreachable: typeof import('./shop.js').showUnreachable
declare const beginWrite: typeof import('./choices.js').beginWrite
declare const endWrite: typeof import('./choices.js').endWrite

interface WindowEventMap {
  /** admin.js dispatches it for files that are dropped anywhere on a page with a drop zone. */
  'files-dropped': CustomEvent<FileList>
  /** A script that saves a form without leaving the page dispatches it for unsaved.js. */
  'form-saved': CustomEvent<HTMLFormElement>
}
