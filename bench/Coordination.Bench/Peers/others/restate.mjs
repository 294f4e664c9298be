// Five steps in a row on Restate: inside one handler, and as calls of a second service.
import * as restate from '@restatedev/restate-sdk'
import { insert } from './rows.mjs'

// The SDK uses it, and Node.js 20 has it not.
Promise.withResolvers ??= function () {
  let resolve, reject
  const promise = new this((done, failed) => ([resolve, reject] = [done, failed]))
  return { promise, resolve, reject }
}

const steps = [1, 2, 3, 4, 5]

const inside = restate.service({
  name: 'inside',
  handlers: {
    run: async (ctx, { key, text }) => {
      for (const step of steps) await ctx.run(`s${step}`, () => insert(key, step, text))
      return { key }
    },
  },
})

const agent = restate.service({
  name: 'agent',
  handlers: {
    work: async (_, { key, step, text }) => {
      await insert(key, step, text)
      return { text }
    },
  },
})

const calling = restate.service({
  name: 'calling',
  handlers: {
    run: async (ctx, { key, text }) => {
      for (const step of steps) await ctx.serviceClient(agent).work({ key, step, text })
      return { key }
    },
  },
})

await restate.serve({ services: [inside, agent, calling], port: Number(process.env.PEER_PORT) })
console.log('ready')
