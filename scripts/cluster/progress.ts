/** Progress goes to standard error, because standard output may be read by a program (`--json`). */
export function progress(message: string): void {
  console.error(`launch-cluster: ${message}`)
}
