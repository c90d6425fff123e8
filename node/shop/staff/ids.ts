import type { Core } from '#node/core/core.ts'

/** Returns a random UUID of version 4 (RFC 9562). */
export function createUuid({ random }: Pick<Core, 'random'>): string {
  const bytes = Buffer.from(random.bytes(16))
  bytes[6] = (bytes[6]! & 0x0f) | 0x40
  bytes[8] = (bytes[8]! & 0x3f) | 0x80
  return bytes.toString('hex').replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')
}
