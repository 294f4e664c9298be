using System.CommandLine;
using System.Text.Json;
using System.Text.RegularExpressions;
using Coordination.Host.CommandLine;
using Coordination.Host.Tests.Databases;
using Coordination.Workers;

namespace Coordination.Host.Tests.Audit;

/// <summary>Executes each command and route. A transaction that changes something must have an audit entry, or follow one that announces it.</summary>
[Trait("needs", "servers")]
public sealed partial class Every_command_and_route(WatchedInstallation site) : IClassFixture<WatchedInstallation>
{
    private const string Monitor = "/monitor/api/v1";
    private const string Api = "/api/v1";
    private const string Reason = "a test";
    private const string Service = "It starts a service, whose routes are checked.";
    private const string Local = "It needs no database, so it has no audit log.";

    private static readonly Dictionary<string, string> Exempt = new(StringComparer.Ordinal)
    {
        ["host"] = Service,
        ["dev"] = Service,
        ["serve"] = Service,
        ["monitor"] = Service,
        ["gateway"] = "It executes agents, whose journals record what they do.",
        ["deployment check"] = "It needs a program. The gateway's tests show that it writes only the audit log.",
        ["migrate"] = "It creates the audit log, and the history of migrations records it.",
        ["init"] = Local,
        ["tokens add"] = Local,
        ["setup passwords"] = Local,
        ["mcp pin"] = Local,
        ["mcp check"] = Local,
        ["models check"] = Local,
        ["ballots simulate"] = Local,
        ["pipeline"] = Local,
        ["health"] = Local,
    };

    /// <summary>The tables that a transaction may write without an entry.</summary>
    private static readonly Dictionary<string, string> Bookkeeping = new(StringComparer.Ordinal)
    {
        ["monitor_operation"] = "The process that carries out an audited operation takes and ends its lease.",
        ["monitor_answer"] = "The first request with an idempotency key records how it has spelled the key.",
        ["feed_run"] = "A reader of a feed numbers its events.",
        ["feed_event"] = "A reader of a feed numbers its events.",
    };

    private readonly HashSet<string> executed = new(StringComparer.Ordinal);
    private readonly List<string> faults = [];

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private static List<string> Commands =>
        [.. Leaves(CoordinationCommand.Build(new Terminal(TextReader.Null, TextWriter.Null, TextWriter.Null)), "")];

    [Fact]
    public async Task Audits_its_changes_or_is_exempt_with_a_reason()
    {
        await ChangeRunsAsync();
        await ChangeLimitsAsync();
        await ChangeDefinitionsAsync();
        await ChangeMessagesAsync();
        await ChangeThroughTheApiAsync();
        await ReadEverythingAsync();
        await ChangeTheInstallationAsync();

        var all = Commands.Concat(site.Routes.Select(route => $"{route.Method} {route.Path}")).ToList();
        faults.AddRange(all.Except(executed).Except(Exempt.Keys).Select(name => $"{name} is neither executed here nor exempt"));
        faults.AddRange(Exempt.Keys.Except(all).Select(name => $"{name} is exempt, but does not exist"));
        string.Join('\n', faults).ShouldBeEmpty();
    }

    private async Task ChangeRunsAsync()
    {
        var plan = Plan.Named("errand").Step("one", "asker", new Application.Answer(false)).Locks("account/1");
        foreach (var isCommand in (bool[])[true, false])
        {
            var holder = await site.Runs.SubmitAsync(plan, cancellationToken: Cancel);
            await site.AwaitRowAsync($"SELECT 1 FROM coordination.coord_v1_steps WHERE run_id = '{holder}' AND status = 'input-wait'");
            await (
                isCommand
                    ? ChangeAsync($"locks release account/1 --run {holder} --note stuck")
                    : PostAsync(
                        "/locks/release",
                        new
                        {
                            name = "account/1",
                            run = holder,
                            reason = Reason,
                        }
                    )
            );
        }

        var (asking, mailing, refunding) = (
            await site.WaitingAsync("asker"),
            await site.WaitingAsync("mailer"),
            await site.SubmitAsync("refunder")
        );
        await ChangeAsync($"runs send {asking} note 1");
        await ChangeAsync($"runs answer {asking} one ok true");
        await ChangeAsync($"runs cancel {mailing}");
        await Task.WhenAll(site.EndAsync(asking), site.EndAsync(mailing), site.EndAsync(refunding));
        await ChangeAsync($"runs undo {mailing} --by-hand one");
        await ChangeAsync($"effects resolve {mailing} {await site.EffectKeyAsync(mailing)} happened");
        await ChangeAsync($"runs undo {refunding} --by-hand one");
        await site.AwaitRowAsync(
            $"SELECT 1 FROM coordination.run_history WHERE run_id = '{refunding}' AND type = '{Sagas.Runs.HistoryEvents.StepReversed}'"
        );
        await ChangeAsync($"effects release {refunding} {await site.EffectKeyAsync(refunding)} --note repaid");
        var expired = await site.Runs.SubmitAsync(
            Plan.Named("late").Step("one", "asker", new Application.Answer(false)).Within(TimeSpan.FromMilliseconds(1))
        );
        await site.EndAsync(expired);
        await ChangeAsync($"runs continue {expired}");
        await ChangeAsync($"runs again {mailing} --force");
        var doubtful = await site.EffectKeyAsync(await site.WaitingAsync("mailer"));
        await ChangeAsync($"effects reconcile {site.File("verdicts.csv", $"key,calls,verdict\n{doubtful},1,did-not-happen")} --yes");
        await ChangeAsync($"runs erase {asking} --yes --note asked");
        var (_, ballot) = await site.DisputedAsync();
        await ChangeAsync($"ballots answer {ballot} refund");
        await site.AwaitRowAsync($"SELECT 1 FROM coordination.coord_v1_ballots WHERE ballot_id = '{ballot}' AND status = 'decided'");
        await ChangeAsync($"ballots report {ballot} refund");
        await ChangeAsync($"submit {PlanFile()}");

        object[] targets = [new { run = await site.WaitingAsync("asker") }, new { run = await site.WaitingAsync("asker") }];
        await PostAsync(
            "/operations",
            new
            {
                kind = "run.cancel",
                targets = targets[..1],
                reason = Reason,
            }
        );
        foreach (var isCommand in (bool[])[true, false])
        {
            var operation = (
                await PostAsync(
                    "/operations",
                    new
                    {
                        kind = "run.cancel",
                        targets,
                        reason = Reason,
                    }
                )
            ).GetProperty("id");
            foreach (var verb in (string[])["suspend", "resume", "cancel"])
                await (
                    isCommand
                        ? ChangeAsync($"operations {verb} {operation}")
                        : PostAsync($"/operations/{{id:guid}}/{verb}", new { }, operation)
                );
        }
    }

    private async Task ChangeLimitsAsync()
    {
        await ChangeAsync("stop tool refund");
        await ChangeAsync("resume all");
        var stop = (await PostAsync("/stops", new { what = "tool", name = "refund" })).GetProperty("stop").GetProperty("id");
        await PostAsync("/stops/{id:guid}/end", new { }, stop);
        await ChangeAsync("admission set agent asker --runs 100");
        await ChangeAsync("admission remove agent asker");
        await PostAsync(
            "/admission/set",
            new
            {
                scope = "agent",
                name = "asker",
                runs = 100,
                reason = Reason,
            }
        );
        await PostAsync(
            "/admission/remove",
            new
            {
                scope = "agent",
                name = "asker",
                reason = Reason,
            }
        );
        await ChangeAsync(
            $"prices import {site.File("prices.json", """{"house":{"input_cost_per_token":3e-06,"output_cost_per_token":1e-05}}""")}"
        );
        await ChangeAsync("budgets set agent asker --usd 5 --per day");
        await ChangeAsync("budgets raise agent:asker/day --usd 1");
        await site.ScalarAsync(
            $"""
            INSERT INTO coordination.budget_wait (budget_id, run_id, step_id, revision, agent_type, since)
            SELECT id, '{await site.WaitingAsync("asker")}', 'one', revision, 'asker', now()
            FROM coordination.budget WHERE id = 'agent:asker/day'
            """
        );
        await ChangeAsync("budgets cancel agent:asker/day");
        await ChangeAsync("budgets remove agent:asker/day");
        await PostAsync(
            "/budgets/set",
            new
            {
                scope = "agent",
                name = "asker",
                period = "day",
                usd = 5,
                reason = Reason,
            }
        );
        await PostAsync("/budgets/remove", new { id = "agent:asker/day", reason = Reason });
        await ChangeAsync("backends set openai --concurrency 4");
        const string Learned = "INSERT INTO coordination.backend_state VALUES ('openai', '', 1, '{}', 0, 0, now())";
        await site.ScalarAsync(Learned);
        await ChangeAsync("backends reset openai");
        await site.ScalarAsync(Learned);
        await PostAsync("/backends/reset", new { name = "openai", reason = Reason });
        await ChangeAsync("backends remove openai");
    }

    private async Task ChangeDefinitionsAsync()
    {
        foreach (var isCommand in (bool[])[true, false])
        {
            await ChangeAsync($"schedules add nightly {PlanFile()} --cron 30~2~1~1~* --zone UTC");
            await (
                isCommand
                    ? Task.CompletedTask
                    : PostAsync(
                        "/schedules/times",
                        new
                        {
                            name = "nightly",
                            cron = "0 3 1 1 *",
                            zone = "UTC",
                            reason = Reason,
                        }
                    )
            );
            foreach (var verb in (string[])["pause", "resume", "run", "delete"])
                await (
                    isCommand
                        ? ChangeAsync($"schedules {verb} nightly")
                        : PostAsync($"/schedules/{verb}", new { name = "nightly", reason = Reason })
                );
            await site.AwaitRowAsync(
                "SELECT 1 FROM coordination.run WHERE name = 'echoed' HAVING count(*) > 1 AND count(*) = count(ended_at)"
            );

            var (contract, hash) = (
                await site.ScalarAsync("SELECT contract FROM coordination.agent_contract WHERE agent_type = 'refunder'"),
                $"{Guid.NewGuid():N}"[..16]
            );
            await site.ScalarAsync(
                $"INSERT INTO coordination.contract_schema VALUES ('refunder', '{contract}', '{hash}', '{{}}', '{{}}', '2', now(), now(), NULL)"
            );
            foreach (var verb in (string[])["accept", "deprecate", "retire", "restore"])
            {
                var line = $"contracts {verb} {contract}{(verb == "accept" ? $" --schema {hash}" : "")}";
                await (
                    isCommand
                        ? ChangeAsync(line)
                        : PostAsync(
                            $"/contracts/{verb}",
                            new
                            {
                                contract,
                                hash,
                                reason = Reason,
                            }
                        )
                );
            }
        }

        await ChangeAsync($"records put account/2 {site.File("record.json", "1")} --if-version 0 --note opened");
        await PostAsync(
            "/records",
            new
            {
                name = "account/2",
                json = "2",
                ifVersion = 1,
                reason = Reason,
            }
        );
        await ChangeAsync("records erase account/2 --note asked --yes");
    }

    private async Task ChangeMessagesAsync()
    {
        await ChangeAsync($"dead-letters retry {await site.ParkAsync()}");
        await ChangeAsync($"dead-letters discard {await site.ParkAsync()} --because obsolete --yes");
        var letter = await site.ParkAsync();
        var run = await site.ScalarAsync($"SELECT run_id FROM coordination.coord_v1_dead_letters WHERE id = {letter}");
        await ChangeAsync(
            $"dead-letters edit {letter} --body {site.File("body.json", $$"""{"runId":"{{run}}","stepId":"one","attempt":2}""")}"
        );
        var timer = (await site.JsonAsync($"timers list --run {await site.WaitingAsync("asker")}"))[0].GetProperty("token");
        await ChangeAsync($"timers move {timer} 9000");
        await ChangeAsync($"timers cancel {timer}");
    }

    private async Task ChangeThroughTheApiAsync()
    {
        var input = new { input = new { yes = false } };
        foreach (var end in (string[])["answers", "cancel"])
        {
            var run = await CallAsync("POST", Api + "/agents/{name}/runs", input, "ask");
            var question = JsonElement
                .Parse((await site.SendAsync("GET", $"{Api}/runs/{run.GetProperty("id")}?wait=25", null)).Body)
                .GetProperty("questions")[0];
            await CallAsync("POST", Api + "/runs/{id}/messages", new { name = "note", payload = 1 }, run.GetProperty("id"));
            await CallAsync(
                "POST",
                $"{Api}/runs/{{id}}/{end}",
                new
                {
                    stepId = question.GetProperty("stepId"),
                    questionId = question.GetProperty("questionId"),
                    answer = true,
                },
                run.GetProperty("id")
            );
        }

        var voting = (await CallAsync("POST", Api + "/agents/{name}/runs", input, "vote")).GetProperty("id");
        var ballot = JsonElement.Parse((await site.SendAsync("GET", $"{Api}/runs/{voting}?wait=25", null)).Body).GetProperty("ballots")[0];
        await CallAsync("POST", Api + "/runs/{id}/ballot-answers", new { ballotId = ballot.GetProperty("ballotId") }, voting);
        await CallAsync(
            "POST",
            Api + "/agents/{name}/conversations/{key}/turns",
            new { id = "1", input = new { text = "Hello" } },
            "chat",
            "a"
        );
        await CallAsync("DELETE", Api + "/agents/{name}/conversations/{key}", null, "chat", "a");
        await CallAsync(
            "PUT",
            Api + "/agents/{name}/schedules/{key}",
            new
            {
                cron = "0 3 1 1 *",
                zone = "UTC",
                input.input,
            },
            "ask",
            "a"
        );
        await CallAsync("DELETE", Api + "/agents/{name}/schedules/{key}", null, "ask", "a");
        object[] messages =
        [
            new
            {
                id = "1",
                role = "user",
                parts = (object[])[new { type = "text", text = "Hello" }],
            },
        ];
        foreach (var trigger in (string[])["submit-message", "regenerate-message"])
            await CallAsync(
                "POST",
                Api + "/agents/{name}/chat",
                new
                {
                    id = "b",
                    messages,
                    trigger,
                },
                "chat"
            );
        var message = new
        {
            messageId = "1",
            role = "ROLE_USER",
            parts = (object[])[new { text = "Hello" }],
        };
        await CallAsync(
            "POST",
            Api + "/agents/{name}/a2a",
            new
            {
                jsonrpc = "2.0",
                id = 1,
                method = "SendMessage",
                @params = new { message },
            },
            "chat"
        );
    }

    /// <summary>A read may fail to find its target, but must get as far as the database.</summary>
    private async Task ReadEverythingAsync()
    {
        var (run, ballot) = (
            await site.ScalarAsync("SELECT run_id FROM coordination.run WHERE name = 'refund'"),
            await site.ScalarAsync("SELECT ballot_id FROM coordination.coord_v1_ballots ORDER BY 1")
        );
        var (contract, output) = (await site.ScalarAsync("SELECT min(contract) FROM coordination.agent_contract"), site.File("output", ""));
        string[] lines =
        [
            .. Commands.Where(name => name.EndsWith(" list", StringComparison.Ordinal)),
            "stops",
            "spend",
            "registry orphans",
            "registry users tool refund",
            "agents show asker",
            "effects export",
            "erasures export",
            "restore save",
            "restore status",
            "ballots independence",
            "schedules show nightly",
            "backends show openai",
            "budgets show agent:asker/day",
            "locks show account/1",
            "records show account/2",
            "records history account/2",
            $"runs show {run} --transcript",
            $"runs watch {run} --feed",
            $"runs export {run} --to -",
            $"journal show {run}",
            $"journal verify {run}",
            $"ballots show {ballot}",
            $"ballots verify {ballot}",
            $"ballots compare {site.File("policy.json", """{"rule":"majority"}""")}",
            $"dead-letters show {await site.ParkAsync()}",
            $"operations show {await site.ScalarAsync("SELECT id FROM coordination.monitor_operation")}",
            $"contracts show {contract}",
            $"contracts export {contract} --to {output}s",
        ];
        foreach (var line in lines)
        {
            await site.Writes.TakeAsync();
            var typed = await site.RunAsync(line, Cancel);
            await CheckAsync(NameOf(line), typed.ExitCode is ExitCode.Ok or ExitCode.NotFound ? null : typed.All, isChange: false);
        }

        foreach (var (method, path) in site.Routes.Where(route => route.Method is "GET" or "HEAD"))
        {
            await site.SendAsync(method, Parameter().Replace(path, path.Contains("{name}") ? "chat" : run!), null);
            await CheckAsync($"{method} {path}", failure: null, isChange: false);
        }
    }

    private async Task ChangeTheInstallationAsync()
    {
        var erased = await site.SubmitAsync("payer");
        await site.EndAsync(erased);
        var erasures = (await site.DoAsync("erasures export")).Out;
        await ChangeAsync($"erasures apply {site.File("erasures.json", RunId().Replace(erasures, $"{erased}", 1))} --yes");
        await ChangeAsync("restore begin");
        await ChangeAsync("restore finish");
        var team = $"audit-{Guid.NewGuid():N}"[..14];
        foreach (var verb in (string[])["add", "rotate", "remove"])
            await ChangeAsync($"teams {verb} {team} --management {site.Management}");
        await ChangeAsync($"setup apply {site.File("setup.json", """{"name":"audit"}""")}");
    }

    private string PlanFile() =>
        site.File("plan.json", """{"name":"echoed","steps":[{"id":"one","agentType":"echo","input":{"text":"Hello"}}]}""");

    private async Task ChangeAsync(string line)
    {
        await site.Writes.TakeAsync();
        var typed = await site.RunAsync(line, Cancel);
        await CheckAsync(NameOf(line), typed.ExitCode == ExitCode.Ok ? null : typed.All, isChange: true);
    }

    private Task<JsonElement> PostAsync(string route, object body, params object[] values) =>
        CallAsync("POST", Monitor + route, body, values);

    private async Task<JsonElement> CallAsync(string method, string route, object? body, params object[] values)
    {
        var next = 0;
        await site.Writes.TakeAsync();
        var (status, text) = await site.SendAsync(method, Parameter().Replace(route, _ => $"{values[next++]}"), body);
        status.ShouldBeLessThan(300, $"{route}: {text}");
        await CheckAsync($"{method} {route}", failure: null, isChange: true);
        return text.StartsWith('{') ? JsonElement.Parse(text) : default;
    }

    private async Task CheckAsync(string name, string? failure, bool isChange)
    {
        executed.Add(name);
        var transactions = await site.Writes.TakeAsync();
        var unannounced = transactions.TakeWhile(one =>
            !one.Entries.Any(entry => entry.EndsWith(" started", StringComparison.Ordinal) || entry == "restore.begin done")
        );
        var kinds = transactions.SelectMany(one => one.Entries).Select(entry => entry.Split(' ')[0]);
        var fault =
            failure is not null ? $"failed: {failure}"
            : unannounced.Any(one => one.Entries is [] && one.Tables.Except(Bookkeeping.Keys).Any()) ? "changes something without an entry"
            : isChange && !transactions.Exists(one => one.Entries.Any(entry => entry.EndsWith(" done", StringComparison.Ordinal)))
                ? "has no entry"
            : kinds.Except(AuditKind.All).Any() ? "writes an undeclared kind"
            : null;
        if (fault is not null)
            faults.Add($"{name} {fault}: {string.Join(' ', transactions)}");
    }

    private static string NameOf(string line) => Commands.Single(name => $"{line} ".StartsWith($"{name} ", StringComparison.Ordinal));

    private static IEnumerable<string> Leaves(Command command, string path) =>
        command.Subcommands.Count == 0
            ? [path]
            : command.Subcommands.SelectMany(child => Leaves(child, $"{path} {child.Name}".TrimStart()));

    [GeneratedRegex(@"\{[^}]+\}", RegexOptions.None, matchTimeoutMilliseconds: 1_000)]
    private static partial Regex Parameter();

    [GeneratedRegex("[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}", RegexOptions.None, matchTimeoutMilliseconds: 1_000)]
    private static partial Regex RunId();
}
