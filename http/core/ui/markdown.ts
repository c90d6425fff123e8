const looksLikeHtml = /<\/?[a-z][^>]*>|&[a-z]+;|&#\d+;/i

function escapeHtml(text: string): string {
  return text
    .replaceAll('&', '&amp;')
    .replaceAll('<', '&lt;')
    .replaceAll('>', '&gt;')
    .replaceAll('"', '&quot;')
}

function inline(text: string): string {
  return escapeHtml(text)
    .replace(/\[([^\]\n]+)\]\(((?:https?:\/\/|mailto:|\/)[^\s)]+)\)/g, '<a href="$2">$1</a>')
    .replace(/\*\*([^*\n]+)\*\*/g, '<strong>$1</strong>')
    .replace(/(?<![*\w])\*([^*\n]+)\*(?!\w)/g, '<em>$1</em>')
}

function renderBlock(block: string): string {
  const lines = block.split('\n')
  if (lines.every((line) => /^[-*] /.test(line)))
    return `<ul>${lines.map((line) => `<li>${inline(line.slice(2))}</li>`).join('')}</ul>`
  if (lines.length === 1 && block.startsWith('## ')) return `<h3>${inline(block.slice(3))}</h3>`
  return `<p>${lines.map(inline).join('<br>')}</p>`
}

/**
 * Converts plain text to HTML, with paragraphs, lists, `## ` headings, **bold**, *italic* and [links](url). Text that
 * already looks like HTML is returned unchanged.
 */
export function plainTextToHtml(typed: string): string {
  const text = typed.trim()
  if (text === '' || looksLikeHtml.test(text)) return typed
  return text
    .split(/\n[ \t]*\n+/)
    .map((block) => renderBlock(block.trim()))
    .join('\n')
}
