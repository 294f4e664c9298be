import assert from 'node:assert/strict'
import { test } from 'node:test'
import MarkdownIt from 'markdown-it'
import { Contents } from '../src/contents.ts'
import { fences } from '../src/fences.ts'
import { llmsText } from '../src/llms.ts'
import { gitHubMarkdown, outlineOf } from '../src/markdown.ts'
import { menuOf } from '../src/menu.ts'

const render = (markdown: string): string => new MarkdownIt({ html: true }).use(gitHubMarkdown).use(fences).render(markdown)
const blocks = (...languages: string[]): string => languages.map(language => `\`\`\`${language}\ncode\n\`\`\`\n\n`).join('')
const tabsOf = (markdown: string): string[] =>
  [...render(markdown).matchAll(/<button.*?data-shown-for="(.*?)">(.*?)</g)].map(tab => `${tab[2]}: ${tab[1]}`)

function contentsOf(page: string): Contents {
  const files: Record<string, string> = {
    'docs/page.md': page,
    'docs/other.md': '# Other\n<a id="old"></a>',
    'src/a/One.cs': '',
    'src/Two.cs': '',
  }
  return new Contents(Object.keys(files), path => files[path] ?? '')
}

test("anchors are GitHub's", () => {
  const { anchors } = outlineOf('# What 0.6 changes\n## C# and `Ask<T>`\n## A run\'s end\n## A run\'s end\n<a id="old"></a>')
  assert.deepEqual([...anchors], ['what-06-changes', 'c-and-askt', 'a-runs-end', 'a-runs-end-1', 'old'])
})

test('type parameters and braces stay text', () => {
  assert.equal(render('List<T> {{ x }} <!-- note -->'), '<p>List&lt;T&gt; &#123;&#123; x }} </p>\n')
  assert.match(render('<T>\n'), /&lt;T&gt;/)
})

test('consecutive blocks in different languages become tabs', () => {
  assert.deepEqual(tabsOf(blocks('csharp', 'python', 'ts', 'json')), ['C#: csharp', 'Python: python', 'TypeScript: ts'])
  assert.deepEqual(tabsOf(`${blocks('csharp', 'csharp')}Text\n\n${blocks('python')}`), [])
})

test('shells become tabs of their own', () => {
  assert.deepEqual(tabsOf(blocks('ts', 'sh sdk', 'powershell', 'python')), ['bash, zsh: sh', 'PowerShell: powershell'])
})

test('a repeated language starts a new group, whose first tab stands in for a missing language', () => {
  assert.deepEqual(tabsOf(blocks('csharp', 'ts', 'ts', 'python')), [
    'C#: csharp python',
    'TypeScript: ts',
    'TypeScript: ts csharp',
    'Python: python',
  ])
})

test('linked files and folders are part of the site, and others are not', () => {
  const { files, folders, brokenLinks } = contentsOf('[a](other.md#other) [b](other.md#old) [c](../src/a/) [d](https://example.org)')
  assert.deepEqual([brokenLinks, [...files], [...folders.keys()]], [[], ['src/a/One.cs'], ['src/a']])
})

for (const [link, fault] of [
  ['[a](gone.md)', 'gone.md does not exist'],
  ['[a](../src/two.cs)', '../src/two.cs does not exist'],
  ['[a](../../docs/other.md)', '../../docs/other.md does not exist'],
  ['[a](other.md#gone)', 'other.md#gone has no such anchor'],
  ['[a](#gone)', '#gone has no such anchor'],
  ['![a](https://example.org/a.png)', 'https://example.org/a.png is on another host'],
])
  test(`${link} is reported with its line`, () =>
    assert.deepEqual(contentsOf(`# Page\n\n${link}`).brokenLinks, [`docs/page.md:3: ${fault}`]))

test('the table of contents gives the sections, groups and links in order', () => {
  const page =
    '# Manual\n[Before](a.md)\n## Start\n* [A](a.md): first\n## Guides\n### Agents\n| page | topics |\n|-|-|\n| [B](b.md), [again](a.md) | second |'
  assert.match(
    llmsText('Title', 'Summary', menuOf('docs/README.md', page), path => path),
    /^# Title\n\n> Summary\n.*## Start\n\n- \[A\]\(docs\/a.md\): first\n\n## Guides: Agents\n\n- \[B\]\(docs\/b.md\): second\n$/s,
  )
})
