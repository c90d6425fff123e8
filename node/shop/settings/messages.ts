import { z } from 'zod'
import { text } from '../../util/id-schemas.ts'
import { settingLengthMax } from './setting.ts'
import { fields } from '../../core/cluster/fields.ts'
import { announcementSchema } from '../../core/cluster/messages.ts'
import { rpc } from '../../core/network/messages.ts'

const index = z.int().min(0)
/** Maximum settings per response, so that it fits in one network frame. */
export const settingsPerPageMax = 4

/** Returns the settings changed after a log index, in log order. */
export const settingsRpc = rpc('preferences-since', {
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
})

/** The log index of the newest settings change. */
export const settingsAnnouncement = fields(announcementSchema, { preferencesIndex: index.optional() })
