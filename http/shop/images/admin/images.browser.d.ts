interface HTMLElementEventMap {
  /** images.js dispatches it after an upload, with the index of the image's row. */
  'image-added': CustomEvent<number>
}
