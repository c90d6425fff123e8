import { z } from 'zod'
import { largeJsonSizeBytesMax } from '#http/core/limits.ts'
import { revisedEndpoints } from '#http/core/routes/setting-endpoints.ts'
import { writeSnippets, readSnippets } from './actions.ts'
import { listWarnings } from './inspect.ts'
import { snippetsSchema } from './schemas.ts'

const warningsField = z
  .array(z.strictObject({ name: z.string(), message: z.string() }))
  .max(1_000)
  .optional()
  .describe('What won’t work or is a risk, by the name of the snippet. It is ignored in a request')

/** The endpoints that read and replace the snippets. */
export const snippetRoutes = revisedEndpoints(
  '/api/admin/snippets',
  {
    read: readSnippets,
    write: (shop, value, revision, staff) => writeSnippets({ shop, staff }, value, revision),
  },
  {
    get: { permission: 'system', summary: 'Get the snippets' },
    put: {
      permission: 'system',
      isSensitive: true,
      summary: 'Replace the snippets',
      bodySizeBytesMax: largeJsonSizeBytesMax,
    },
    name: 'Snippets',
    fields: { ...snippetsSchema.shape, warnings: warningsField },
    fromJson: ({ snippets }) => ({ snippets }),
    toJson: ({ snippets }, shop) => ({
      snippets,
      warnings: snippets.flatMap((snippet) =>
        listWarnings(shop, snippet).map((message) => ({ name: snippet.name, message })),
      ),
    }),
  },
)
