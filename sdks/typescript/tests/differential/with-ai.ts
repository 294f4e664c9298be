import { createOpenAI } from '@ai-sdk/openai'
import { generateText, isStepCount, streamText, tool, ToolLoopAgent, type ModelMessage, type ToolSet } from 'ai'
import { z } from 'zod'
import { durable, type TextSettings } from '../../src/ai.ts'
import { Args, describeState, isApproved, newState, planOf, type Framework, type State, type ToolName } from './application.ts'

export const framework: Framework = (seed, surroundings) => {
  const plan = planOf(seed, surroundings)
  const { roll } = plan
  const provider = createOpenAI({ baseURL: surroundings.url, apiKey: 'own' })
  const model = plan.isChat ? provider.chat(plan.model) : provider.responses(plan.model)
  const [isClass, reportsProgress, hasOwnApprovals] = [roll(2) === 0, roll(2) === 0, roll(2) === 0]
  const isLarge = ({ amount }: { amount: number }) => amount > 40

  function toolOf(name: ToolName) {
    const execute = (args: z.infer<typeof Args>, { context }: { context: unknown }) => plan.execute(name, context as State, args)
    async function* withProgress(...given: Parameters<typeof execute>) {
      yield 'Working.'
      yield execute(...given)
    }
    const needsApproval = hasOwnApprovals && (name === 'pay' ? isLarge : name === 'mail')
    return tool({ inputSchema: Args, needsApproval, execute: reportsProgress ? withProgress : execute })
  }
  const settingsOf = (role: string, names: ToolName[]): TextSettings => ({
    model,
    tools: Object.fromEntries(names.map(name => [name, toolOf(name)])) as ToolSet,
    stopWhen: isStepCount(30),
    // The last seat decides who answers, which is this framework's form of a handoff.
    prepareStep: ({ runtimeContext }: { runtimeContext: State }) => {
      surroundings.beforePrompt?.()
      return { instructions: `You are ${runtimeContext.seat === '2A' ? role : 'the steward'}. ${describeState(runtimeContext)}` }
    },
  })
  const contexts = (state: State) => ({
    runtimeContext: state,
    toolsContext: Object.fromEntries(['look', 'seat', 'pay', 'mail', 'note', 'expert'].map(name => [name, state])),
  })
  const names = plan.tools()
  const settings = settingsOf('the clerk', names)
  if (!hasOwnApprovals) {
    settings.toolApproval = { mail: 'user-approval', pay: (args: z.infer<typeof Args>) => (isLarge(args) ? 'user-approval' : 'approved') }
  }
  const expert = settingsOf(
    'the expert',
    names.filter(name => name !== 'pay' && name !== 'mail'),
  )
  const hasExpert = roll(2) === 0
  if (hasExpert) {
    settings.tools!.expert = tool({
      inputSchema: z.object({ input: z.string() }),
      execute: async ({ input }, { context }) =>
        (await generateText({ ...expert, ...contexts(context as State), prompt: input } as never)).text,
    })
  }

  async function direct(): Promise<string[]> {
    const [own, messages, replies] = [{ ...settings, ...contexts(newState()) }, [] as ModelMessage[], [] as string[]]
    const loop = new ToolLoopAgent(own as never)
    const call = async () => {
      const prompt = { messages: [...messages] }
      if (isClass) return plan.stream ? loop.stream(prompt) : loop.generate(prompt)
      return (plan.stream ? streamText : generateText)({ ...own, ...prompt } as never)
    }
    for (const content of plan.prompts) {
      for (messages.push({ role: 'user', content }); ;) {
        const result = await call()
        messages.push(...(await result.responseMessages))
        const answers = (await result.content).flatMap(part =>
          part.type === 'tool-approval-request' && !part.isAutomatic
            ? [{ type: 'tool-approval-response' as const, approvalId: part.approvalId, approved: isApproved(part.toolCall) }]
            : [],
        )
        if (answers.length === 0) {
          replies.push(await result.text)
          break
        }
        messages.push({ role: 'tool', content: answers })
      }
    }
    return replies
  }
  return {
    direct,
    port(options) {
      const { unrecorded = [], ...others } = plan.options()
      const sub = hasExpert && { unrecorded: [...unrecorded, 'expert'], subAgents: [expert] }
      return durable(plan.name, isClass ? new ToolLoopAgent(settings as never) : settings, { unrecorded, ...others, ...sub, ...options })
    },
  }
}
