// Reads a JSON array of AsyncAPI 3 documents from standard input, and prints an array with the errors of each.
import { json } from "node:stream/consumers";
import { Parser } from "@asyncapi/parser";

const parser = new Parser();

async function errors(document) {
    const diagnostics = await parser.validate(JSON.stringify(document));
    return diagnostics.filter(({ severity }) => severity === 0).map(({ path, message }) => `${path.join("/")}: ${message}`);
}

// The parser compares examples with their schemas only in AsyncAPI 2, whose messages and schemas have the same form.
const asVersion2 = ({ info: { title, version }, components }) => ({ asyncapi: "2.6.0", info: { title, version }, channels: {}, components });

const results = [];
for (const document of await json(process.stdin)) {
    const found = await errors(document);
    results.push(found.length > 0 ? found : await errors(asVersion2(document)));
}
console.log(JSON.stringify(results));
