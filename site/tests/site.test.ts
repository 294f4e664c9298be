// Reads the built site in Chromium, below a path as on GitHub Pages.
import assert from 'node:assert/strict'
import { execSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, globSync, readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { extname, join } from 'node:path'
import { after, afterEach, test } from 'node:test'
import { chromium, type Page } from 'playwright-core'
import { output, targetOf } from '../src/addresses.ts'

const types: Record<string, string> = { '.html': 'text/html', '.js': 'text/javascript', '.css': 'text/css', '.png': 'image/png' }

const server = createServer((request, response) => {
  const path = /^\/project(\/[^?]*)/.exec(request.url ?? '')?.[1]
  const file = path && join(output, decodeURIComponent(path).replace(/\/$/, '/index.html'))
  if (file && existsSync(file)) response.setHeader('content-type', types[extname(file)] ?? 'text/plain').end(readFileSync(file))
  else response.writeHead(404).end()
}).listen(0, '127.0.0.1')
await once(server, 'listening')
const site = `http://127.0.0.1:${(server.address() as AddressInfo).port}/project/`

const executablePath =
  process.env.COORDINATION_CHROMIUM || execSync('command -v chromium-headless-shell || command -v chromium').toString().trim()
const browser = await chromium.launch({ executablePath })
const context = await browser.newContext({ baseURL: site, viewport: { width: 1400, height: 900 } })
const faults: string[] = []
await context.route(
  url => !url.href.startsWith(site),
  route => {
    faults.push(`requested ${route.request().url()}`)
    return route.abort()
  },
)
context.on('console', message => void (message.type() === 'error' && faults.push(`${message.text()} ${message.location().url}`)))
context.on('weberror', error => faults.push(String(error.error())))

afterEach(async () => {
  await Promise.all(context.pages().map(page => page.close()))
  assert.deepEqual(faults.splice(0), [])
})
after(async () => {
  await browser.close()
  server.close()
})

async function open(address: string): Promise<Page> {
  const page = await context.newPage()
  await page.goto(address)
  await page.waitForFunction(() => '__vue_app__' in (document.getElementById('app') ?? {}))
  return page
}

/** The languages of the visible blocks in groups that have all three. */
const shownLanguages = async (page: Page): Promise<string[]> => [
  ...new Set(await page.locator('.tabs-of-languages:has(button:nth-child(3)) > :visible .lang').allTextContents()),
]

test('a chosen language is shown in all groups, on other pages and at the next visit', async () => {
  const page = await open('docs/core/undo.html')
  assert.deepEqual(await shownLanguages(page), ['C#'])

  await page.getByRole('button', { name: 'Python' }).first().click()
  assert.deepEqual(await shownLanguages(page), ['Python'])

  await page.locator('.VPDocFooter a.prev').click()
  await page.locator('.vp-doc:not([class*=undo]) button[value=python][aria-pressed=true]').first().waitFor()
  assert.deepEqual(await shownLanguages(page), ['Python'])
  assert.deepEqual(await shownLanguages(await open('docs/guides/effects.html')), ['Python'])
})

test('the examples of Core fit the column of a laptop without wrapping', async () => {
  const page = await open('docs/core/undo.html')
  await page.setViewportSize({ width: 1440, height: 900 })
  const heights = await page.locator('.vp-doc .line:visible').evaluateAll(lines => lines.map(line => line.getBoundingClientRect().height))

  assert.ok(heights.length > 20)
  assert.ok(Math.max(...heights) < 25, 'a line wraps')
})

test('a chosen shell is kept, and leaves the language as it is', async () => {
  const shownShells = async (page: Page): Promise<string[]> => [
    ...new Set(await page.locator('.tabs-of-languages > [data-shown-for]:visible .lang').allTextContents()),
  ]
  const page = await open('docs/guides/python.html')
  const language = await page.locator('html').getAttribute('data-language')
  assert.deepEqual(await shownShells(page), ['sh'])
  await page.getByRole('button', { name: 'PowerShell' }).first().click()
  assert.deepEqual(await shownShells(page), ['powershell'])
  assert.equal(await page.locator('html').getAttribute('data-language'), language)
  assert.deepEqual(await shownShells(await open('docs/guides/typescript.html')), ['powershell'])
})

test('the search finds a guide and the members of each language, but no forwarding page', async () => {
  const page = await open('docs/guides/locks.html')
  await page.getByRole('button', { name: 'Search' }).click()
  for (const [words, address] of [
    ['AskPersonAsync', 'api/csharp/Coordination.Workers.AgentContext.html'],
    ['BudgetLeft', 'api/python/coordination.html'],
    ['followChat', 'api/typescript/'],
    ['locks', 'docs/guides/locks.html'],
  ] as const) {
    await page.getByRole('searchbox').fill(words)
    await page.locator(`a.result[href*="${address}"]`).first().waitFor()
  }
  const [index = ''] = globSync('assets/chunks/@localSearchIndex*', { cwd: output })
  assert.ok(!readFileSync(join(output, index), 'utf8').includes('/docs/concepts/'))
})

test('every diagram is drawn, and again in the dark', async () => {
  const pages = globSync('**/*.md', { cwd: output }).filter(page => /^```mermaid/m.test(readFileSync(join(output, page), 'utf8')))
  assert.ok(pages.length > 0)
  for (const address of pages) {
    const page = await open(address.replace(/md$/, 'html'))
    const node = page.locator('.diagram').last().locator('svg :is(.node, .actor)').first()
    await node.waitFor()
    if (address !== pages.at(-1)) continue
    const light = await page.locator('.diagram svg').first().getAttribute('id')
    await page.emulateMedia({ colorScheme: 'dark' })
    await page.locator(`.dark .diagram svg:not(#${light})`).first().waitFor()
  }
})

test('every address in the built pages and in llms.txt exists, and only links name other hosts', () => {
  const pages = new Map(globSync(['**/*.html', 'llms.txt'], { cwd: output }).map(page => [page, readFileSync(join(output, page), 'utf8')]))
  pages.delete('404.html')
  for (const [page, text] of pages) {
    const pattern = page === 'llms.txt' ? /\]\((?<href>.*?)\)/g : /<(?<tag>a|img|link|script)\b[^>]*? (?:href|src)="(?<href>[^"]*)"/g
    for (const { groups: { tag, href = '' } = {} } of text.matchAll(pattern)) {
      const target = targetOf(page, href)
      if (!target && tag === 'a') continue
      const exists = target && !href.startsWith('/') && existsSync(join(output, target.path))
      if (!exists || (target.anchor && pages.get(target.path)?.includes(`id="${target.anchor}"`) === false)) faults.push(`${page}: ${href}`)
    }
  }
})
