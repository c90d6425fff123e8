import { defineFeature } from '#http/core/feature.ts'
import { appendTo } from '#http/core/ui/assets/sources.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { docsPages } from './pages.ts'

/** The documentation that every node serves: the manual, the API reference and the types of problems. */
export const docsFeature = defineFeature({
  routes: [docsPages],
  menu: [
    {
      section: 'system',
      position: 60,
      href: '/docs',
      label: msg('API reference'),
      otherPaths: ['/problems'],
    },
  ],
  assets: [
    appendTo(
      'admin.css',
      import.meta.resolve('./manual/manual.css'),
      import.meta.resolve('./reference/reference.css'),
    ),
  ],
})
