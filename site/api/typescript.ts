// Writes the TypeScript SDK's reference as Markdown, a page for each of the package's entry points.
// Usage: typescript.ts SDK_FOLDER OUTPUT_FOLDER
import { readFileSync } from 'node:fs'
import { basename, posix, resolve } from 'node:path'
import { Application, type TypeDocOptions } from 'typedoc'
import type { PluginOptions } from 'typedoc-plugin-markdown'

const [sdk = '', out] = process.argv.slice(2)
const manifest: { name: string; exports: Record<string, { default: string }> } = JSON.parse(readFileSync(`${sdk}/package.json`, 'utf8'))
const importNames = new Map(
  Object.entries(manifest.exports).map(([path, file]) => [basename(file.default, '.js'), posix.join(manifest.name, path)]),
)

const options: TypeDocOptions & PluginOptions = {
  name: 'TypeScript API',
  entryPoints: [...importNames.keys()].map(module => `${sdk}/src/${module}.ts`),
  tsconfig: `${sdk}/tsconfig.build.json`,
  // The SDK's packages need not be installed, and its own, newer compiler checks its types.
  compilerOptions: { typeRoots: [resolve(import.meta.dirname, '../node_modules/@types')] },
  skipErrorChecking: true,
  excludeExternals: true,
  disableSources: true,
  readme: 'none',
  sortEntryPoints: false,
  groupOrder: ['Functions', 'Interfaces', 'Classes', 'Properties', 'Accessors', 'Constructors', 'Methods', '*'],
  plugin: ['typedoc-plugin-markdown'],
  out,
  router: 'module',
  hidePageHeader: true,
  hideBreadcrumbs: true,
  useCodeBlocks: true,
  expandParameters: true,
  expandObjects: true,
  parametersFormat: 'table',
  interfacePropertiesFormat: 'table',
  classPropertiesFormat: 'table',
  typeAliasPropertiesFormat: 'table',
  typeDeclarationFormat: 'table',
  tableColumnSettings: { hideInherited: true, hideOverrides: true, hideModifiers: true },
}

const typeDoc = await Application.bootstrapWithPlugins(options)
const project = await typeDoc.convert()
if (!project) process.exit(1)
for (const module of project.children ?? []) module.name = importNames.get(module.name) ?? module.name
await typeDoc.generateOutputs(project)
if (typeDoc.logger.hasErrors()) process.exit(1)
