/** Holds work against the length of what it is done on: linear work takes 8 times as long for 8 times the text. */
import { expect } from 'vitest'

/** The longest text of a product, and an eighth of it. */
const lengths = [12_500, 100_000] as const
/** Linear work grows 8 times, quadratic work 64 times: a factor between them that neither reaches by chance. */
const growthMax = 24
/** Less than this hurts nobody, and is hard to measure. */
const negligibleMs = 4
/** Some systems count processor time in steps of this. */
const processorTickMs = 10
/** A busy machine only ever adds time, so the shortest of several runs is the truth. */
const runsMax = 30
const patienceMs = 8_000

/** These pieces have made text rules slow. Each is repeated until the text is full. */
const worstPieces = [
  '<',
  '<a',
  '<a ',
  '<a b="',
  '<!--',
  '<![CDATA[',
  '>',
  '<b>',
  '<b></i>',
  '<b></p>',
  '<i><b></i>',
  '<li>',
  '<form>',
  '<table><tr><td>',
  '<svg><title>',
  '<noscript></b>',
  '<iframe>',
  '<script>',
  '<script x',
  '</script ',
  '<style></script>',
  '<a href="x">y</a>',
  '&',
  '&#',
  '&#1',
  '&nbsp',
  '&amp;',
  ' ',
  '\t\n',
  '\r',
  ' |',
  ',',
  ', ',
  '"',
  '""',
  '\\',
  'a',
  'a ',
  'ab cd ',
  '\u0301',
  '\u0316\u0301',
  'e\u0316\u0301',
  '\uac00',
  '\u{1f600}',
] as const

export function filled(piece: string, length: number): string {
  return piece
    .repeat(Math.ceil(length / piece.length))
    .slice(0, length)
    .toWellFormed()
}

type Work = (text: string) => unknown

/** Time in which this thread ran: on a busy machine others have turns in between. */
async function timeOf(work: Work, text: string): Promise<number> {
  const startMs = performance.now()
  const start = process.threadCpuUsage()
  await work(text)
  const { user, system } = process.threadCpuUsage(start)
  return Math.min(performance.now() - startMs, (user + system) / 1_000 + processorTickMs)
}

/** Describes the slow case with its times; null when the work is linear in the length of the text. */
async function slowness(work: Work, piece: string): Promise<string | null> {
  const [short, long] = lengths.map((length) => filled(piece, length)) as [string, string]
  let [shortMs, longMs] = [Infinity, Infinity]
  const startMs = performance.now()
  for (let run = 0; run < runsMax; run += 1) {
    shortMs = Math.min(shortMs, await timeOf(work, short))
    longMs = Math.min(longMs, await timeOf(work, long))
    if (longMs <= negligibleMs + growthMax * shortMs) return null
    if (performance.now() - startMs > patienceMs) break
  }
  return `${JSON.stringify(piece)}: ${shortMs.toFixed(1)} ms, and ${longMs.toFixed(1)} ms for 8 times the text`
}

/** `work` may refuse a text, but must do that in linear time as well. */
export async function expectLinear(work: Work, pieces: readonly string[] = worstPieces): Promise<void> {
  for (const piece of pieces) expect(await slowness(work, piece)).toBeNull()
}
