/**
 * Tells the type of an image from its first bytes. Source: the WHATWG MIME Sniffing Standard, and AVIF 1.1.
 */

import { withValues, type Message } from './message.ts'

/** The patterns match the file's start as Latin-1. A HEIF file lists its brands in its first box. */
const formats = [
  { type: 'image/jpeg', name: 'JPEG', extensions: ['jpg', 'jpeg', 'jfif'], pattern: /^\xff\xd8\xff/ },
  { type: 'image/png', name: 'PNG', extensions: ['png'], pattern: /^\x89PNG\r\n/ },
  { type: 'image/webp', name: 'WebP', extensions: ['webp'], pattern: /^RIFF.{4}WEBP/s },
  { type: 'image/gif', name: 'GIF', extensions: ['gif'], pattern: /^GIF8[79]a/ },
  { type: 'image/avif', name: 'AVIF', extensions: ['avif'], pattern: /^.{4}ftyp(.{4}){0,16}avi[fs]/s },
  {
    type: 'image/svg+xml',
    name: 'SVG',
    extensions: ['svg'],
    pattern: /^(\xef\xbb\xbf)?\s*<(.*[<:])?svg[\s>/]/s,
  },
]
/**
 * How many bytes of a file are examined. It is this many because an SVG file may begin with a long comment.
 */
const headSizeBytes = 8_192

/**
 * The content type and file name that the uploader has declared. An empty type, `application/octet-stream`,
 * and a name without an extension match any format.
 */
type Declared = { readonly type: string; readonly name?: string }

/**
 * Checks a file's actual format against its declared type and name. Returns the error message, or null if
 * they match. SVG is accepted only if `mayBeSvg`, which is meant for logos.
 */
export function findTypeMismatch(
  bytes: Uint8Array,
  { type, name = '' }: Declared,
  mayBeSvg = true,
): Message | null {
  const head = Buffer.from(bytes.subarray(0, headSizeBytes)).toString('latin1')
  const actual = formats.find(({ pattern }) => pattern.test(head))
  if (actual === undefined || (actual.name === 'SVG' && !mayBeSvg))
    return 'the file is damaged or is not a supported image: JPEG, PNG, WebP, AVIF or GIF'
  const extension = /\.(\w+)$/.exec(name)?.[1]?.toLowerCase()
  const isTypeRight = ['', 'application/octet-stream', actual.type].includes(type)
  if (isTypeRight && (extension === undefined || actual.extensions.includes(extension))) return null
  return withValues(
    'the file has the format {format}, but its name or type says otherwise; rename it to end in .{extension}',
    {
      format: actual.name,
      extension: actual.extensions[0]!,
    },
  )
}
