import { administrator, textResponse } from '#http/core/routes/endpoint.ts'

/**
 * Exports all accounts as JSON Lines: the initial load for an integration that then follows the event feed.
 */
export const accountExportRoutes = [
  administrator('customers:read').get('/api/admin/accounts/export', {
    summary:
      'Export all accounts as JSON Lines: ' +
      '`id`, `email`, `name`, `createdAt`, `isEmailVerified` and `previousEmails`',
    response: textResponse('application/jsonl'),
    problems: ['no-primary'],
    handler: async ({ shop, context }) => {
      const { users } = shop.node
      // Read the first page before streaming starts, so that a failure can still be sent as an error
      // response.
      const first = await users.listAfter(null)
      const texts = async function* (): AsyncGenerator<string> {
        for (let page = first; page.length > 0; page = await users.listAfter(page.at(-1)?.id ?? null))
          yield page.map((account) => `${JSON.stringify(account)}\n`).join('')
      }
      return shop.responses.file(context, 'accounts', 'jsonl', texts())
    },
  }),
]
