// An agent without .NET that shares an account with others:  node account.mjs amqp://user:password@host:5672/vhost TYPE
// It adds 1 to the account's member TYPE. The account is the step's shared record if it has one, and otherwise a file.
import { randomUUID } from "node:crypto";
import { readFile, rename, writeFile } from "node:fs/promises";
import { setTimeout as think } from "node:timers/promises";
import { open } from "./amqp.mjs";

const [address, agentType] = process.argv.slice(2);
const instance = `node-${process.pid}`;
const broker = await open(address);

function send(exchange, contract, minor, body, { messageId, headers = {} } = {}) {
    const inherited = ["coord-transaction-id", "coord-run-id", "coord-step-id", "coord-attempt", "coord-tenant"];
    const envelope = {
        "coord-transaction-id": randomUUID(),
        ...Object.fromEntries(Object.entries(headers).filter(([name]) => inherited.includes(name))),
        ...(messageId && { "coord-causation-id": messageId }),
        "coord-contract": contract,
        "coord-minor": `${minor}`,
        "coord-sender-type": agentType,
        "coord-sender-instance": instance,
        "coord-sender-build": "1",
        "coord-sent-at": new Date().toISOString(),
        "coord-hops": `${(headers["coord-hops"] ?? 33) - 1}`,
    };
    return broker.publish(exchange, randomUUID(), envelope, body);
}

async function changed(account, { thinkMs }) {
    await think(thinkMs);
    return { ...account, [agentType]: (account[agentType] ?? 0) + 1 };
}

async function execute(cause, { runId, stepId, attempt, input, records, fencingToken }) {
    const result = { runId, stepId, attempt, output: { fencingToken } };
    if (records) {
        const name = `account/${input.id}`;
        result.records = { [name]: await changed(records[name].value ?? {}, input) };
    } else {
        const account = await changed(JSON.parse(await readFile(input.file, "utf8")), input);
        await writeFile(`${input.file}.${runId}`, JSON.stringify(account));
        await rename(`${input.file}.${runId}`, input.file);
    }
    await send("coordination-runs", "step.completed.v1", 3, result, cause);
}

await broker.declare(`agent-${agentType}`, {
    "x-queue-type": "quorum",
    "x-overflow": "reject-publish",
    "x-max-length": 1_000_000,
    "x-delivery-limit": 1_000_000,
});
await broker.consume(`agent-${agentType}`, (cause, body) => cause.headers["coord-contract"] === "step.execute.v1" && execute(cause, body));
const announced = { agentType, instance, build: "1", contracts: [], compensates: false };
const announce = () => send("coordination-registry", "agent.announced.v1", 0, announced);
await announce();
setInterval(announce, 30_000);
