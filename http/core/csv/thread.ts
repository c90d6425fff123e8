/** The worker thread that reads workbooks and guesses code pages. It loads each library when it needs it. */

import { asBuffer } from '#util/streams.ts'
import { lowerThreadPriority, serve } from '#util/thread.ts'
import { codePages } from './choices.ts'

/** A workbook to read, or a sample of text whose code page is wanted. */
export type TableRequest =
  | { readonly workbook: Uint8Array; readonly sheet: string | undefined }
  | { readonly sample: Uint8Array }

/** The names in jschardet's results that the Encoding Standard has under another name. */
const standardNames: Readonly<Record<string, string>> = {
  macroman: 'macintosh',
  cp874: 'windows-874',
  cp932: 'shift_jis',
  cp949: 'euc-kr',
  gb18030: 'gbk',
}

/**
 * Returns whether another script's letters mostly stand inside Latin words, as in "dorйe". With little text,
 * jschardet ranks such a reading first, because it scores French accents as frequent Cyrillic letters.
 */
function mixesScripts(text: string): boolean {
  const mixed = text.match(/[a-z][\p{L}--\p{sc=Latin}]|[\p{L}--\p{sc=Latin}][a-z]/gv)
  return mixed !== null && mixed.length >= (text.match(/[\p{L}--\p{sc=Latin}]{2}/gv)?.length ?? 0)
}

async function guessCodePage(sample: Uint8Array): Promise<string> {
  const { detectAll } = await import('jschardet')
  const detectEncodings = codePages.map(
    (page) => Object.keys(standardNames).find((name) => standardNames[name] === page) ?? page,
  )
  const ranked = detectAll(sample, { detectEncodings, minimumThreshold: 0 }).flatMap(({ encoding }) => {
    const name = encoding?.toLowerCase() ?? ''
    return codePages.filter((page) => page === (standardNames[name] ?? name))
  })
  return ranked.find((page) => !mixesScripts(new TextDecoder(page).decode(sample))) ?? codePages[0]
}

lowerThreadPriority()
await serve(async (request: TableRequest) => {
  if ('sample' in request) return await guessCodePage(request.sample)
  const { readSheet } = await import('./sheet.ts')
  return await readSheet(asBuffer(request.workbook), request.sheet)
})
