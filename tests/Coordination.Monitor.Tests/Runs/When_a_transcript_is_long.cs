using System.Text.Json;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Monitor.Tests.Runs;

[Trait("req", "OPS-01"), Trait("tier", "wide")]
public sealed class When_a_transcript_is_long
{
    /// <summary>Each answer has 60,000 characters, so that a page has room for about 135 calls.</summary>
    private const int Calls = 160;

    [Fact]
    public async Task Its_pages_have_each_call_once_and_the_totals_of_the_step_embedded() =>
        await IsPagedAsync(await MonitorHost.EmbeddedAsync(Set));

    [Fact, Trait("needs", "servers")]
    public async Task Its_pages_have_each_call_once_and_the_totals_of_the_step_on_servers() =>
        await IsPagedAsync(await MonitorHost.OnServersAsync(TestContext.Current.CancellationToken, Set));

    private static void Set(HostSetting setting)
    {
        var script = new ClerkScript
        {
            Answer = _ =>
                new(new ChatMessage(ChatRole.Assistant, new string('x', 60_000)))
                {
                    Usage = new() { InputTokenCount = 1_000, OutputTokenCount = 15_000 },
                },
            Work = async (context, model) =>
            {
                for (var call = 1; call <= Calls; call++)
                    await context.Ask(
                        model,
                        [new(ChatRole.User, $"Question {call}")],
                        price: call == Calls ? null : ModelPrice.FromUsd(1, 0)
                    );
                return new { done = true };
            },
        };
        setting.Services = services => services.AddSingleton(script).AddAgent<Clerk>("clerk", agent => agent.KeepPrompts = true);
        // Other tests share the database server, and a page has several megabytes.
        setting.Monitor += monitor => monitor.ReadTimeout = TimeSpan.FromSeconds(30);
    }

    private static async Task IsPagedAsync(MonitorHost started)
    {
        await using var host = started;
        await host.UntilAsync("agents", list => list.GetProperty("rows").GetArrayLength() == 4);
        var run = await host.RunAsync(
            Plan.Named("long").Step("work", "clerk", new { }).Step("last", "coder", new Job { Do = "ok" }, after: ["work"])
        );

        var first = await ReadAsync("");
        var second = await ReadAsync($"after={first.GetProperty("next")}");
        var ofStep = await ReadAsync($"step=work&after={first.GetProperty("next")}");

        var pieces = Rows(first).Concat(Rows(second)).ToList();
        pieces.Select(piece => piece.GetProperty("stepId").GetString()).ShouldBe(["work", "work", "last"]);
        pieces
            .SelectMany(piece => piece.GetProperty("entries").EnumerateArray())
            .Select(entry => entry.GetProperty("call"))
            .Select(call => $"{call.GetProperty("number")} {TextOf(call, "prompt")} {TextOf(call, "answer").Length}")
            .ShouldBe(Enumerable.Range(1, Calls).Select(call => $"{call} Question {call} 60000"));
        (second.GetProperty("next").GetString(), ofStep.GetProperty("next").GetString()).ShouldBe((null, null));
        Rows(ofStep).Single().GetRawText().ShouldBe(pieces[1].GetRawText());
        var panel = await host.GetAsync($"runs/{run}/steps/work/calls");
        foreach (var totals in new[] { pieces[0], pieces[1], panel }.Select(one => one.GetProperty("totals")))
        {
            totals.GetProperty("modelCalls").GetInt32().ShouldBe(Calls);
            totals.GetProperty("inputTokens").GetInt32().ShouldBe(Calls * 1_000);
            totals.GetProperty("cost").GetProperty("microUsd").GetInt32().ShouldBe((Calls - 1) * 1_000);
            totals.GetProperty("cost").GetProperty("unknownCalls").GetInt32().ShouldBe(1);
        }
        (await host.TextAsync($"runs/{run}/transcript?after=work@x", "payload-reader")).Status.ShouldBe(400);

        Task<JsonElement> ReadAsync(string query) => host.GetAsync($"runs/{run}/transcript?{query}", "payload-reader");
    }

    private static List<JsonElement> Rows(JsonElement page) => [.. page.GetProperty("rows").EnumerateArray()];

    private static string TextOf(JsonElement call, string side) =>
        call.GetProperty(side).EnumerateArray().Single().GetProperty("parts")[0].GetProperty("text").GetString()!;
}
