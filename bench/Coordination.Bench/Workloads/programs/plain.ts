// The workloads without Coordination.

import { code, cut, direct, reply, takeJobs, type Message } from './work.ts'

const histories = new Map<string, Message[]>()

await takeJobs(
  job => code(job, { ask: request => direct.chat.completions.create(request), tools: { read_file: cut, apply_patch: cut } }),
  async ({ conversation, text }) => {
    const messages: Message[] = [...(histories.get(conversation) ?? []), { role: 'user', content: text }]
    histories.set(conversation, [...messages, await reply(direct, messages)])
  },
)
