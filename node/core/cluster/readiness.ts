/** The readiness probe. Modules add checks, and the first failing check gives the reason. */
export class Readiness {
  readonly #checks: (() => string | null)[] = []
  #isStarted = false

  /** Adds a check, which returns null if it passes and the reason otherwise. */
  add(check: () => string | null): void {
    this.#checks.push(check)
  }

  /** Marks the node as listening. */
  started(): void {
    this.#isStarted = true
  }

  /** Returns why the node is not ready, or null if it is. */
  reason(): string | null {
    if (!this.#isStarted) return 'starting'
    for (const check of this.#checks) {
      const reason = check()
      if (reason !== null) return reason
    }
    return null
  }
}
