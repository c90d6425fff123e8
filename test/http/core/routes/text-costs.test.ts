import { test } from 'vitest'
import { parseStaffName } from '../../../../http/core/auth/roles.ts'
import { slugify } from '../../../../http/core/ui/format.ts'
import { toPlainText } from '../../../../http/core/ui/forms/typed-text.ts'
import { findRegion } from '../../../../http/shop/addresses/regions.ts'
import { normalizeCode } from '../../../../node/shop/discounts/discount.ts'
import { toStoredEmail } from '../../../../node/util/email.ts'
import { expectLinear } from '../../../fixtures/linear.ts'

const cleaners = {
  findRegion: (text: string) => findRegion('US', text),
  normalizeCode,
  parseStaffName,
  slugify,
  toPlainText,
  toStoredEmail,
}

test.for(Object.entries(cleaners))('%s takes linear time', async ([, clean]) => await expectLinear(clean))
