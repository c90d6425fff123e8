/** Prints a progress message to stderr, so that stdout stays parseable with `--json`. */
export function progress(message: string): void {
  console.error(`launch-cluster: ${message}`)
}
