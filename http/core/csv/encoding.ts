/**
 * Finds out how a file is encoded. Spreadsheet programs write UTF-8, UTF-16, or the code page of the system's
 * language.
 */

import { isUtf8 } from 'node:buffer'
import { readPrefix } from '#util/streams.ts'

/** Reads a file from its start. It can be called repeatedly. */
export type ByteSource = () => AsyncIterable<Buffer>

/** A file converted to UTF-8. */
export type DecodedFile = {
  readonly read: ByteSource
  /**
   * The guessed code page, and a sample word decoded with it, so that the user can check the guess. Null for
   * a Unicode file.
   */
  readonly guess: { readonly encoding: string; readonly example: string } | null
  /** True for UTF-8 with invalid bytes, which read as U+FFFD. */
  readonly isDamaged: boolean
}

/** How much of a file's start is examined for its type and its delimiter. */
const headSizeBytes = 64 * 1024
/** The code page is guessed from this many words with non-ASCII bytes, each cut to `wordSizeBytesMax`. */
const sampleWordsMax = 500
const wordSizeBytesMax = 100

/** Returns the start of a file. */
export async function readHead(read: ByteSource): Promise<Buffer> {
  return await readPrefix(read(), headSizeBytes)
}

/**
 * Returns a pattern for plausible words of a language that adds `letters` to the Latin alphabet. It rejects
 * typical signs of a wrong code page: a long run of those letters, or a non-ASCII capital after a lowercase
 * letter.
 */
function latin(letters: string): RegExp {
  const all = `${letters}${letters.toUpperCase()}`
  return new RegExp(`^(?!.*[${all}]{5})(?!.*[a-z][^\\P{Lu}A-Z])(?![${all}]{3,}$)[a-zA-Z${all}]+$`, 'u')
}

/**
 * Returns a pattern for words made of a Chinese code page's common ideographs, which occupy the given byte
 * ranges. Rare ideographs are excluded, because with them almost any text in another code page would look
 * Chinese.
 */
function chinese(encoding: string, leadMin: number, leadMax: number, trailMin: number): RegExp {
  const bytes: number[] = []
  for (let lead = leadMin; lead <= leadMax; lead += 1)
    for (let trail = trailMin; trail < 0xff; trail += 1)
      if (trail < 0x7f || trail > 0xa0) bytes.push(lead, trail)
  const ideographs = new TextDecoder(encoding).decode(Uint8Array.from(bytes)).replace(/[^\u4e00-\u9fff]/g, '')
  return new RegExp(`^[a-zA-Z${ideographs}]+$`)
}

/**
 * Returns the candidate code pages, each with a pattern for the words of a language that uses it. In a tie,
 * the earlier candidate wins.
 */
const listLanguages = (): (readonly [encoding: string, word: RegExp])[] => [
  ['windows-1252', latin('äöüßé')],
  ['windows-1252', latin('àâæçéèêëîïôœùûü')],
  ['windows-1252', latin('áéíóúñüºª')],
  ['windows-1252', latin('áàâãçéêíóôõúºª')],
  ['windows-1252', latin('àèéìòù')],
  ['windows-1252', latin('åäöæøé')],
  ['windows-1250', latin('ąćęłńóśźż')],
  ['windows-1250', latin('áäčďéěíľňóôřšťúůýž')],
  ['windows-1250', latin('áéíóöőúüű')],
  ['windows-1250', latin('ăâîşţ')],
  ['windows-1250', latin('čćđšž')],
  ['windows-1254', latin('çğıİöşü')],
  ['windows-1257', latin('ąāčęēėģįīķļņšųūž')],
  ['macintosh', latin('äöüßàâçéèêëîïôùûáíóúñãõåæø')],
  ['windows-1255', /^[אבגדהוזחטיכלמנסעפצקרשת]+[אבגדהוזחטיךלםןסעףפץקרשת]$/],
  ['windows-1251', /^(?:[А-ЯЁІЇЄ]?[а-яёіїєґ]+|[А-ЯЁІЇЄ]+)$/],
  ['windows-1253', /^(?:[Ά-Ω]?[ά-ρσ-ώ]+ς?|[Ά-Ω]+)$/],
  ['windows-1256', /^[\u0621-\u0652]+$/],
  ['euc-kr', /^[a-zA-Z가-힣]+$/],
  ['windows-874', /^[\u0e01-\u0e4d]+$/],
  ['gbk', chinese('gbk', 0xb0, 0xf7, 0xa1)],
  ['big5', chinese('big5', 0xa4, 0xc6, 0x40)],
  ['shift_jis', /^(?:[a-zA-Z々〆\u3041-\u30ff\u4e00-\u9fff]+|[\uff65-\uff9f]+)$/],
]
/**
 * What separates words in any language, including the symbols and full-width forms of East Asian code pages.
 */
const punctuation = new RegExp(
  String.raw`[^a-zA-Z\u0080-\uffff]|` +
    '[\\s€£°®©™–—‘’“”„…•×½²«»¿¡´※℃' +
    String.raw`\u2160-\u27bf\u3001-\u3004\u3008-\u301f\u3200-\u33ff\uff01-\uff5e\uffe0-\uffe6]`,
)

/** Returns the code page in which the largest share of the words looks like one language. */
function guessCodePage(sample: Buffer): NonNullable<DecodedFile['guess']> {
  let best = { encoding: 'windows-1252', example: '', share: -1 }
  for (const [encoding, pattern] of listLanguages()) {
    const text = new TextDecoder(encoding).decode(sample)
    const words = text.split(punctuation).filter((word) => /[\u0080-\uffff]/.test(word))
    const plausible = words.filter((word) => pattern.test(word))
    const share = words.length === 0 ? 1 : plausible.length / words.length
    if (share > best.share) best = { encoding, example: plausible[0] ?? text.split(' ')[0] ?? '', share }
  }
  return best
}

/**
 * Returns the file's first words that contain non-ASCII bytes. Splitting at bytes below 0x40 is safe, because
 * no supported code page uses them inside a multibyte character.
 */
async function sampleWords(read: ByteSource): Promise<Buffer[]> {
  const sample: Buffer[] = []
  for await (const chunk of read()) {
    for (const [word] of chunk.toString('latin1').matchAll(/[\x40-\xff]+/g)) {
      if (/[\x80-\xff]/.test(word)) sample.push(Buffer.from(word, 'latin1'))
      if (sample.length === sampleWordsMax) return sample
    }
  }
  return sample
}

async function isValidUtf8(read: ByteSource): Promise<boolean> {
  const decoder = new TextDecoder('utf-8', { fatal: true })
  try {
    for await (const chunk of read()) decoder.decode(chunk, { stream: true })
    decoder.decode()
    return true
  } catch (error) {
    if (error instanceof TypeError) return false
    throw error
  }
}

function transcode(read: ByteSource, encoding: string): ByteSource {
  return async function* () {
    const decoder = new TextDecoder(encoding)
    for await (const chunk of read()) yield Buffer.from(decoder.decode(chunk, { stream: true }))
    yield Buffer.from(decoder.decode())
  }
}

/** Recognizes UTF-16 by its byte order mark, or by the zero bytes of two ASCII characters. */
function detectUtf16(head: Buffer): string | null {
  const start = head.toString('hex', 0, 4)
  if (/^(fffe|..00..00)/.test(start)) return 'utf-16le'
  return /^(feff|00..00..)/.test(start) ? 'utf-16be' : null
}

/** Detects a file's encoding, and returns it as UTF-8. */
export async function decodeFile(read: ByteSource): Promise<DecodedFile> {
  const head = await readHead(read)
  const utf16 = detectUtf16(head)
  if (utf16 !== null) return { read: transcode(read, utf16), guess: null, isDamaged: false }
  if (await isValidUtf8(read)) return { read, guess: null, isDamaged: false }
  const words = await sampleWords(read)
  const isMostlyUtf8 = words.filter((word) => isUtf8(word)).length * 2 >= words.length
  if (isMostlyUtf8 || head.toString('hex', 0, 3) === 'efbbbf') return { read, guess: null, isDamaged: true }
  const space = Buffer.from(' ')
  const guess = guessCodePage(
    Buffer.concat(words.flatMap((word) => [word.subarray(0, wordSizeBytesMax), space])),
  )
  return { read: transcode(read, guess.encoding), guess, isDamaged: false }
}
