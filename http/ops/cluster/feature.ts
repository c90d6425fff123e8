import { defineFeature } from '#http/core/feature.ts'
import { tagged } from '#http/core/routes/endpoint.ts'
import { appendTo } from '#http/core/ui/assets/sources.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { memberPages } from './admin.ts'
import { clusterRoutes } from './api/routes.ts'
import { systemRoutes } from './api/system.ts'
import { consoleScript } from './console/console.ts'
import { clusterPages } from './console/pages.ts'

/** The feature for operators: the cluster console, membership, backups, probes and metrics. */
export const clusterFeature = defineFeature({
  routes: [tagged('cluster', clusterRoutes), tagged('system', systemRoutes), clusterPages, memberPages],
  menu: [
    {
      section: 'system',
      position: 50,
      href: '/cluster',
      label: msg('Cluster'),
      otherPaths: ['/admin/cluster'],
    },
  ],
  assets: [consoleScript, appendTo('admin.css', import.meta.resolve('./console/cluster.css'))],
})
