/** Sends the exports that Souk can also import. An export that the import would refuse comes in parts. */

import { crc32 } from 'node:zlib'
import { z } from '@hono/zod-openapi'
import type { AppRequest } from '#http/core/context.ts'
import { importProductsMax, importSizeBytesMax } from '#http/core/csv/limits.ts'
import { conflict } from '#util/errors.ts'
import { withValues } from '#util/message.ts'
import { readQuery } from './input.ts'
import { fileTypes, toChunks, type ExportPart, type FileFormat, type HeaderList } from './responses.ts'

/** The query of an export that can be imported. */
export const partQuery = z.object({
  part: z
    .string()
    .regex(/^[1-9]\d{0,3}-of-[1-9]\d{0,3}$/, 'expected a part such as 1-of-3')
    .refine((part) => parseInt(part) <= Number(part.split('-')[2]), 'expected a part such as 1-of-3')
    .optional()
    .describe('One part of the records, such as `1-of-3`. An export that is too large to import needs parts'),
})

/** The advice leaves this much room, because the parts are not equally large. */
const partsMargin = 1.2

/** An export up to this size stays in memory after it was measured, so that it is made only once. */
const keptSizeBytesMax = 16 * 1024 * 1024

type Export = {
  readonly stem: string
  readonly format: FileFormat
  /** Yields the header and the records. It is called again if they exceed `keptSizeBytesMax`. */
  readonly read: () => AsyncIterable<ExportPart>
  /** The size limit of the import. */
  readonly sizeBytesMax?: number
  /** Set if the caller knows that the import takes the file. */
  readonly isSmall?: boolean
  readonly headers?: HeaderList
}

/**
 * Measures an export, and then streams it. A hash of a record's id decides its part, so each record is in
 * exactly one part, even if others are added between the downloads.
 * @throws `conflict`, with the number of parts to ask for, if the import would refuse the file
 */
export async function sendImportable(
  { shop: { responses }, context }: AppRequest,
  { stem, format, read, sizeBytesMax = importSizeBytesMax, isSmall = false, headers }: Export,
): Promise<Response> {
  const [number = 1, parts = 1] = readQuery(context, partQuery).part?.split('-of-').map(Number) ?? []
  let records = 0
  async function* select(): AsyncGenerator<ExportPart> {
    for await (const one of read()) {
      if (typeof one !== 'string' && crc32(one.id) % parts !== number - 1) continue
      if (typeof one !== 'string') records += 1
      yield one
    }
  }
  const name = parts === 1 ? stem : `${stem}-${number}-of-${parts}`
  const stream = (): Response => responses.file(context, name, format, select(), headers)
  if (isSmall) return stream()
  let sizeBytes = 0
  let kept: Uint8Array[] = []
  for await (const chunk of toChunks(responses.formatParts(`${name}.${format}`, select()))) {
    sizeBytes += chunk.length
    if (sizeBytes > keptSizeBytesMax) kept = []
    else kept.push(chunk)
  }
  const share = Math.max(sizeBytes / sizeBytesMax, records / importProductsMax)
  if (share > 1)
    throw conflict(
      withValues(
        'the file would be too large to import; export {count} parts instead, by adding the parameter part=1-of-{count} to the address, then part=2-of-{count}, and so on',
        { count: Math.ceil(parts * share * partsMargin) },
      ),
    )
  if (sizeBytes > keptSizeBytesMax) return stream()
  return responses.download(context, `${name}.${format}`, kept, {
    'Content-Type': fileTypes[format],
    ...headers,
  })
}
