// Generates src/api/types.ts from the committed OpenAPI document and src/api/refinements.ts. Run it with `npm run types`.
import { readFileSync, writeFileSync } from 'node:fs'
import { argv } from 'node:process'
import { fileURLToPath } from 'node:url'

const file = path => fileURLToPath(new URL(path, import.meta.url))
export const typesFile = file('../src/api/types.ts')

const header = `// Generated from docs/reference/monitor-openapi.json by \`npm run types\`. Do not edit.
import type { Guid, Refined, Time } from './refinements'
export type * from './refinements'
`

const nameOf = reference => reference.split('/').at(-1)
const comment = (text, indent) => (text ? `${indent}/** ${text.replaceAll(/\s+/g, ' ').replaceAll('*/', '*\\/')} */\n` : '')

/** Adds the name of every schema that `node` refers to, directly or not, to `names`. */
const referenced = (node, schemas, names = new Set()) => {
  if (node === null || typeof node !== 'object') return names
  if (node.$ref && !names.has(nameOf(node.$ref))) referenced(schemas[nameOf(node.$ref)], schemas, names.add(nameOf(node.$ref)))
  for (const child of Object.values(node)) referenced(child, schemas, names)
  return names
}

/** Returns the members of the union that `schema` describes. `refined` replaces a string or an untyped value. */
const alternatives = (schema, schemas, refined) => {
  if (schema.oneOf) return schema.oneOf.flatMap(one => alternatives(one, schemas, refined))
  if (schema.$ref) {
    const name = nameOf(schema.$ref)
    return schemas[name].properties ? [name] : alternatives(schemas[name], schemas, refined)
  }
  if (schema.anyOf || schema.allOf || schema.enum || schema.properties) throw new Error(`Unsupported schema: ${JSON.stringify(schema)}`)
  if (!schema.type) return [refined ?? 'unknown']
  const types = [schema.type].flat()
  // The document also allows a number in quotes, which the monitor neither writes nor accepts.
  const isNumber = types.includes('integer') || types.includes('number')
  return types
    .filter(type => !(isNumber && type === 'string'))
    .map(type => {
      if (type === 'integer') return 'number'
      if (type === 'string') return refined ?? { uuid: 'Guid', 'date-time': 'Time' }[schema.format] ?? 'string'
      if (type === 'object') return `Record<string, ${typeOf(schema.additionalProperties ?? {}, schemas, refined)}>`
      if (type !== 'array') return type
      const item = typeOf(schema.items ?? {}, schemas, refined)
      return item.includes(' | ') ? `(${item})[]` : `${item}[]`
    })
}

const typeOf = (schema, schemas, refined) => {
  const types = alternatives(schema, schemas, refined)
  return types.includes('unknown') ? 'unknown' : types.toSorted((a, b) => (a === 'null') - (b === 'null')).join(' | ')
}

/** Returns the text of types.ts. Throws if a refinement names no member that it can narrow. */
export const generate = (
  document = JSON.parse(readFileSync(file('../../../../docs/reference/monitor-openapi.json'), 'utf8')),
  refinements = readFileSync(file('../src/api/refinements.ts'), 'utf8'),
) => {
  const { schemas } = document.components
  const bodies = Object.values(document.paths).flatMap(path => Object.values(path).map(operation => operation.requestBody))
  const requests = referenced(bodies, schemas)
  const unused = new Set([...refinements.matchAll(/^ +'(\w+\.\w+)':/gm)].map(match => match[1]))

  const member = (owner, name, schema) => {
    const key = `${owner}.${name}`
    const type = typeOf(schema, schemas, unused.has(key) ? `Refined['${key}']` : undefined)
    if (type.includes('Refined[')) unused.delete(key)
    // `required` lists what the server needs to read a type. In a response it writes every member.
    const optional = requests.has(owner) && !schemas[owner].required?.includes(name)
    const description = schema.description ?? schema.oneOf?.find(one => one.description)?.description
    return `${comment(description, '  ')}  ${name}${optional ? '?' : ''}: ${type}\n`
  }

  const interfaces = Object.entries(schemas)
    .filter(([, schema]) => schema.properties)
    .map(([owner, { description, properties }]) => {
      const members = Object.entries(properties).map(([name, schema]) => member(owner, name, schema))
      return `${comment(description, '')}export interface ${owner} {\n${members.join('')}}\n`
    })
  if (unused.size > 0) throw new Error(`The document has no string or untyped member for these refinements: ${[...unused].join(', ')}`)
  return [header, ...interfaces].join('\n')
}

if (argv[1] === file('types.mjs')) writeFileSync(typesFile, generate())
