import type { Stoppable } from './StopDialog'

export const agentChoices = (type: string, owner: string | null): readonly [Stoppable, ...Stoppable[]] => [
  { what: 'agent', name: type, title: `Agent ${type}`, says: 'Pauses its steps in all runs.' },
  ...(owner
    ? [
        {
          what: 'owner' as const,
          name: owner,
          title: `All agents of ${owner}`,
          says: 'Pauses the steps of every agent type of this owner.',
        },
      ]
    : []),
]
export const runChoices = (id: string): readonly [Stoppable, Stoppable] => [
  { what: 'run', name: id, title: 'This run', says: 'Its child runs continue.' },
  { what: 'tree', name: id, title: 'The whole run tree', says: 'Pauses this run with all its parent and child runs.' },
]
export const toolChoices = (tool: string): readonly [Stoppable] => [
  { what: 'tool', name: tool, title: `Tool ${tool}`, says: 'Pauses its calls by all agents. Steps continue until they call it.' },
]
/** What has no page of its own: its name is asked for. */
export const workChoices: readonly [Stoppable, ...Stoppable[]] = [
  { what: 'tool', name: null, title: 'A tool', says: 'Pauses its calls by all agents. Steps continue until they call it.' },
  { what: 'model', name: null, title: 'A model', says: 'Pauses calls of one model, or of all models of a provider.' },
  { what: 'owner', name: null, title: 'An owner', says: 'Pauses the steps of every agent type of this owner.' },
  { what: 'tenant', name: null, title: 'A tenant', says: 'Pauses all runs of the tenant.' },
  { what: 'everything', name: '', title: 'Everything', says: 'Pauses all agents in all runs.' },
]
