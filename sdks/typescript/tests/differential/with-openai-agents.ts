import { Agent, handoff, OpenAIProvider, Runner, tool, type AgentInputItem, type RunContext } from '@openai/agents'
import OpenAI from 'openai'
import { durable } from '../../src/openai-agents.ts'
import { Args, describeState, isApproved, newState, planOf, type Framework, type State } from './application.ts'

export const framework: Framework = (seed, surroundings) => {
  const plan = planOf(seed, surroundings)
  const { roll } = plan
  const newAgent = (name: string) =>
    new Agent<State>({
      name,
      model: plan.model,
      instructions: ({ context }) => (surroundings.beforePrompt?.(), `You are ${name}. ${describeState(context)}`),
      tools: plan
        .tools()
        .map(name =>
          tool({
            name,
            description: name,
            parameters: Args,
            needsApproval: name === 'pay' ? async (_, { amount }) => amount > 40 : name === 'mail',
            errorFunction: roll(2) === 0 ? undefined : (_, error) => `Sorry: ${(error as Error).message}`,
            execute: (args, run?: RunContext<State>) => plan.execute(name, run!.context, args),
          }),
        ),
      outputGuardrails: [{ name: 'polite', execute: async () => ({ tripwireTriggered: false, outputInfo: null }) }],
    })
  const agents = ['triage', 'seats', 'billing'].slice(0, 1 + roll(3)).map(newAgent)
  const onHandoff = (run: RunContext<State>) => void (run.context.notes += 10)
  for (const agent of agents) {
    agent.handoffs = agents
      .filter(other => other !== agent)
      .map(other => (roll(2) === 0 ? other : handoff(other, { onHandoff, toolDescriptionOverride: 'Go.' })))
  }
  if (roll(2) === 0)
    agents[0]!.tools.push(newAgent('expert').asTool({ toolName: 'expert', toolDescription: 'Advises.', runOptions: { maxTurns: 30 } }))
  const openAIClient = new OpenAI({ baseURL: surroundings.url, apiKey: 'own' })
  const config = { modelProvider: new OpenAIProvider({ openAIClient, useResponses: !plan.isChat }), tracingDisabled: true }

  async function direct(): Promise<string[]> {
    const [runner, options, replies] = [new Runner(config), { context: newState(), maxTurns: 30 }, [] as string[]]
    let [agent, history] = [agents[0]!, [] as AgentInputItem[]]
    async function run(input: Parameters<Runner['run']>[1]) {
      if (!plan.stream) return runner.run(agent, input, options)
      const result = await runner.run(agent, input, { ...options, stream: true })
      await result.completed
      return result
    }
    for (const content of plan.prompts) {
      let result = await run([...history, { role: 'user', content }])
      while (result.interruptions.length > 0) {
        for (const one of result.interruptions) result.state[isApproved(JSON.parse(one.arguments!)) ? 'approve' : 'reject'](one)
        result = await run(result.state)
      }
      replies.push(result.finalOutput!)
      ;[agent, history] = [result.lastAgent as Agent<State>, result.history]
    }
    return replies
  }
  return {
    direct,
    port: options => durable(plan.name, agents[0]!, { ...plan.options(), runOptions: { ...config, maxTurns: 30 }, ...options }),
  }
}
