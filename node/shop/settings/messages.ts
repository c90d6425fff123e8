import { z } from 'zod'
import { text } from '../../util/id-schemas.ts'
import type { RequestTypes } from '../../core/network/messages.ts'
import { settingLengthMax } from './setting.ts'
import { fields } from '../../core/cluster/fields.ts'
import { announcementSchema } from '../../core/cluster/messages.ts'

const index = z.int().min(0)
/** Maximum settings per response, so that it fits in one network frame. */
export const settingsPerPageMax = 4

/** The RPCs that replicate settings to non-voters. */
export const settingRequests = {
  /** Returns the settings changed after a log index, in log order. */
  'preferences-since': {
    request: z.object({ afterIndex: index }),
    response: z.object({
      items: z
        .array(
          z.object({
            name: text().max(40),
            revision: index,
            json: text().max(settingLengthMax),
          }),
        )
        .max(settingsPerPageMax),
      throughIndex: index,
    }),
  },
} as const

/** The log index of the newest settings change. */
export const settingsAnnouncement = fields(announcementSchema, { preferencesIndex: index.optional() })

declare module '../../core/network/messages.ts' {
  interface PeerRequests extends RequestTypes<typeof settingRequests> {}
}
