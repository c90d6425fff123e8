/**
 * Reads the storefront's pages as far as a replay needs. An HTML parser would take more CPU time than the
 * shop.
 */

import { brotliDecompressSync, gunzipSync } from 'node:zlib'

/**
 * Returns the text of a response body.
 * @throws For a content encoding other than Brotli and gzip.
 */
export function decodeBody(bytes: Buffer, encoding: string | undefined): string {
  if (encoding === undefined || bytes.length === 0) return bytes.toString()
  return (encoding === 'br' ? brotliDecompressSync(bytes) : gunzipSync(bytes)).toString()
}

/** Returns the paths of all photos in all their sizes, in the order of the page. */
export function findPhotos(html: string): string[] {
  return html.match(/(?<=[" ,])\/pictures\/[^\s",]+/g) ?? []
}

function readAttributes(tag: string): Map<string, string> {
  const unescape = (text: string): string =>
    text.replaceAll('&quot;', '"').replaceAll('&#39;', "'").replaceAll('&amp;', '&')
  const pairs = tag.matchAll(/\s([\w-]+)(?:="([^"]*)")?/g)
  return new Map(pairs.map(([, name = '', value = '']) => [name, unescape(value)]))
}

/** Returns the values that a browser would send for the untouched form with an action. */
export function readForm(html: string, action: string): { [name: string]: string } {
  const form = new RegExp(`<form[^>]*action="${action}".*?</form>`, 's').exec(html)?.[0] ?? ''
  const values: { [name: string]: string } = {}
  for (const input of (form.match(/<input[^>]*>/g) ?? []).map(readAttributes)) {
    const isChoice = ['radio', 'checkbox'].includes(input.get('type') ?? '')
    const name = input.get('name')
    if (name !== undefined && (!isChoice || input.has('checked'))) values[name] = input.get('value') ?? ''
  }
  for (const [, tag = '', inner = ''] of form.matchAll(/(<select[^>]*>)(.*?)<\/select>/gs)) {
    const option = /<option[^>]*\sselected[^>]*>/.exec(inner) ?? /<option[^>]*>/.exec(inner)
    values[readAttributes(tag).get('name') ?? ''] = readAttributes(option?.[0] ?? '').get('value') ?? ''
  }
  return values
}
