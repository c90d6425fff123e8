import { ClusterClient, clusterFlags } from '#cli/client.ts'
import { defineCommand } from '#cli/command.ts'
import { bashScript, zshScript } from '#cli/completion.ts'

/** `souk completion`: prints a shell completion script, or the node names for it. */
export const command = defineCommand({
  summary: 'print a shell completion script',
  details: 'Source its output in ~/.bashrc or ~/.zshrc. The scripts fetch node names from the cluster.',
  examples: ['source <(souk completion bash)', 'source <(souk completion zsh)'],
  operands: ['bash|zsh|nodes'],
  flags: { url: clusterFlags.url },
  async run({ flags, operands: [what], commands }) {
    if (what === 'nodes') {
      const { members } = await new ClusterClient(flags.url).fetchStatus()
      const names = members.map((member) => member.node)
      return { json: names, text: names.join('\n') }
    }
    const text = what === 'zsh' ? zshScript(await commands()) : bashScript(await commands())
    return { json: text, text }
  },
})
