import { defineModule } from '../../core/module.ts'
import { ordersModule } from '../orders/module.ts'
import { ErasureService } from './erasures.ts'

/** Erasure of personal data (GDPR, article 17). */
export const erasureModule = defineModule({
  name: 'erasure',
  needs: [ordersModule],
  create: (core) => ({ erasures: new ErasureService(core) }),
})
