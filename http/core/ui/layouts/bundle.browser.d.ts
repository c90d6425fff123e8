/**
 * Declares the globals that files appended to shop.js or admin.js (see `appendTo`) can use from earlier
 * files of the bundle, and the admin's custom events.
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

declare const dropSymbology: typeof import('#util/barcodes.js').dropSymbology
declare const groupSeparator: typeof import('#util/barcodes.js').groupSeparator
declare const hasCheckDigit: typeof import('#util/barcodes.js').hasCheckDigit
declare const normalizeBarcode: typeof import('#util/barcodes.js').normalizeBarcode
declare const handleScans: typeof import('../scanner/scanner.js').handleScans
declare const handleSlips: typeof import('../scanner/scanner.js').handleSlips
declare const reportScan: typeof import('../scanner/scanner.js').reportScan
declare const scanInput: typeof import('../scanner/scanner.js').scanInput
declare const scanStatus: typeof import('../scanner/scanner.js').scanStatus
declare const slipPattern: typeof import('../scanner/scanner.js').slipPattern
declare const switchScanLayout: typeof import('../scanner/scanner.js').switchScanLayout

interface WindowEventMap {
  /** admin.js dispatches it for files that are dropped anywhere on a page with a drop zone. */
  'files-dropped': CustomEvent<FileList>
  /** A script that saves a form without leaving the page dispatches it for unsaved.js. */
  'form-saved': CustomEvent<HTMLFormElement>
}
