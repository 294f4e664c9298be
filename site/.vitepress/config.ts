import { cpSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type MarkdownIt from 'markdown-it'
import { defineConfig, type DefaultTheme } from 'vitepress'
import { home, isForwarding, output, repository, source, targetOf } from '../src/addresses.ts'
import { fences } from '../src/fences.ts'
import { llmsText } from '../src/llms.ts'
import { gitHubMarkdown } from '../src/markdown.ts'
import { addressOf, allSections, isInMenu, linkTo, nav, sidebar } from '../src/navigation.ts'

const title = 'Coordination'
const description = 'Durable orchestration for LLM agents in C#, Python and TypeScript.'
const modules = join(repository, 'site/node_modules')
const restoreTabs = `try {
  const { dataset } = document.documentElement
  dataset.language = localStorage.getItem('coordination-language') || 'csharp'
  dataset.shell = localStorage.getItem('coordination-shell') || (navigator.userAgent.includes('Windows') ? 'powershell' : 'sh')
} catch {}`

/** Leads the links between the repository's files to their addresses on the site. */
function repositoryLinks(md: MarkdownIt): void {
  md.core.ruler.after('github', 'repository-links', ({ tokens, env }) => {
    const page: string = env.relativePath === 'index.md' ? home : env.relativePath
    // A folder's list has addresses already.
    if (!page || page.endsWith('/index.md')) return
    for (const token of tokens.flatMap(block => block.children ?? [])) {
      const href = token.attrGet('href')
      const target = href && !href.startsWith('#') && targetOf(page, href)
      if (target) token.attrSet('href', linkTo(target.path, target.anchor))
    }
  })
}

const search: DefaultTheme.LocalSearchOptions = {
  detailedView: true,
  _render(markdown, env, md) {
    const page = env.relativePath
    const isForUsers = /^(docs|api|samples)\/|^[A-Z]+\.md$/.test(page)
    const isList = /\/index\.md$|^api\/\w+\/README\.md$/.test(page)
    if (!isForUsers || isList || isForwarding(markdown)) return ''
    // Highlighting thousands of signatures a second time would take seconds.
    return md.renderAsync(page.startsWith('api/') ? markdown.replace(/^```.*?^```$/gms, '') : markdown, env)
  },
  miniSearch: {
    searchOptions: {
      combineWith: 'AND',
      boostDocument: (id: string) => (id.startsWith('/api/') ? 0.6 : /^\/(docs\/decisions\/|CHANGELOG|CONTRIBUTING)/.test(id) ? 0.3 : 1),
    },
  },
}

export default defineConfig({
  title,
  description,
  // Relative addresses, so that one build works at any path.
  base: './',
  srcDir: source,
  outDir: output,
  // prepare.ts has checked them, with their anchors.
  ignoreDeadLinks: true,
  vite: { resolve: { alias: { vue: join(modules, 'vue') } }, build: { chunkSizeWarningLimit: 5000 } },
  // Before the first paint, so that no page shows another language first.
  head: [['script', {}, restoreTabs]],
  transformHead: ({ page }) => [['link', { rel: 'icon', href: `${'../'.repeat(page.split('/').length - 1)}icon.png` }]],
  // Otherwise such a page would lead on to the menu's first.
  transformPageData: ({ relativePath: page }) => (isInMenu(page) ? {} : { frontmatter: { next: false } }),
  markdown: {
    // Syntax that GitHub does not have.
    attrs: false,
    component: false,
    container: false,
    emoji: false,
    include: false,
    snippet: false,
    toc: false,
    // The headings have their anchors already, and VitePress would rewrite those in links.
    anchor: { slugify: anchor => anchor },
    languageAlias: { signed: 'text', pem: 'text', headers: 'text' },
    languageLabel: { csharp: 'C#', python: 'Python', ts: 'TypeScript', text: ' ' },
    config: md => void (md as MarkdownIt).use(gitHubMarkdown).use(repositoryLinks).use(fences),
  },
  themeConfig: { logo: '/icon.png', outline: [2, 3], nav, sidebar, search: { provider: 'local', options: search } },
  buildEnd() {
    // The Markdown of the pages, and the files that they link to.
    cpSync(source, output, { recursive: true, filter: file => file !== join(source, 'index.md') })
    cpSync(join(repository, 'src/icon.png'), join(output, 'icon.png'))
    cpSync(join(modules, '@mermaid-js/tiny/dist/mermaid.tiny.js'), join(output, 'assets/mermaid.js'))
    writeFileSync(join(output, 'llms.txt'), llmsText(title, description, allSections, addressOf))
    // A server shows this page at any depth, where the relative addresses of the theme's own would fail.
    writeFileSync(join(output, '404.html'), `<!doctype html><title>Not found</title><p>The documentation of ${title} has no such page.\n`)
  },
})
