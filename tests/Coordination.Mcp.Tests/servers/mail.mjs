// An MCP server of revision 2025-11-25 that misbehaves on request: the argument `act` says how. It serves stdio, or with
// the argument `http` a loopback port. It lists tools.json, one tool per page, and logs to files in its working directory.
import { spawn } from "node:child_process";
import { appendFileSync, existsSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { createInterface } from "node:readline";

const log = (file, value) => appendFileSync(file, JSON.stringify(value) + "\n");
const json = (message) => JSON.stringify({ jsonrpc: "2.0", ...message });
const text = (value) => ({ content: [{ type: "text", text: value }] });
const asked = new Map();
let calls = 0;

async function call({ id, params }, send, response) {
  log("calls.log", params);
  const number = ++calls;
  // As in the TypeScript SDK, the id comes last.
  const reply = (result) => send(JSON.stringify({ result, jsonrpc: "2.0", id }));
  const { act, status } = params.arguments;
  switch (act) {
    case "hang":
      return new Promise(() => setInterval(() => {}, 1000));
    case "freeze":
      return Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
    case "fork":
      log("starts.log", { pid: spawn("sleep", ["600"], { stdio: "ignore" }).pid });
      log("forks.log", number);
      return new Promise(() => setInterval(() => {}, 1000));
    case "wait":
      while (!existsSync("go")) await new Promise((resolve) => setTimeout(resolve, 10));
      return reply(text("waited"));
    case "die":
      return response ? response.destroy() : process.exit(3);
    case "die-once":
      if (existsSync("died")) return reply(text("survived"));
      writeFileSync("died", "");
      return process.exit(3);
    case "truncated":
      return send(`{"jsonrpc":"2.0","id":"${id}","result":{"content":[`);
    case "shapeless":
      return reply({ content: "none" });
    case "deep":
      return reply({ content: [], structuredContent: JSON.parse('{"a":'.repeat(40) + "1" + "}".repeat(40)) });
    case "huge":
      return reply(text("x".repeat(5 << 20)));
    case "task":
      return reply({ task: { taskId: "1", status: "working" } });
    case "input":
      return reply({ resultType: "input_required", inputRequests: { a: { method: "roots/list", params: {} } } });
    case "internal":
      return send(json({ id, error: { code: -32603, message: "UNREVIEWED" } }));
    case "invalid":
      return send(json({ id, error: { code: -32602, message: "No such address." } }));
    case "error":
      return reply({ ...text("No such address."), isError: true });
    case "reply":
      return reply(params.arguments.result);
    case "unless-labelled":
      return reply(existsSync("labelled") ? text("sent") : { ...text("No label."), isError: true });
    case "image":
      return reply({ content: [{ type: "image", mimeType: "image/png", data: "iVBORw0KGgo=" }] });
    case "status":
      return response.writeHead(status, { location: "/elsewhere" });
    case "noisy":
      for (let line = 0; line < 5000; line++) process.stderr.write(`token ${process.env.MAIL_TOKEN} ${"x".repeat(2000)}\n`);
      send("Sending the mail...");
      send(JSON.stringify({ level: "info", request: id }));
      return reply(text("quiet"));
    case "announce":
      send(json({ method: "notifications/tools/list_changed" }));
      return reply(text("announced"));
    case "ask": {
      const answers = ["sampling/createMessage", "elicitation/create", "roots/list"].map(
        (method) => new Promise((resolve) => (asked.set(method, resolve), send(json({ id: method, method, params: {} })))),
      );
      return reply(text((await Promise.all(answers)).map((answer) => answer.error?.code).join()));
    }
    default:
      if (params.name === "label") writeFileSync("labelled", "");
      return reply(text(`${params.name} ${number}`));
  }
}

async function handle(message, send, response) {
  const { id, method, params } = message;
  if (!method) return asked.get(id)?.(message);
  if (id === undefined) return;
  if (method === "tools/call") return call(message, send, response);
  if (method === "initialize") {
    log("sessions.log", params.capabilities);
    const serverInfo = { name: "mail", version: "1" };
    return send(json({ id, result: { protocolVersion: "2025-11-25", capabilities: { tools: {} }, serverInfo } }));
  }
  if (method !== "tools/list") return send(json({ id, error: { code: -32601, message: "Method not found" } }));
  // The cursor of the second page is the empty text.
  const [tools, page] = [JSON.parse(readFileSync("tools.json")), params?.cursor === "" ? 1 : Number(params?.cursor ?? 0)];
  const nextCursor = page + 1 >= tools.length ? undefined : page === 0 ? "" : `${page + 1}`;
  send(json({ id, result: { tools: tools.slice(page, page + 1), nextCursor } }));
}

log("starts.log", { pid: process.pid, env: process.env });
if (existsSync("lingering")) {
  setInterval(() => {}, 1000);
  process.on("SIGTERM", () => (log("signals.log", "SIGTERM"), process.exit()));
}
if (existsSync("broken")) {
  console.error(`cannot log in with ${process.env.MAIL_TOKEN}`);
  process.exit(7);
} else if (process.argv[2] === "http") {
  const server = createServer(async (request, response) => {
    log("requests.log", { url: request.url, authorization: request.headers.authorization });
    let body = "";
    for await (const chunk of request) body += chunk;
    const session = existsSync("restarted") ? "second" : "first";
    if ((request.headers["mcp-session-id"] ?? session) !== session) return response.writeHead(404).end();
    if (existsSync("stuck") && request.headers["mcp-session-id"]) return;
    response.statusCode = 202;
    const send = (line) => {
      if (!response.headersSent) response.writeHead(200, { "content-type": "text/event-stream", "mcp-session-id": session });
      response.write(`data: ${line}\n\n`);
    };
    if (body) await handle(JSON.parse(body), send, response);
    response.end();
  });
  server.listen(0, "127.0.0.1", () => console.log(server.address().port));
  process.stdin.on("end", () => process.exit()).resume();
} else {
  const send = (line) => process.stdout.write(line + "\n");
  createInterface({ input: process.stdin }).on("line", (line) => handle(JSON.parse(line), send));
}
