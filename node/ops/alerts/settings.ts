import { z } from 'zod'
import type { Setting } from '#node/shop/settings/setting.ts'
import { text } from '#util/id-schemas.ts'

/** The most addresses that get alerts besides those of the owners. */
export const extraAddressesMax = 10

const alertSettingsSchema = z.object({ addresses: z.array(text().max(254)).max(extraAddressesMax) })

/** Extra addresses that get alerts besides the owners, such as that of the hosts' administrator. */
export const alertSetting: Setting<z.infer<typeof alertSettingsSchema>> = {
  name: 'alerts',
  secretFields: ['addresses'],
  schema: alertSettingsSchema,
  initial: { addresses: [] },
}

const alertTestSchema = z.object({ at: text(), cluster: text() }).nullable()

/**
 * When a test alert was last sent, and by which cluster. The cluster id is stored because a restored shop
 * runs on other hosts, where the test has to be repeated.
 */
export const alertTestSetting: Setting<z.infer<typeof alertTestSchema>> = {
  name: 'alert-test',
  isAudited: false,
  schema: alertTestSchema,
  initial: null,
}
