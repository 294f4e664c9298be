// Checks the links, and adds the repository's pages and linked files to the API references in artifacts/site-source.
// With --check it only checks the repository.
import { execFileSync } from 'node:child_process'
import { existsSync, globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join, posix } from 'node:path'
import { addressOfFile, addressOfFolder, home, repository, source, targetOf } from './addresses.ts'
import { Contents, isSample } from './contents.ts'

const onlyChecks = process.argv.includes('--check')
const releasedFile = 'site/released-addresses.txt'

const inGit = execFileSync('git', ['ls-files', '-z', '--cached', '--others', '--exclude-standard'], { cwd: repository, encoding: 'utf8' })
  .split('\0')
  .filter(path => path !== '' && existsSync(join(repository, path)))
const generated = onlyChecks ? [] : globSync('api/**/*.md', { cwd: source })
const read = (path: string): Buffer => readFileSync(join(generated.includes(path) ? source : repository, path))
const contents = new Contents([...inGit.toSorted(), ...generated], path => read(path).toString())

const released = read(releasedFile).toString().split('\n').filter(Boolean)
const lost = released.filter(address => contents.faultOf(targetOf('', address) ?? { path: address, anchor: '' }))
const faults = [
  ...contents.brokenLinks,
  ...lost.map(address => `${address} was released: keep it with an <a id>, or with a forwarding page`),
]
if (faults.length > 0) {
  console.error(faults.map(fault => `Error ${fault}`).join('\n'))
  process.exit(1)
}
console.log(`${contents.pages.size} pages have no broken link, and ${released.length} released addresses work.`)

if (!onlyChecks) copy()
else if (process.env.COORDINATION_ACCEPT === '1') {
  const addresses = new Set([...released, ...contents.addressesOfManual()])
  writeFileSync(join(repository, releasedFile), `${[...addresses].toSorted().join('\n')}\n`)
}

function copy(): void {
  for (const file of contents.files) write(addressOfFile(file), read(file))
  for (const page of contents.pages.keys())
    write(addressOfFile(page), `${read(page)}${isSample(page) ? '\n[Browse the files of this sample](./).\n' : ''}`)
  for (const [folder, files] of contents.folders) write(addressOfFolder(folder), listOf(folder, files))
  write('index.md', read(home))
}

function listOf(folder: string, files: readonly string[]): string {
  const items = files.map(file => {
    const title = contents.pages.get(file)?.title.replace(/[\\`*_[\]]/g, '\\$&')
    const name = posix.relative(folder, file)
    return `* [\`${name}\`](<${addressOfFile(name)}>)${title ? `: ${title}` : ''}\n`
  })
  return `# \`${folder}\`\n\n${items.join('')}`
}

function write(address: string, content: string | Buffer): void {
  mkdirSync(dirname(join(source, address)), { recursive: true })
  writeFileSync(join(source, address), content)
}
