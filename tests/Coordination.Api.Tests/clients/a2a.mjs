// Drives the real A2A client through a task with a question, and prints what it saw as JSON.
import { Message, TaskState } from "@a2a-js/sdk";
import { ClientFactory, DefaultAgentCardResolver, JsonRpcTransportFactory } from "@a2a-js/sdk/client";

const [url, authorization] = process.argv.slice(2);
const fetchImpl = (address, init) => fetch(address, { ...init, headers: { ...init?.headers, authorization } });
const client = await new ClientFactory({
  transports: [new JsonRpcTransportFactory({ fetchImpl })],
  cardResolver: new DefaultAgentCardResolver({ fetchImpl }),
}).createFromUrl(url);

const message = (fields) => ({ message: Message.fromJSON({ messageId: crypto.randomUUID(), role: "ROLE_USER", ...fields }) });
const textOf = (artifact) => artifact.parts.map((part) => part.content.value).join("");
const seen = [];
let id, status;
let text = "";

const note = () => seen.push(`${TaskState[status.state]}: ${text}`);

async function follow(events, onQuestion) {
  for await (const { payload } of events) {
    const event = payload.value;
    if (payload.$case === "task") id = event.id;
    if (payload.$case === "artifactUpdate") text = (event.append ? text : "") + textOf(event.artifact);
    else status = event.status;
    if (payload.$case === "statusUpdate" && status.state === TaskState.TASK_STATE_INPUT_REQUIRED) await onQuestion?.();
  }
  note();
}

async function answer() {
  note();
  const { question } = status.message.parts.find((part) => part.content.$case === "data").content.value;
  await client.sendMessage(message({ taskId: id, parts: [{ data: { question, answer: true } }] }));
}

await follow(client.sendMessageStream(message({ parts: [{ text: "ask confirm" }] })));
await follow(client.resubscribeTask({ id }), answer);
const task = await client.getTask({ id });
seen.push(`${TaskState[task.status.state]}: ${textOf(task.artifacts[0])}`);
await client.cancelTask({ id }).catch((error) => seen.push(error.reason));
await follow(client.resubscribeTask({ id })).catch((error) => seen.push(error.reason));
console.log(JSON.stringify(seen));
