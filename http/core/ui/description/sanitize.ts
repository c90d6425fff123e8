import { mapValues } from 'es-toolkit/object'
import { raw } from 'hono/html'
import sanitizeHtml from 'sanitize-html'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { keptAttributes, rewriteMarkup, shownClasses, shownElements, voidElements } from './rewrite.ts'

/**
 * The sanitizer's allowlist. It is applied after `rewriteMarkup`, so a mistake in the rewriting can't let a
 * script through.
 */
const rules: sanitizeHtml.IOptions = {
  allowedTags: [...shownElements],
  selfClosing: [...voidElements],
  allowedAttributes: {
    ...mapValues(keptAttributes, (names) => [...names]),
    a: ['href', 'rel'],
    div: ['tabindex'],
    img: ['src', 'srcset', 'sizes', 'alt', 'width', 'height', 'loading'],
  },
  allowedClasses: { '*': shownClasses },
  allowedSchemes: ['http', 'https', 'mailto', 'tel'],
  allowedSchemesByTag: { img: ['http', 'https', 'data'] },
  transformTags: { a: sanitizeHtml.simpleTransform('a', { rel: 'noopener nofollow' }) },
}

/** Returns a description as sanitized HTML, or as plain text if it is nested too deeply. */
export function safeDescription(description: string): Html | string {
  const rewritten = rewriteMarkup(description)
  return rewritten === null ? description : raw(sanitizeHtml(rewritten, rules))
}
