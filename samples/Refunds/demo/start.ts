// Serves the page, the shop and the scripted model, and keeps `coordination dev` running with the agent.
import { spawn, type ChildProcess } from 'node:child_process'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { createInterface } from 'node:readline'
import { json } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { parseArgs } from 'node:util'
import { createServer } from 'vite'
import { complete, type Message } from './model.ts'
import { bank, findOrder, pay, type Payment } from './shop.ts'

export type Status = { isUp: boolean; starts: number; monitor: string; bank: typeof bank }

const { values: options } = parseArgs({
  options: {
    endpoint: { type: 'string' },
    model: { type: 'string', default: 'scripted' },
    port: { type: 'string', default: '5173' },
    'dev-port': { type: 'string', default: '5080' },
    database: { type: 'string', default: '.coordination/dev.db' },
  },
})
process.chdir(`${import.meta.dirname}/..`)
const [page, api] = [`http://127.0.0.1:${options.port}`, `http://127.0.0.1:${options['dev-port']}`]
const status: Status = { isUp: false, starts: 0, monitor: api, bank }
let dev: ChildProcess | undefined

function startAgent() {
  const settings = ['--port', options['dev-port'], '--database', options.database, '--tools', 'tools.json']
  const child = spawn(process.env.COORDINATION_BIN ?? 'coordination', ['dev', ...settings, '--', process.execPath, 'agent.ts'], {
    stdio: ['ignore', 'pipe', 'inherit'],
    env: {
      ...process.env,
      COORDINATION_MODEL_CHAT_URL: options.endpoint ?? `${page}/model`,
      // This demo is the supervisor, and counts the restarts.
      Coordination__Gateway__Restart: 'false',
      MODEL: options.model,
      SHOP: `${page}/shop`,
    },
  })
  dev = child
  createInterface(child.stdout).on('line', line => {
    console.log(line)
    if (!line.startsWith('Monitor:')) return
    Object.assign(status, { isUp: true, starts: status.starts + 1, monitor: line.slice('Monitor:'.length).trim() })
    console.log(`Chat:     ${page}`)
  })
  child.on('error', error => {
    console.error(`${error.message}. Put the command \`coordination\` on the PATH, or name it in COORDINATION_BIN. See README.md.`)
    process.exit(1)
  })
  child.on('close', code => {
    // After a failed start, `dev` has printed the cause.
    if (!status.isUp) process.exit(code ?? 1)
    status.isUp = false
    startAgent()
  })
}

async function route(request: IncomingMessage, response: ServerResponse, next: () => void) {
  const send = (value: unknown) => response.setHeader('Content-Type', 'application/json').end(JSON.stringify(value))
  const { pathname, searchParams } = new URL(request.url!, page)
  if (request.headers['sec-fetch-site'] === 'cross-site' && request.method === 'POST') return response.writeHead(403).end()
  switch (`${request.method} ${pathname}`) {
    case 'GET /status':
      return send(status)
    case 'POST /kill':
      return send(status.isUp && dev?.kill('SIGKILL'))
    case 'GET /shop/orders':
      return send(findOrder(Number(searchParams.get('order'))))
    case 'POST /shop/refunds':
      return send(pay((await json(request)) as Payment))
    case 'POST /model/chat/completions': {
      const { messages } = (await json(request)) as { messages: Message[] }
      return pipeline(complete(messages), response.setHeader('Content-Type', 'text/event-stream'))
    }
    default:
      return next()
  }
}

const server = await createServer({
  root: 'page',
  logLevel: 'warn',
  server: {
    host: '127.0.0.1',
    port: Number(options.port),
    strictPort: true,
    proxy: {
      '/api': {
        target: api,
        // A stream that breaks behind the proxy must break for the page too.
        configure: proxy => proxy.on('proxyRes', (from, _, to) => from.on('error', () => to.destroy())),
      },
    },
  },
  plugins: [
    {
      name: 'demo',
      configureServer({ middlewares }) {
        middlewares.use((request, response, next) => void route(request, response, next).catch(() => response.destroy()))
      },
    },
  ],
})
await server.listen()
process.on('SIGINT', () => process.exit())
process.on('exit', () => dev?.kill())
startAgent()
