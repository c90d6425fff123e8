import { defineModule } from '#node/core/module.ts'
import { ProgressTable } from '#node/shop/events/delivery/progress-table.ts'
import { eventsModule } from '#node/shop/events/module.ts'
import { recordsModule } from '#node/shop/records/module.ts'
import { saveHandlerProgress } from './commands.ts'
import { createExtensionService } from './extensions.ts'
import { extensionsHeartbeat, handlerSenderRpcs } from './messages.ts'
import type { ExtensionPorts } from './port.ts'

const none: ExtensionPorts['extensionCode'] = { loaded: [], handleEvent: async () => {} }

/** At-least-once delivery of events to the operator's extensions, and the reports of their failures. */
export const extensionsModule = defineModule({
  name: 'extensions',
  needs: [recordsModule, eventsModule],
  meta: { extension_progress: 'voters' },
  rows: (database) => ({ extensions: new ProgressTable(database, 'extension_progress') }),
  fields: [extensionsHeartbeat],
  rpcs: [handlerSenderRpcs.assign, handlerSenderRpcs.permit],
  commands: [saveHandlerProgress],
  counters: { extension_failures_total: 'Errors and timeouts in the code of extensions on this node.' },
  create: (core, { records, feed }, ports: ExtensionPorts) => ({
    extensions: createExtensionService({ ...core, records, feed, extensions: ports.extensionCode ?? none }),
  }),
})
