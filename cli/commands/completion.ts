import { ClusterClient, clusterFlags } from '../client.ts'
import { bashScript, zshScript } from '../completion.ts'
import { defineCommand } from '../command.ts'

/** `souk completion`: prints a shell completion script, or the node names for it. */
export const command = defineCommand({
  summary: 'prints a script that completes command lines',
  details: 'Write one of these lines into ~/.bashrc or ~/.zshrc. The scripts ask for the nodes themselves.',
  examples: ['source <(souk completion bash)', 'source <(souk completion zsh)'],
  operands: ['bash|zsh|nodes'],
  flags: { url: clusterFlags.url },
  async run({ flags, operands: [what], commands: verbs }) {
    if (what === 'nodes') {
      const { members } = await new ClusterClient(flags.url).fetchStatus()
      const names = members.map(({ node }) => node)
      return { json: names, text: names.join('\n') }
    }
    const text = what === 'zsh' ? zshScript(await verbs()) : bashScript(await verbs())
    return { json: text, text }
  },
})
