/**
 * Adapts the clients' think times to the machine. Time in which a node waits for a core says nothing about
 * its latency, and no fixed rate avoids that on a slow machine and still loads a fast one.
 */

import { setTimeout as sleep } from 'node:timers/promises'

/** The most that shoppers are slowed down. Staff are slowed down by its square root. */
export const slowdownMax = 16
/** The slowdown is steady when about a quarter of the polls find a node waiting. */
const rise = 1.3
const fall = 0.92
/** A pause adopts a new slowdown, and notices the end of the run, after at most this long. */
const stepMs = 200

/** The slowdown that all clients of a run share. */
export class Pace {
  readonly #slowdownMax: number
  readonly #isOver: () => boolean
  /** A run begins slowly, because nodes that have just started need the most CPU time. */
  slowdown: number

  constructor({ isPaced, isOver }: { isPaced: boolean; isOver: () => boolean }) {
    this.#slowdownMax = isPaced ? slowdownMax : 1
    this.#isOver = isOver
    this.slowdown = this.#slowdownMax
  }

  /** Call it after each poll of the nodes. */
  adapt(wasStarved: boolean): void {
    this.slowdown = Math.min(this.#slowdownMax, Math.max(1, this.slowdown * (wasStarved ? rise : fall)))
  }

  /** Pauses a shopper for `thinkMs` times the slowdown. */
  async pauseShopper(thinkMs: number): Promise<void> {
    await this.#pause(thinkMs, () => this.slowdown)
  }

  /** Pauses any other client. They are few, and each check needs the work of one, so they yield less. */
  async pause(thinkMs: number): Promise<void> {
    await this.#pause(thinkMs, () => Math.sqrt(this.slowdown))
  }

  async #pause(thinkMs: number, readFactor: () => number): Promise<void> {
    for (let leftMs = thinkMs; leftMs > 0 && !this.#isOver();) {
      const factor = readFactor()
      await sleep(Math.min(stepMs, leftMs * factor))
      leftMs -= stepMs / factor
    }
  }
}
